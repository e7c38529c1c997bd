package io.distributedlock.store.jdbc.mariadb;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Runs the statements that docs/reference/fencing.md gives for a separate table of
 * tokens, at the default isolation of MySQL and MariaDB.
 */
@Tag("gate")
class FenceTableRecipeTests {

	private static final Pattern BLOCK = Pattern.compile("```sql\\s(.*?)```", Pattern.DOTALL);

	private static final int HOLDERS = 8;

	private static final int DEADLOCK = 1213;

	private final ExecutorService threads = Executors.newFixedThreadPool(HOLDERS);

	@AfterEach
	void stop() {
		this.threads.shutdownNow();
	}

	@ParameterizedTest
	@ValueSource(strings = { "mariadb", "mysql" })
	void holdersOfDifferentNewKeysAreAllAccepted(String driver) throws Exception {
		try (HikariDataSource pool = createTable(driver)) {
			for (int round = 0; round < 25; round++) {
				assertThat(runInStep(pool, statements("INSERT INTO fence"), round)).containsOnly(0);
			}
		}
	}

	@Test
	@Tag("long")
	void updatingBeforeInsertingDeadlocksAsTheDocumentationWarns() throws Exception {
		try (HikariDataSource pool = createTable("mysql")) {
			assertThat(runInStep(pool, statements("UPDATE fence"), 0)).contains(DEADLOCK);
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "mariadb", "mysql" })
	void laterHolderWaitsForTheCommitAndOnlyStaleTokensAreRejected(String driver) throws Exception {
		try (HikariDataSource pool = createTable(driver);
				Connection late = pool.getConnection();
				Connection next = pool.getConnection()) {
			late.setAutoCommit(false);
			next.setAutoCommit(false);
			assertThat(validate(late, 33)).isTrue();
			Future<Boolean> accepted = this.threads.submit(() -> validate(next, 34));
			assertThatExceptionOfType(TimeoutException.class)
				.isThrownBy(() -> accepted.get(100, TimeUnit.MILLISECONDS));
			late.commit();
			assertThat(accepted.get(20, TimeUnit.SECONDS)).isTrue();
			next.commit();
			assertThat(validate(late, 33)).isFalse();
			late.rollback();
			assertThat(validate(next, 34)).as("the same holder again").isTrue();
		}
	}

	/**
	 * Lets every holder complete the first statement before any holder runs the second.
	 * @return the error code of each holder, 0 if its token was accepted
	 */
	private List<Integer> runInStep(HikariDataSource pool, List<String> statements, int round) throws Exception {
		CyclicBarrier between = new CyclicBarrier(HOLDERS);
		List<Callable<Integer>> holders = new ArrayList<>();
		for (int i = 0; i < HOLDERS; i++) {
			String name = "order:" + (10_000 + round * HOLDERS + i);
			// Borrowed in advance, so that no holder waits for the pool to grow.
			Connection connection = pool.getConnection();
			holders.add(() -> {
				try (connection) {
					connection.setAutoCommit(false);
					try {
						update(connection, statements.get(0), name, 33);
					}
					finally {
						between.await(20, TimeUnit.SECONDS);
					}
					assertThat(update(connection, statements.get(1), name, 33)).isOne();
					connection.commit();
					return 0;
				}
				catch (SQLException ex) {
					return (ex.getErrorCode() != 0) ? ex.getErrorCode() : -1;
				}
			});
		}
		List<Integer> codes = new ArrayList<>();
		for (Future<Integer> holder : this.threads.invokeAll(holders)) {
			codes.add(holder.get());
		}
		return codes;
	}

	private static boolean validate(Connection connection, long token) throws IOException, SQLException {
		List<String> statements = statements("INSERT INTO fence");
		update(connection, statements.get(0), "order:1", token);
		return update(connection, statements.get(1), "order:1", token) == 1;
	}

	private static HikariDataSource createTable(String driver) throws IOException, SQLException {
		HikariDataSource pool = MariaDbServer.shared().pool(driver);
		try (Connection connection = pool.getConnection()) {
			update(connection, statements("CREATE TABLE fence").get(0), "", 0);
		}
		return pool;
	}

	private static int update(Connection connection, String sql, String name, long token) throws SQLException {
		try (Statement statement = connection.createStatement()) {
			return statement
				.executeUpdate(sql.replace(":name", "'" + name + "'").replace(":token", String.valueOf(token)));
		}
	}

	private static List<String> statements(String beginning) throws IOException {
		return BLOCK.matcher(Files.readString(Path.of("../../docs/reference/fencing.md")))
			.results()
			.map((block) -> block.group(1).strip())
			.filter((block) -> block.startsWith(beginning))
			.map((block) -> List.of(block.split(";\\s*")))
			.findFirst()
			.orElseThrow();
	}

}
