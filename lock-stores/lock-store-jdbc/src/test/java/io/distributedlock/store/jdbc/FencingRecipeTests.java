package io.distributedlock.store.jdbc;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLIntegrityConstraintViolationException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * The statements of docs/reference/fencing.md, as they stand there, on H2.
 */
class FencingRecipeTests {

	private static final Pattern BLOCK = Pattern.compile("```sql\\s(.*?)```", Pattern.DOTALL);

	private final HikariDataSource pool = Databases.pool("jdbc:h2:mem:fencing", 3);

	@BeforeEach
	void createTables() throws IOException {
		Databases.execute(this.pool, "CREATE TABLE product (id bigint PRIMARY KEY, stock integer NOT NULL)",
				"INSERT INTO product VALUES (1, 6)", statements("ALTER").get(0), statements("CREATE").get(0));
	}

	@AfterEach
	void close() {
		Databases.execute(this.pool, "DROP ALL OBJECTS");
		this.pool.close();
	}

	@Test
	void whoComesNextReadsWhatALateHolderHasCommitted() throws Exception {
		try (Connection late = this.pool.getConnection(); Connection next = this.pool.getConnection()) {
			late.setAutoCommit(false);
			next.setAutoCommit(false);
			assertThat(enter(late, 33)).isOne();
			CompletableFuture<Integer> entered = CompletableFuture.supplyAsync(() -> enter(next, 34));
			assertThatExceptionOfType(TimeoutException.class).isThrownBy(() -> entered.get(100, TimeUnit.MILLISECONDS));
			assertThat(sell(late)).isEqualTo(5);
			late.commit();
			assertThat(entered.get(5, TimeUnit.SECONDS)).isOne();
			assertThat(sell(next)).isEqualTo(4);
			next.commit();
			assertThat(enter(late, 33)).isZero();
			late.rollback();
			assertThat(enter(next, 34)).as("the same holder again").isOne();
		}
	}

	@Test
	void withoutATransactionAWriteIsRefusedIfSomebodyHasComeInBetween() throws Exception {
		String write = statements("UPDATE product SET stock = :stock WHERE id = :id AND fence = :token").get(0);
		try (Connection connection = this.pool.getConnection()) {
			assertThat(enter(connection, 33)).isOne();
			assertThat(update(connection, write, 33)).isOne();
			assertThat(enter(connection, 34)).isOne();
			assertThat(update(connection, write, 33)).isZero();
			assertThat(update(connection, write, 34)).isOne();
		}
	}

	@Test
	void aTableOfTokensServesWhatHasNoRowYet() throws Exception {
		List<String> statements = statements("UPDATE fence");
		try (Connection connection = this.pool.getConnection()) {
			assertThat(update(connection, statements.get(0), 34)).isZero();
			assertThat(update(connection, statements.get(1), 34)).isOne();
			assertThat(update(connection, statements.get(0), 35)).isOne();
			assertThat(update(connection, statements.get(0), 34)).isZero();
			assertThatExceptionOfType(SQLIntegrityConstraintViolationException.class)
				.isThrownBy(() -> update(connection, statements.get(1), 34));
		}
	}

	private static int enter(Connection connection, long token) {
		try {
			return update(connection, statements("UPDATE product SET fence").get(0), token);
		}
		catch (IOException | SQLException ex) {
			throw new IllegalStateException(ex);
		}
	}

	private static int sell(Connection connection) throws IOException, SQLException {
		List<String> statements = statements("UPDATE product SET fence");
		int stock = query(connection, statements.get(1), 0).get(0) - 1;
		assertThat(update(connection, statements.get(2).replace(":stock", String.valueOf(stock)), 0)).isOne();
		return stock;
	}

	private static int update(Connection connection, String sql, long token) throws SQLException {
		try (Statement statement = connection.createStatement()) {
			return statement.executeUpdate(filled(sql, token));
		}
	}

	private static List<Integer> query(Connection connection, String sql, long token) throws SQLException {
		try (Statement statement = connection.createStatement();
				ResultSet result = statement.executeQuery(filled(sql, token))) {
			return result.next() ? List.of(result.getInt(1)) : List.of();
		}
	}

	private static String filled(String sql, long token) {
		return sql.replace(":token", String.valueOf(token))
			.replace(":id", "1")
			.replace(":name", "'stock:1'")
			.replace(":stock", "5");
	}

	/**
	 * Returns the statements of the block that begins so.
	 */
	private static List<String> statements(String beginning) throws IOException {
		return BLOCK.matcher(page())
			.results()
			.map((block) -> block.group(1).strip())
			.filter((block) -> block.startsWith(beginning))
			.flatMap((block) -> Stream.of(block.split(";\\s*")))
			.toList();
	}

	private static String page() throws IOException {
		return Files.readString(Path.of("../../docs/reference/fencing.md"));
	}

}
