package io.distributedlock.spring.transaction;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;

import javax.sql.DataSource;

import io.distributedlock.datasource.KnownDataSource;
import io.distributedlock.datasource.KnownDataSource.Pool;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

import org.springframework.jdbc.support.JdbcUtils;

/**
 * Borrows a connection only if the pool has one to spare. No pool offers that operation,
 * and its counters can be outdated before the caller reaches it. A separate thread
 * therefore waits for the pool, and the caller gives up when the pool is full.
 * <p>
 * The completion of one future decides which of the two threads owns the connection.
 */
final class SpareConnection {

	private static final Duration CHECK_INTERVAL = Duration.ofMillis(5);

	/** Limits the wait for a pool that is not full, but cannot open a connection. */
	private static final int MOST_CHECKS = 200;

	private SpareConnection() {
	}

	/**
	 * Returns a connection that the caller must close, or {@code null}.
	 * @param source the pool, or a wrapper around it
	 */
	static @Nullable Connection borrow(DataSource source, DataSource pool) {
		Pool getters = KnownDataSource.of(pool.getClass()).pool();
		if (getters.isFull(pool)) {
			return null;
		}
		CompletableFuture<@Nullable Connection> result = new CompletableFuture<>();
		Thread caller = Thread.currentThread();
		Thread.ofVirtual().name("distributed-lock-spare-connection").start(() -> {
			deliver(source, result);
			LockSupport.unpark(caller);
		});
		boolean full = false;
		for (int checks = 0; checks < MOST_CHECKS && !full && !result.isDone(); checks++) {
			// The last connection may be the requested one, so one more interval follows.
			full = Pool.count(pool, getters.active()) >= Pool.count(pool, getters.size());
			LockSupport.parkNanos(result, CHECK_INTERVAL.toNanos());
		}
		result.complete(null);
		return result.join();
	}

	private static void deliver(DataSource source, CompletableFuture<@Nullable Connection> result) {
		Connection connection = null;
		try {
			connection = source.getConnection();
			// A lazy proxy fetches its connection only for such a call.
			connection.getMetaData();
			if (result.complete(connection)) {
				return;
			}
		}
		catch (SQLException | RuntimeException ex) {
			LoggerFactory.getLogger(SpareConnection.class).debug("The pool provided no spare connection", ex);
			result.complete(null);
		}
		JdbcUtils.closeConnection(connection);
	}

}
