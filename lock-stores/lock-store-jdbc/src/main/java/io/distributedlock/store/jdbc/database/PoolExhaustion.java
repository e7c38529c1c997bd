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
		return () -> {
			Object counts = Wrappers.get(pool, "getHikariPoolMXBean");
			// A connection is not active while it is passed to a waiting thread.
			boolean awaited = Wrappers.get(counts, "getThreadsAwaitingConnection") instanceof Integer threads
					&& threads > 0;
			return (Wrappers.get(counts,
					awaited ? "getTotalConnections" : "getActiveConnections") instanceof Integer used
					&& Wrappers.get(pool, "getMaximumPoolSize") instanceof Integer maximum) ? used >= maximum
							: otherwise.getAsBoolean();
		};
	}

}
