package io.distributedlock.boot.autoconfigure.jdbc;

import java.sql.SQLException;

import javax.sql.DataSource;

import io.distributedlock.boot.autoconfigure.diagnostics.LockStoreSetupException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;

/**
 * Sources that choose their database by the calling thread, such as one for each tenant.
 * Locks are kept by threads that belong to nobody, so that there has to be one database
 * for all.
 */
final class RoutingDataSources {

	private static final Logger logger = LoggerFactory.getLogger(RoutingDataSources.class);

	private RoutingDataSources() {
	}

	/**
	 * Refuses a source that has nothing for such threads.
	 */
	static void requireDefault(DataSource source) {
		AbstractRoutingDataSource routing = find(source);
		if (routing != null && routing.getResolvedDefaultDataSource() == null && !chooses(routing)) {
			throw refusal("it has no default target", null);
		}
	}

	/**
	 * Without a default it may still have a database for every thread, such as one for
	 * reading and one for writing. Asked what it leads to, it has to choose, and makes no
	 * connection for that.
	 */
	private static boolean chooses(AbstractRoutingDataSource routing) {
		try {
			routing.isWrapperFor(RoutingDataSources.class);
		}
		catch (SQLException ex) {
			logger.debug("Failed to inspect the selected DataSource", ex);
		}
		catch (RuntimeException ex) {
			logger.debug("The routing DataSource selected no target", ex);
			return false;
		}
		return true;
	}

	/**
	 * Tells of locks that tenants share, unless the application has chosen the source for
	 * locks.
	 */
	static void tellOfSharedLocks(DataSource source) {
		if (find(source) != null) {
			logger.warn("The DataSource selects a database based on the calling thread, but the locks of all"
					+ " callers are stored in one database. Tenants that lock the same key wait for each"
					+ " other, unless the tenant is part of the key. If this is intended, mark the"
					+ " DataSource for locks with @LockDataSource to suppress this warning.");
		}
	}

	/**
	 * Says what to do about a source that gives nothing to such threads.
	 * @param reason why, as it says
	 */
	static LockStoreSetupException refusal(@Nullable String reason, @Nullable Throwable cause) {
		return new LockStoreSetupException(
				"The DataSource does not provide a connection to the threads of the lock store (" + reason
						+ "). It may select the database based on the calling thread, for example by tenant.",
				"Configure a default target database, or declare a dedicated DataSource for locks" + " with "
						+ "@Bean(defaultCandidate = false) @LockDataSource"
						+ ". Tenants share the locks in that database, unless the tenant is part of the key.",
				cause);
	}

	private static @Nullable AbstractRoutingDataSource find(DataSource source) {
		try {
			return source.isWrapperFor(AbstractRoutingDataSource.class) ? source.unwrap(AbstractRoutingDataSource.class)
					: null;
		}
		catch (SQLException | RuntimeException ex) {
			logger.debug("Failed to inspect the DataSource", ex);
			return null;
		}
	}

}
