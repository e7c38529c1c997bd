package io.distributedlock.store.jdbc.database;

import java.time.Duration;
import java.util.List;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;

/**
 * Reads the counters of a known pool. It never calls the wrappers around the pool, which
 * may block.
 *
 * @param pool the pool, if it is known
 * @param kind its product
 */
record PoolUsage(@Nullable Object pool, Kind kind) {

	static final PoolUsage UNKNOWN = new PoolUsage(null, new Kind("", "", "", "", ""));

	/** The value of {@code HikariPool.POOL_SUSPENDED}. */
	private static final int SUSPENDED = 1;

	static PoolUsage of(DataSource source) {
		return Kind.ALL.stream()
			.map((kind) -> new PoolUsage(Wrappers.unwrap(source, kind.type), kind))
			.filter((usage) -> usage.size() > 0)
			.findFirst()
			.orElse(UNKNOWN);
	}

	/** HikariCP blocks its callers also in an outage, but its counters never block. */
	boolean isHikari() {
		return this.kind == Kind.HIKARI;
	}

	/** Returns whether all connections are in use, or the pool is unknown. */
	boolean isFull() {
		// A connection is not active while HikariCP passes it to a waiting thread.
		boolean awaited = isHikari() && waitingThreads() > 0;
		return get(awaited ? "getHikariPoolMXBean.getTotalConnections" : this.kind.active) >= size();
	}

	boolean isSuspendable() {
		return isHikari() && Boolean.TRUE.equals(Wrappers.get(this.pool, "isAllowPoolSuspension"));
	}

	/** HikariCP publishes its state only in a public field. */
	boolean isSuspended() {
		Object state = isSuspendable() ? Wrappers.get(this.pool, "getHikariPoolMXBean") : null;
		try {
			return state != null && state.getClass().getField("poolState").getInt(state) == SUSPENDED;
		}
		catch (ReflectiveOperationException ex) {
			return false;
		}
	}

	long size() {
		return get(this.kind.size);
	}

	long active() {
		return get(this.kind.active);
	}

	long waitingThreads() {
		return get(this.kind.waiting);
	}

	/** Returns the longest wait for a connection, which is not positive if unlimited. */
	Duration timeout() {
		return Duration.ofMillis(get(this.kind.timeout));
	}

	/** Returns a value, or -1 if the pool does not provide it. */
	private long get(String getters) {
		return (Wrappers.get(this.pool, getters.split("\\.")) instanceof Number value) ? value.longValue() : -1;
	}

	/**
	 * The getters for the counters of a pool.
	 *
	 * @param type the class of the pool
	 * @param size the maximum number of connections
	 * @param active the number of borrowed connections
	 * @param waiting the number of waiting threads
	 * @param timeout the longest wait, in milliseconds
	 */
	record Kind(String type, String size, String active, String waiting, String timeout) {

		static final Kind HIKARI = new Kind("com.zaxxer.hikari.HikariDataSource", "getMaximumPoolSize",
				"getHikariPoolMXBean.getActiveConnections", "getHikariPoolMXBean.getThreadsAwaitingConnection",
				"getConnectionTimeout");

		static final List<Kind> ALL = List.of(HIKARI,
				new Kind("org.apache.tomcat.jdbc.pool.DataSource", "getMaxActive", "getNumActive", "getWaitCount",
						"getMaxWait"),
				new Kind("com.alibaba.druid.pool.DruidDataSource", "getMaxActive", "getActiveCount",
						"getWaitThreadCount", "getMaxWait"),
				new Kind("org.apache.commons.dbcp2.BasicDataSource", "getMaxTotal", "getNumActive",
						"getConnectionPool.getNumWaiters", "getMaxWaitMillis"),
				new Kind("com.mchange.v2.c3p0.ComboPooledDataSource", "getMaxPoolSize", "getNumBusyConnections",
						"getNumThreadsAwaitingCheckoutDefaultUser", "getCheckoutTimeout"));

	}

}
