package io.distributedlock.store.jdbc.mariadb;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * The statements of docs/reference/fencing.md, as they stand there, on MariaDB and with
 * its usual isolation, which is REPEATABLE READ.
 */
@Tag("all")
class FencingRecipeTests {

	private static final Pattern STATEMENTS = Pattern
		.compile("```sql\\s(ALTER[^;]*);\\s```\\s*```sql\\s(UPDATE[^;]*);\\s(SELECT[^;]*);\\s(UPDATE[^;]*);\\s```");

	@ParameterizedTest
	@ValueSource(strings = { "mariadb", "mysql" })
	void whoComesNextReadsWhatALateHolderHasCommitted(String driver) throws Exception {
		try (HikariDataSource pool = createTables(driver, "");
				Connection late = pool.getConnection();
				Connection next = pool.getConnection()) {
			late.setAutoCommit(false);
			next.setAutoCommit(false);
			assertThat(enter(late, 33)).isOne();
			CompletableFuture<Integer> entered = CompletableFuture.supplyAsync(() -> enter(next, 34));
			assertThatExceptionOfType(TimeoutException.class).isThrownBy(() -> entered.get(100, TimeUnit.MILLISECONDS));
			assertThat(sell(late)).isEqualTo(5);
			late.commit();
			assertThat(entered.get(5, TimeUnit.SECONDS)).isOne();
			assertThat(query(next, "SELECT count(*) FROM sale")).as("other tables").isOne();
			assertThat(sell(next)).isEqualTo(4);
			next.commit();
			assertThat(enter(late, 33)).isZero();
			late.rollback();
			assertThat(enter(next, 34)).as("the same holder again").isOne();
		}
	}

	@Test
	void aDriverThatCountsChangedRowsOnlyRefusesTheSameHolder() throws Exception {
		try (HikariDataSource pool = createTables("mariadb", "&useAffectedRows=true");
				Connection connection = pool.getConnection()) {
			assertThat(enter(connection, 33)).isOne();
			assertThat(enter(connection, 33)).isZero();
		}
	}

	private static HikariDataSource createTables(String driver, String options) throws Exception {
		HikariDataSource pool = MariaDbServer.shared().pool(driver, options);
		try (Connection connection = pool.getConnection()) {
			update(connection, "CREATE TABLE product (id bigint PRIMARY KEY, stock integer NOT NULL)");
			update(connection, "CREATE TABLE sale (product_id bigint NOT NULL)");
			update(connection, "INSERT INTO product VALUES (1, 6)");
			update(connection, statement(1));
		}
		return pool;
	}

	private static int enter(Connection connection, long token) {
		try {
			return update(connection, statement(2).replace(":token", String.valueOf(token)));
		}
		catch (IOException | SQLException ex) {
			throw new IllegalStateException(ex);
		}
	}

	private static int sell(Connection connection) throws IOException, SQLException {
		int stock = query(connection, statement(3)) - 1;
		assertThat(update(connection, statement(4).replace(":stock", String.valueOf(stock)))).isOne();
		update(connection, "INSERT INTO sale VALUES (1)");
		return stock;
	}

	private static int update(Connection connection, String sql) throws SQLException {
		try (Statement statement = connection.createStatement()) {
			return statement.executeUpdate(sql.replace(":id", "1"));
		}
	}

	private static int query(Connection connection, String sql) throws SQLException {
		try (Statement statement = connection.createStatement();
				ResultSet result = statement.executeQuery(sql.replace(":id", "1"))) {
			assertThat(result.next()).isTrue();
			return result.getInt(1);
		}
	}

	private static String statement(int number) throws IOException {
		Matcher matcher = STATEMENTS.matcher(Files.readString(Path.of("../../docs/reference/fencing.md")));
		assertThat(matcher.find()).isTrue();
		return matcher.group(number);
	}

}
