package io.distributedlock.store.jdbc.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import javax.sql.DataSource;

import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.distributedlock.spi.Share;
import io.distributedlock.store.jdbc.Proxies;
import io.distributedlock.store.jdbc.database.Dialect;
import io.distributedlock.store.jdbc.database.TableNames;
import io.distributedlock.store.jdbc.row.Signal;
import io.distributedlock.store.jdbc.row.ExclusiveCommands;
import io.distributedlock.store.jdbc.row.LockRow;
import io.distributedlock.store.jdbc.row.Rules;
import io.distributedlock.store.jdbc.row.SharedCommands;
import io.distributedlock.store.jdbc.sql.LockTables.Reservation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * The databases that cannot be run here, as far as H2 understands their language.
 */
class DialectTests {

	private static final Rules RULES = new Rules("jvm-1", 1_000_000, 1_000_000, true);

	@ParameterizedTest
	@CsvSource({ "PostgreSQL, POSTGRESQL", "MySQL, MYSQL", "MariaDB, MARIADB", "H2, H2", "Oracle, ORACLE",
			"Microsoft SQL Server, SQLSERVER", "MySQL (MariaDB), MARIADB" })
	void aDatabaseIsKnownByTheNameThatItsDriverGives(String product, Dialect dialect) {
		assertThat(Dialect.of(product)).isEqualTo(dialect);
	}

	@Test
	void whatOnlySoundsLikeH2IsNot() {
		assertThatIllegalArgumentException().isThrownBy(() -> Dialect.of("H2O"));
	}

	@ParameterizedTest
	@CsvSource({ "ORACLE, Oracle", "SQLSERVER, MSSQLServer" })
	void theStatementsAreUnderstoodInTheCompatibilityModeOfH2(Dialect dialect, String mode) throws SQLException {
		JdbcDataSource source = new JdbcDataSource();
		source.setURL("jdbc:h2:mem:" + mode + ";MODE=" + mode);
		LockTables tables = new LockTables(dialect, new TableNames("locks"), false);
		List<String> statements = new ArrayList<>();
		try (Connection connection = recorded(source, statements).getConnection()) {
			for (String sql : dialect.schema(tables.names())) {
				connection.createStatement().execute(withoutWhatH2DoesNotKnow(sql));
			}
			connection.setAutoCommit(false);
			List<String> keys = List.of("a", "b", "c");
			for (long now = 1000; now < 3000; now += 1000) {
				Map<String, LockRow> rows = tables.rows(connection, keys, now == 2000, 0);
				tables.claims().readQueues(connection, rows, keys);
				LockRow row = rows.getOrDefault("b", new LockRow("b"));
				row.begin(now, RULES);
				new ExclusiveCommands(row).acquire("attempt-" + now, Duration.ofSeconds(1), 1, true);
				row.end();
				LockRow shared = rows.getOrDefault("c", new LockRow("c"));
				if (shared.read().mayHaveClaims()) {
					tables.claims().readClaims(connection, rows, List.of("c"));
				}
				shared.begin(now, RULES);
				new SharedCommands(shared).acquire("reader", Share.READERS, Duration.ofSeconds(1), true);
				new SharedCommands(shared).acquire("permit-" + now, new Share.Permits(2), Duration.ofSeconds(1), true);
				shared.end();
				tables.write(connection, List.of(row, shared), 0);
				connection.commit();
			}
			assertThat(tables.stored(connection, keys)).containsExactlyInAnyOrder("b", "c");
			assertClaims(connection, tables);
			LockRow row = tables.rows(connection, keys, false, 0).get("b");
			assertThat(row.attempt()).isEqualTo("attempt-1000");
			assertThat(row.firstToken()).isEqualTo(1000);
			assertThat(row.read().wasWaited()).isTrue();
			tables.claims().readQueues(connection, Map.of("b", row), keys);
			List<Integer> ahead = new ArrayList<>();
			assertThat(tables.reservations(connection, "jvm-1", List.of("b"), PollScope.EXCLUSIVE, ahead::add, (_) -> {
			})).isEmpty();
			row.begin(5000, RULES);
			new ExclusiveCommands(row).release("attempt-1000", Duration.ZERO);
			assertThat(row.signals()).singleElement().extracting(Signal::attempt).isEqualTo("attempt-2000");
			row.end();
			tables.write(connection, List.of(row), 0);
			assertThat(tables.reservations(connection, "jvm-1", keys, PollScope.FAIR, ahead::add, (_) -> {
			})).containsExactly(new Reservation("b", "attempt-2000"));
			assertThat(ahead).containsExactly(0);
			assertThat(tables.readWord(connection, "jvm-1")).isEmpty();
			assertThat(OldRows.waiters(tables).find(connection, "", 0, 10)).isEmpty();
			OldRows old = OldRows.locks(tables);
			assertThat(old.find(connection, "", Long.MAX_VALUE, 10)).containsExactly(List.of("b"));
			assertThat(old.delete(connection, List.of(List.of("b")), Long.MAX_VALUE)).isOne();
			OldRows claims = OldRows.claims(tables);
			assertThat(claims.delete(connection, claims.find(connection, "", Long.MAX_VALUE, 10), Long.MAX_VALUE))
				.isEqualTo(3);
			assertThat(old.find(connection, "", Long.MAX_VALUE, 10)).containsExactly(List.of("c"));
		}
		if (dialect == Dialect.SQLSERVER) {
			assertThat(statements).as("its driver sends texts as NVARCHAR, for which the index of a VARCHAR may not do")
				.noneMatch((sql) -> sql.matches("(?s).*lock_key (= |IN \\()\\?.*"));
			assertThat(statements).as("refused where readers see snapshots")
				.noneMatch((sql) -> sql.contains("READPAST") && !sql.contains("READCOMMITTEDLOCK"));
			assertThat(statements).as("the clean-up's search must not wait for a locked row")
				.filteredOn((sql) -> sql.matches("SELECT .* FROM \\w+ l .*"))
				.hasSize(4)
				.allMatch((sql) -> sql.contains("READPAST") && !sql.matches(".* [wc] WHERE.*"));
			assertThat(statements).as("the poller must not wait for a locked row")
				.filteredOn((sql) -> sql.contains("_state = 'R'") || sql.startsWith("SELECT attempt FROM"))
				.hasSize(3)
				.noneMatch((sql) -> sql.matches(".*FROM \\w+ +WHERE.*"))
				.allMatch((sql) -> sql.contains("READPAST"));
		}
	}

	private static DataSource recorded(DataSource source, List<String> statements) {
		return Proxies.connections(source, (connection, method, arguments) -> {
			if (method.getName().equals("prepareStatement")) {
				statements.add((String) arguments[0]);
				// H2 accepts table hints only in queries.
				arguments[0] = ((String) arguments[0]).replaceAll("^(DELETE FROM \\w+) WITH \\(.*?\\)", "$1");
			}
			return method.invoke(connection, arguments);
		});
	}

	private static void assertClaims(Connection connection, LockTables tables) throws SQLException {
		Map<String, LockRow> rows = tables.rows(connection, List.of("c"), false, 0);
		tables.claims().readClaims(connection, rows, List.of("c"));
		LockRow row = rows.get("c");
		row.begin(2500, RULES);
		assertThat(row.state()).isEqualTo("S");
		assertThat(row.expiresAt()).isEqualTo(1_002_000);
		new SharedCommands(row).release("reader", Duration.ZERO);
		assertThat(row.signals()).extracting(Signal::attempt).containsExactly("permit-1000", "permit-2000");
	}

	private static String withoutWhatH2DoesNotKnow(String sql) {
		return sql.replaceAll("(?s)^BEGIN\\s+EXECUTE IMMEDIATE '(.*?)';.*", "$1")
			.replaceAll("^IF OBJECT_ID.* IS NULL\\s", "")
			.replace(" COLLATE Latin1_General_BIN2", "");
	}

}
