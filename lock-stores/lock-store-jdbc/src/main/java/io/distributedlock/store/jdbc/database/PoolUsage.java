package io.distributedlock.store.jdbc.database;

import java.util.stream.Stream;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;

/**
 * Reads the counters of a known pool. It never calls the wrappers around the pool, which
 * may block.
 *
 * @param pool the pool, if it is known
 * @param size the getters for the maximum number of connections
 * @param active the getters for the number of borrowed connections
 * @param waiting the getters for the number of waiting threads
 * @param timeout the getters for the longest wait, in milliseconds
 */
record PoolUsage(@Nullable Object pool, String size, String active, String waiting, String timeout) {

	static final PoolUsage UNKNOWN = new PoolUsage(null, "", "", "", "");

	static PoolUsage of(DataSource source) {
		return Stream.of(
				new PoolUsage(Wrappers.unwrap(source, "com.zaxxer.hikari.HikariDataSource"), "getMaximumPoolSize",
						"getHikariPoolMXBean.getActiveConnections", "getHikariPoolMXBean.getThreadsAwaitingConnection",
						"getConnectionTimeout"),
				new PoolUsage(Wrappers.unwrap(source, "org.apache.tomcat.jdbc.pool.DataSource"), "getMaxActive",
						"getNumActive", "getWaitCount", "getMaxWait"),
				new PoolUsage(Wrappers.unwrap(source, "com.alibaba.druid.pool.DruidDataSource"), "getMaxActive",
						"getActiveCount", "getWaitThreadCount", "getMaxWait"),
				new PoolUsage(Wrappers.unwrap(source, "org.apache.commons.dbcp2.BasicDataSource"), "getMaxTotal",
						"getNumActive", "getConnectionPool.getNumWaiters", "getMaxWaitMillis"),
				new PoolUsage(Wrappers.unwrap(source, "com.mchange.v2.c3p0.ComboPooledDataSource"), "getMaxPoolSize",
						"getNumBusyConnections", "getNumThreadsAwaitingCheckoutDefaultUser", "getCheckoutTimeout"))
			.filter((usage) -> usage.get(usage.size) > 0)
			.findFirst()
			.orElse(UNKNOWN);
	}

	/** HikariCP blocks its callers also in an outage, but its counters never block. */
	boolean isHikari() {
		return this.active.startsWith("getHikari");
	}

	/** Returns whether all connections are in use, or the pool is unknown. */
	boolean isFull() {
		// A connection is not active while HikariCP passes it to a waiting thread.
		boolean awaited = isHikari() && get(this.waiting) > 0;
		return get(awaited ? "getHikariPoolMXBean.getTotalConnections" : this.active) >= get(this.size);
	}

	/** Returns a value, or -1 if the pool does not provide it. */
	long get(String getters) {
		return (Wrappers.get(this.pool, getters.split("\\.")) instanceof Number value) ? value.longValue() : -1;
	}

}
