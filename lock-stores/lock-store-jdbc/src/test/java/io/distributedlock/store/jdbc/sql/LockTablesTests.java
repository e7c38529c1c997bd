package io.distributedlock.store.jdbc.sql;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;

import javax.sql.DataSource;

import io.distributedlock.store.jdbc.Proxies;
import io.distributedlock.store.jdbc.database.Session;
import io.distributedlock.store.jdbc.database.Sessions;
import io.distributedlock.store.jdbc.row.SharedCommands;
import io.distributedlock.testsupport.TestTimes;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.distributedlock.store.jdbc.Databases;
import io.distributedlock.store.jdbc.database.Dialect;
import io.distributedlock.store.jdbc.database.TableNames;
import io.distributedlock.store.jdbc.row.ExclusiveCommands;
import io.distributedlock.store.jdbc.row.LockRow;
import io.distributedlock.store.jdbc.row.Rules;
import io.distributedlock.store.jdbc.server.PostgresServer;
import io.distributedlock.store.jdbc.sql.LockTables.ConflictException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Rows that two JVMs write at the same time.
 */
@Tag("gate")
class LockTablesTests {

	private static final long NOW = 1_000_000;

	private static final Rules RULES = new Rules("jvm", 0, 0, false);

	private static PostgresServer server;

	private final LockTables tables = new LockTables(Dialect.POSTGRESQL, new TableNames(TableNames.DEFAULT), false);

	@BeforeAll
	static void start() {
		server = PostgresServer.start();
		Databases.initialize(server.dataSource());
	}

	@AfterAll
	static void stop() {
		server.close();
	}

	@Test
	void aRowThatSomebodyElseMadeFirstIsAConflictAlsoAmongOthersInAJoinedInsert() throws SQLException {
		try (Connection connection = DriverManager.getConnection(PostgresServer.rewriting(server.url()), "postgres",
				"")) {
			this.tables.write(connection, List.of(made("stock:1")), 0);
			assertThatExceptionOfType(ConflictException.class)
				.isThrownBy(() -> this.tables.write(connection, List.of(made("stock:1"), made("stock:2")), 0));
		}
	}

	@Test
	void aRowThatIsNotAsItWasReadIsAConflict() throws SQLException {
		try (Connection connection = DriverManager.getConnection(server.url(), "postgres", "")) {
			this.tables.write(connection, List.of(made("stock:3")), 0);
			LockRow stale = new LockRow("stock:3", "H", "attempt", "instance", 1, 1, NOW - 1, 0);
			stale.begin(NOW, RULES);
			assertThatExceptionOfType(ConflictException.class)
				.isThrownBy(() -> this.tables.write(connection, List.of(stale), 0));
		}
	}

	@Test
	void aRowMadeByAnAbandonIsAsOldAsItIs() {
		assertThat(made("stock:4").expiresAt()).isEqualTo(NOW);
	}

	@ParameterizedTest
	@ValueSource(strings = { "last_token = 2", "expires_at = 2" })
	void changeOfTheTokenOrOfTheExpiryIsAConflict(String change) throws SQLException {
		store("changed", 1, 1);
		Databases.execute(server.dataSource(), "UPDATE distributed_lock SET " + change + " WHERE lock_key = 'changed'");
		LockRow stale = new LockRow("changed", "H", "attempt", "instance", 1, 1, 1, 0);
		stale.begin(NOW, RULES);
		try (Connection connection = server.dataSource().getConnection()) {
			assertThatExceptionOfType(ConflictException.class)
				.isThrownBy(() -> this.tables.write(connection, List.of(stale), 0));
		}
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void transactionLocksTheRowThatItReads(boolean inOneCall) throws SQLException {
		store("read", 1, 1);
		try (Session session = new Sessions(server.dataSource(), Dialect.POSTGRESQL, "test").open(false,
				System.nanoTime() + TestTimes.TIMEOUT.toNanos())) {
			if (inOneCall) {
				new PostgresReader(this.tables).read(session, List.of("read"), true, TestTimes.TIMEOUT.toMillis());
			}
			else {
				this.tables.rows(session.connection(), List.of("read"), false, 0);
			}
			assertThat(server.query("SELECT 1 FROM distributed_lock WHERE lock_key = 'read' FOR UPDATE SKIP LOCKED"))
				.isEmpty();
			session.rollback();
		}
	}

	@Test
	void renewalAndReleaseOfAPermitChangeNoOtherPermit() throws SQLException {
		Databases.execute(server.dataSource(), "DELETE FROM distributed_lock_claim",
				"INSERT INTO distributed_lock_claim (lock_key, attempt, claim_kind, claim_state, instance, permits, token,"
						+ " since, expires_at) SELECT k, a, 'P', 'H', 'jvm', 3, 1, 1, " + 2 * NOW
						+ " FROM unnest('{permits,others}'::TEXT[]) k, unnest('{released,renewed,unchanged}'::TEXT[]) a");
		LockRow row = new LockRow("permits", "S", null, null, 0, 1, 9 * NOW, 0);
		try (Connection connection = server.dataSource().getConnection()) {
			this.tables.claims().readClaims(connection, Map.of("permits", row), List.of("permits"));
			row.begin(NOW, RULES);
			new SharedCommands(row).release("released", Duration.ZERO);
			new SharedCommands(row).renew("renewed", Duration.ofSeconds(8));
			row.end();
			this.tables.write(connection, List.of(row), 0);
		}
		assertThat(server.query("SELECT concat_ws(' ', lock_key, attempt, expires_at / " + NOW
				+ ") FROM distributed_lock_claim ORDER BY 1"))
			.containsExactly("others released 2", "others renewed 2", "others unchanged 2", "permits renewed 9",
					"permits unchanged 2");
	}

	@Test
	void cleanUpKeepsARowThatWasAcquiredAfterItsSearchOrWhoseTokenIsAheadOfTheClock() throws SQLException {
		store("old", 1, 1);
		store("acquired", 1, 2 * NOW);
		store("ahead", 2 * NOW, 1);
		try (Connection connection = server.dataSource().getConnection()) {
			OldRows.locks(this.tables)
				.delete(connection, List.of(List.of("old"), List.of("acquired"), List.of("ahead")), NOW);
		}
		assertThat(server.query("SELECT lock_key FROM distributed_lock")).contains("acquired", "ahead")
			.doesNotContain("old");
	}

	@Test
	void batchOfUpdatesNeedsNoCountsFromTheDriver() throws SQLException {
		DataSource source = Proxies
			.connections(server.dataSource(),
					(connection, method, arguments) -> !method.getName().equals("prepareStatement")
							? method.invoke(connection, arguments)
							: Proxies.of(PreparedStatement.class,
									(called, values) -> called.getName().equals("executeBatch")
											? new int[] { Statement.SUCCESS_NO_INFO, Statement.SUCCESS_NO_INFO }
											: null));
		List<LockRow> rows = List.of(new LockRow("a", "H", "attempt", "instance", 1, 1, 1, 0),
				new LockRow("b", "H", "attempt", "instance", 1, 1, 1, 0));
		rows.forEach((row) -> row.begin(NOW, RULES));
		try (Connection connection = source.getConnection()) {
			assertThat(this.tables.write(connection, rows, 0)).isEmpty();
		}
	}

	private static void store(String key, long token, long expiry) {
		Databases.execute(server.dataSource(), "DELETE FROM distributed_lock WHERE lock_key = '" + key + "'",
				"INSERT INTO distributed_lock VALUES ('" + key + "', 'H', 'attempt', 'instance', 1, " + token + ", "
						+ expiry + ", 0)");
	}

	private LockRow made(String key) {
		LockRow row = new LockRow(key);
		row.begin(NOW, RULES);
		new ExclusiveCommands(row).abandon("attempt");
		return row;
	}

}
