package io.distributedlock.store.jdbc.database;

import java.sql.SQLException;
import java.util.concurrent.TimeUnit;

/**
 * Opens sessions for one thread that polls the database.
 * <p>
 * A pool gives a thread the connection that it used last, and queries also succeed on a
 * former primary that has become read-only. The thread would therefore continue to poll
 * that server after a failover. This class checks the server once per second and discards
 * such a connection.
 */
public final class PollingSessions {

	private static final long CHECK_INTERVAL = TimeUnit.SECONDS.toNanos(1);

	private final Sessions sessions;

	private volatile long checkedAt = System.nanoTime();

	public PollingSessions(Sessions sessions) {
		this.sessions = sessions;
	}

	/**
	 * Postpones the check, because a query has shown that its server receives changes.
	 */
	public void sawChange() {
		this.checkedAt = System.nanoTime();
	}

	/**
	 * Borrows a connection with auto-commit.
	 * @param deadline when the caller stops waiting for responses
	 */
	public Session open(long deadline) throws SQLException {
		Session session = this.sessions.open(true, deadline);
		if (System.nanoTime() - this.checkedAt < CHECK_INTERVAL) {
			return session;
		}
		this.checkedAt = System.nanoTime();
		boolean writable = false;
		try {
			writable = !this.sessions.isReadOnly(session.connection());
		}
		finally {
			if (!writable) {
				session.broken();
				session.close();
			}
		}
		return writable ? session : this.sessions.open(true, deadline);
	}

}
