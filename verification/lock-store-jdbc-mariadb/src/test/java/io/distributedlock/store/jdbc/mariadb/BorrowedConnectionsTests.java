package io.distributedlock.store.jdbc.mariadb;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.jdbc.JdbcLockStore;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Pools without auto-commit that choose a database by a statement. Another database has
 * tables of locks too.
 */
@Tag("all")
class BorrowedConnectionsTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(5);

	@ParameterizedTest
	@ValueSource(strings = { "mariadb", "mysql" })
	void leadToTheSameLocksWhateverTheApplicationDoesWithThem(String driver) throws SQLException {
		try (HikariDataSource other = MariaDbServer.shared().pool(driver);
				HikariDataSource chosen = MariaDbServer.shared().pool(driver);
				HikariDataSource one = choosing(other, chosen);
				HikariDataSource two = choosing(other, chosen);
				Commands holder = new Commands(JdbcLockStore.builder(one).commandTimeout(TIMEOUT).build(), TIMEOUT);
				Commands late = new Commands(JdbcLockStore.builder(two).commandTimeout(TIMEOUT).build(), TIMEOUT)) {
			assertThat(holder.store.check()).isEmpty();
			for (int i = 0; i < 10; i++) {
				LockKey key = LockKey.of("stock", i);
				assertThat(holder.acquire(key, AttemptId.random())).isInstanceOf(Granted.class);
				assertThat(late.acquire(key, AttemptId.random())).isInstanceOf(Refused.class);
			}
			assertThat(MariaDbServer.lockedKeys(other)).isEmpty();
			assertThat(MariaDbServer.lockedKeys(chosen)).hasSize(10);
			assertThat(states(two, "SELECT 1")).containsExactly(database(chosen) + " OFF REPEATABLE-READ 28800 "
					+ Connection.TRANSACTION_REPEATABLE_READ + " false");
			// Another tenant's, which the pool does not take back.
			states(two, "USE " + database(other));
			for (int i = 0; i < 10; i++) {
				assertThat(late.acquire(LockKey.of("stock", i), AttemptId.random())).isInstanceOf(Refused.class);
			}
		}
	}

	private static HikariDataSource choosing(HikariDataSource other, HikariDataSource chosen) {
		HikariConfig config = new HikariConfig();
		config.setJdbcUrl(other.getJdbcUrl());
		config.setAutoCommit(false);
		config.setTransactionIsolation("TRANSACTION_REPEATABLE_READ");
		config.setConnectionInitSql("USE " + database(chosen));
		config.setMaximumPoolSize(4);
		return new HikariDataSource(config);
	}

	private static String database(HikariDataSource pool) {
		return pool.getJdbcUrl().replaceAll(".*/|\\?.*", "");
	}

	/**
	 * Runs a statement on all connections, and returns how they were before.
	 */
	private static Set<String> states(HikariDataSource pool, String sql) throws SQLException {
		Set<String> states = new TreeSet<>();
		List<Connection> all = new ArrayList<>();
		for (int i = 0; i < pool.getMaximumPoolSize(); i++) {
			all.add(pool.getConnection());
		}
		for (Connection connection : all) {
			try (connection;
					Statement statement = connection.createStatement();
					ResultSet result = statement.executeQuery("SELECT CONCAT_WS(' ', DATABASE(), @@autocommit,"
							+ " @@SESSION.tx_isolation, @@SESSION.wait_timeout)")) {
				result.next();
				states.add(result.getString(1) + " " + connection.getTransactionIsolation() + " "
						+ connection.getAutoCommit());
				statement.execute(sql);
				connection.commit();
			}
		}
		return states;
	}

}
