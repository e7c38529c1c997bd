package io.distributedlock.store.jdbc.database;

import java.util.function.BooleanSupplier;

import javax.sql.DataSource;

/**
 * Distinguishes a busy pool from an outage. HikariCP blocks its callers in both cases,
 * but its connections are all in use only in the first.
 */
final class PoolExhaustion {

	private PoolExhaustion() {
	}

	/**
	 * Creates a check that never calls the given data source, whose methods may block the
	 * thread that enforces the deadlines.
	 * @param otherwise the check for other pools
	 */
	static BooleanSupplier check(DataSource source, BooleanSupplier otherwise) {
		Object pool = Wrappers.unwrap(source, "com.zaxxer.hikari.HikariDataSource");
		return () -> (Wrappers.get(pool, "getHikariPoolMXBean", "getActiveConnections") instanceof Integer active
				&& Wrappers.get(pool, "getMaximumPoolSize") instanceof Integer maximum) ? active >= maximum
						: otherwise.getAsBoolean();
	}

}
