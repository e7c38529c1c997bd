package io.distributedlock.spring.transaction;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.pool.HikariPool;
import io.distributedlock.datasource.KnownDataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

import org.springframework.jdbc.datasource.AbstractDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;

/**
 * Provides a connection of a pool or, if that pool is full, of a copy with the same
 * settings. The copy keeps no idle connections.
 * <p>
 * A holder never depends on the callers that wait for its lock, because they fill only
 * the original pool, and the wait for that pool is short. Either connection is in the
 * state that the pool's settings define.
 */
final class OverflowingPool extends AbstractDataSource {

	/** Limits the wait if another thread has taken the last connection. */
	private static final Duration POOL_TIMEOUT = Duration.ofMillis(250);

	/** The shortest time that HikariCP accepts. */
	private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(10);

	/** A callback keeps its connection while the callbacks of its own transaction run. */
	private static final int NESTED_CALLBACKS = 8;

	private final HikariDataSource pool;

	private final LazyConnectionDataSourceProxy lazy = new LazyConnectionDataSourceProxy();

	/** Guards {@link #overflow} and {@link #closed}. */
	private final Lock mutex = new ReentrantLock();

	private @Nullable HikariDataSource overflow;

	private boolean closed;

	OverflowingPool(Object pool) {
		this.pool = (HikariDataSource) pool;
		this.lazy.setTargetDataSource(this);
	}

	/** Returns a connection that costs nothing, and cannot leak, until its first use. */
	Connection lazyConnection() throws SQLException {
		return this.lazy.getConnection();
	}

	@Override
	public Connection getConnection() throws SQLException {
		if (!(this.pool.getHikariPoolMXBean() instanceof HikariPool started) || this.pool.isClosed()) {
			return this.pool.getConnection();
		}
		if (!KnownDataSource.HIKARI.pool().isFull(this.pool)) {
			try {
				return started.getConnection(POOL_TIMEOUT.toMillis());
			}
			catch (SQLTransientConnectionException ex) {
				LoggerFactory.getLogger(OverflowingPool.class).debug("The pool provided no connection in time", ex);
			}
		}
		return overflow().getConnection();
	}

	@Override
	public Connection getConnection(String username, String password) throws SQLException {
		throw new SQLFeatureNotSupportedException();
	}

	private HikariDataSource overflow() {
		this.mutex.lock();
		try {
			if (this.closed) {
				return this.pool;
			}
			if (this.overflow == null) {
				this.overflow = new HikariDataSource(overflowSettings());
			}
			// The application can rotate the credentials of a running pool.
			this.overflow.setUsername(this.pool.getUsername());
			this.overflow.setPassword(this.pool.getPassword());
			return this.overflow;
		}
		finally {
			this.mutex.unlock();
		}
	}

	private HikariConfig overflowSettings() {
		HikariConfig settings = new HikariConfig();
		this.pool.copyStateTo(settings);
		settings.setPoolName(this.pool.getPoolName() + "-lock-overflow");
		settings.setMaximumPoolSize(Math.clamp((long) NESTED_CALLBACKS * settings.getMaximumPoolSize(), 1, 100_000));
		settings.setMinimumIdle(0);
		settings.setIdleTimeout(IDLE_TIMEOUT.toMillis());
		// The first borrower waits for a connection, instead of the constructor.
		settings.setInitializationFailTimeout(-1);
		return settings;
	}

	void close() {
		this.mutex.lock();
		try {
			this.closed = true;
			if (this.overflow != null) {
				this.overflow.close();
			}
		}
		finally {
			this.mutex.unlock();
		}
	}

}
