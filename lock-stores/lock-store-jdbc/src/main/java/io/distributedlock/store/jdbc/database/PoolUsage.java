package io.distributedlock.store.jdbc.database;

import java.time.Duration;

import javax.sql.DataSource;

import io.distributedlock.datasource.KnownDataSource;
import io.distributedlock.datasource.KnownDataSource.Pool;
import org.jspecify.annotations.Nullable;

/**
 * Reads the counters of a known pool. It never calls the wrappers around the pool, which
 * may block.
 *
 * @param pool the pool, if it is known
 * @param kind its product
 */
record PoolUsage(@Nullable Object pool, Pool kind) {

	static final PoolUsage UNKNOWN = new PoolUsage(null, Pool.NONE);

	/** The value of {@code HikariPool.POOL_SUSPENDED}. */
	private static final int SUSPENDED = 1;

	static PoolUsage of(DataSource source) {
		return KnownDataSource.pools()
			.stream()
			.map((kind) -> new PoolUsage(Wrappers.unwrap(source, kind.type()), kind))
			.filter((usage) -> usage.size() > 0)
			.findFirst()
			.orElse(UNKNOWN);
	}

	/** HikariCP blocks its callers also in an outage, but its counters never block. */
	boolean isHikari() {
		return this.kind == KnownDataSource.HIKARI.pool();
	}

	/** Returns whether all connections are in use, or the pool is unknown. */
	boolean isFull() {
		return this.kind.isFull(this.pool);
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
		return get(this.kind.size());
	}

	long active() {
		return get(this.kind.active());
	}

	long waitingThreads() {
		return get(this.kind.waiting());
	}

	/** Returns the longest wait for a connection, which is not positive if unlimited. */
	Duration timeout() {
		return Duration.ofMillis(get(this.kind.timeout()));
	}

	private long get(String getters) {
		return Pool.count(this.pool, getters);
	}

}
