package io.distributedlock.store.jdbc.sql;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;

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

	private LockRow made(String key) {
		LockRow row = new LockRow(key);
		row.begin(NOW, RULES);
		new ExclusiveCommands(row).abandon("attempt");
		return row;
	}

}
