package io.distributedlock.benchmarks.client;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.benchmarks.plan.FleetLock;
import io.distributedlock.benchmarks.plan.Group;

/**
 * The database's own lock: {@code pg_advisory_lock} or {@code GET_LOCK}. Each caller
 * occupies a connection while it waits for the lock and while it holds it.
 */
final class DatabaseLocks implements FleetInstance {

	private static final String POSTGRES_LOCK_TIMEOUT = "55P03";

	private final HikariDataSource pool;

	private final String acquire;

	private final String release;

	DatabaseLocks(Endpoint endpoint) {
		this.pool = endpoint.database();
		if (endpoint.group() == Group.POSTGRES) {
			this.pool.setConnectionInitSql("SET lock_timeout = " + WAIT_TIME.toMillis());
			this.acquire = "SELECT 1, pg_advisory_lock(hashtext(?))";
			this.release = "SELECT pg_advisory_unlock(hashtext(?))::INT";
		}
		else {
			this.acquire = "SELECT GET_LOCK(?, " + WAIT_TIME.toSeconds() + ")";
			this.release = "SELECT RELEASE_LOCK(?)";
		}
	}

	@Override
	public boolean tryRun(String key, FleetLock kind, Duration waitTime, Runnable section) {
		if (!waitTime.equals(WAIT_TIME)) {
			throw new IllegalArgumentException("The database's own lock takes no part in the rush scenarios");
		}
		try (Connection connection = this.pool.getConnection()) {
			if (!succeeds(connection, this.acquire, key)) {
				return false;
			}
			section.run();
			if (!succeeds(connection, this.release, key)) {
				throw new IllegalStateException("The database did not release " + key);
			}
			return true;
		}
		catch (SQLException ex) {
			if (POSTGRES_LOCK_TIMEOUT.equals(ex.getSQLState())) {
				return false;
			}
			throw new IllegalStateException(ex);
		}
	}

	private static boolean succeeds(Connection connection, String sql, String key) throws SQLException {
		try (PreparedStatement statement = connection.prepareStatement(sql)) {
			statement.setString(1, key);
			try (ResultSet result = statement.executeQuery()) {
				return result.next() && result.getInt(1) == 1;
			}
		}
	}

}
