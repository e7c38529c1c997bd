package io.distributedlock.store.jdbc.mariadb;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.jdbc.JdbcLockStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * The store changes only the session state that ProxySQL and RDS Proxy recognize, and
 * still limits how long rows stay locked.
 */
@Tag("all")
class SessionStateTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	private static final LockKey KEY = LockKey.of("stock", 1);

	@ParameterizedTest
	@ValueSource(strings = { "mariadb", "mysql" })
	void setsOnlyTrackedVariablesAndReadsVariablesOnlyWithinTheDocumentedRule(String driver) {
		List<String> statements = new CopyOnWriteArrayList<>();
		try (HikariDataSource pool = MariaDbServer.shared().pool(driver);
				Commands commands = commands(recording(pool, statements))) {
			commands.store.check();
			AttemptId attempt = AttemptId.random();
			commands.acquire(KEY, attempt);
			commands.enqueue(KEY, AttemptId.random());
			commands.renew(KEY, attempt);
			commands.release(KEY, attempt);
		}
		assertThat(statements).filteredOn((sql) -> sql.startsWith("SET") && !sql.startsWith("SET STATEMENT "))
			.isNotEmpty()
			.allMatch((sql) -> sql
				.matches("SET SESSION wait_timeout = \\d+, SESSION (tx|transaction)_isolation = '[A-Z-]+'"));
		assertThat(statements).filteredOn((sql) -> sql.contains("@"))
			.allMatch((sql) -> (sql.startsWith("SELECT @@") || sql.contains("@@read_only"))
					&& !sql.replace("@@", "").contains("@"));
	}

	@ParameterizedTest
	@CsvSource({ "mariadb, true", "mariadb, false", "mysql, true", "mysql, false" })
	void lockTransactionTakesNoGapLocksAndRestoresTheValuesOfItsConnection(String driver, boolean autoCommit)
			throws SQLException {
		try (HikariDataSource tables = MariaDbServer.shared().pool(driver);
				HikariDataSource pool = new HikariDataSource()) {
			pool.setJdbcUrl(tables.getJdbcUrl());
			pool.setMaximumPoolSize(1);
			pool.setAutoCommit(autoCommit);
			// Runs after the store has looked for the missing row, which locks the gap at
			// a stricter isolation.
			DataSource source = Proxies.connections(pool, (connection, method, arguments) -> {
				if (method.getName().equals("prepareStatement") && ((String) arguments[0]).startsWith("INSERT")) {
					execute(tables, "INSERT INTO distributed_lock VALUES ('other', 'F', NULL, NULL, 0, 0, 0, 0)");
				}
				return method.invoke(connection, arguments);
			});
			try (Commands commands = commands(source)) {
				execute(pool, "SET SESSION wait_timeout = 1234");
				execute(pool, "SET SESSION TRANSACTION ISOLATION LEVEL SERIALIZABLE");
				assertThat(commands.acquire(KEY, AttemptId.random())).isInstanceOf(Granted.class);
				assertThat(variables(pool)).containsOnly("1234", "SERIALIZABLE");
			}
		}
	}

	/** Without a limit, the server would wait for 50 seconds. */
	@ParameterizedTest
	@CsvSource({ "mariadb, distributed_lock, false", "mariadb, distributed_lock, true",
			"mariadb, distributed_lock_waiter, false", "mysql, distributed_lock, false",
			"mysql, distributed_lock, true", "mysql, distributed_lock_waiter, false" })
	void serverStopsWaitingForABlockedWriteAfterTheCommandTimeout(String driver, String table, boolean fastPath)
			throws SQLException {
		try (HikariDataSource pool = MariaDbServer.shared().pool(driver);
				Commands commands = commands(pool);
				Connection blocker = pool.getConnection();
				Statement statement = blocker.createStatement()) {
			if (fastPath) {
				// The first command of a store is a full transaction.
				commands.release(KEY, AttemptId.random());
			}
			if (table.endsWith("waiter")) {
				commands.acquire(KEY, AttemptId.random());
			}
			blocker.setAutoCommit(false);
			// Locks the gap of the empty table, so that only inserts are blocked.
			statement.execute("SELECT * FROM " + table + " FOR UPDATE");
			assertThatExceptionOfType(StoreException.class)
				.isThrownBy(() -> Commands.get(commands.store
					.acquireOrEnqueue(Commands.command(KEY, AttemptId.random(), Duration.ofSeconds(2)))))
				.matches(StoreException::isRetryable);
			await().atMost(Duration.ofSeconds(20))
				.until(() -> query(pool, "SELECT id, info FROM information_schema.processlist WHERE db = DATABASE()"
						+ " AND id <> CONNECTION_ID() AND info LIKE '%INSERT INTO%'")
					.isEmpty());
		}
	}

	private static Commands commands(DataSource source) {
		return new Commands(JdbcLockStore.builder(source).commandTimeout(TIMEOUT).build(), TIMEOUT);
	}

	private static DataSource recording(DataSource source, List<String> statements) {
		return Proxies.connections(source, (connection, method, arguments) -> {
			if (method.getName().equals("prepareStatement")) {
				statements.add((String) arguments[0]);
			}
			Object result = method.invoke(connection, arguments);
			return method.getName().equals("createStatement") ? Proxies.of(Statement.class, (proxy, called, values) -> {
				if (called.getName().startsWith("execute")) {
					statements.add((String) values[0]);
				}
				return called.invoke(result, values);
			}) : result;
		});
	}

	private static List<String> variables(DataSource source) throws SQLException {
		return query(source, "SHOW SESSION VARIABLES WHERE Variable_name IN"
				+ " ('wait_timeout', 'transaction_isolation', 'tx_isolation')");
	}

	private static void execute(DataSource source, String sql) throws SQLException {
		try (Connection connection = source.getConnection(); Statement statement = connection.createStatement()) {
			statement.execute(sql);
		}
	}

	/** Returns the second column. */
	private static List<String> query(DataSource source, String sql) throws SQLException {
		List<String> values = new ArrayList<>();
		try (Connection connection = source.getConnection();
				Statement statement = connection.createStatement();
				ResultSet result = statement.executeQuery(sql)) {
			while (result.next()) {
				values.add(result.getString(2));
			}
		}
		return values;
	}

}
