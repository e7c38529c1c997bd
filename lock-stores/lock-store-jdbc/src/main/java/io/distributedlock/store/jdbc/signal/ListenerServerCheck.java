package io.distributedlock.store.jdbc.signal;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Set;

import io.distributedlock.store.jdbc.database.OwnThread;
import io.distributedlock.store.jdbc.database.PostgresServerId;
import io.distributedlock.store.jdbc.database.Session;
import io.distributedlock.store.jdbc.database.Sessions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects a {@code LISTEN} connection that has stayed with a former primary. Such a
 * connection is valid but receives no notifications, and a pool never retires it because
 * it is always in use. Only the listener's thread uses this class.
 */
final class ListenerServerCheck {

	private static final Logger logger = LoggerFactory.getLogger(ListenerServerCheck.class);

	/** A busy pool must not delay notifications for longer. */
	private static final Duration BORROW_TIMEOUT = Duration.ofMillis(100);

	private final Sessions sessions;

	private final Duration timeout;

	private final String threadName;

	private Set<PostgresServerId> reported = Set.of();

	ListenerServerCheck(Sessions sessions, Duration timeout, String threadName) {
		this.sessions = sessions;
		this.timeout = timeout;
		this.threadName = threadName;
	}

	/**
	 * Checks that the server of a connection accepts writes.
	 * @throws SQLException if the connection has to be replaced
	 */
	void requireWritable(Connection connection) throws SQLException {
		writableServer(connection);
	}

	/**
	 * Checks that the server of a connection accepts writes, and that another connection
	 * of the pool does not lead to a different writable server.
	 * @throws SQLException if the connection has to be replaced
	 */
	void requireServerOfPool(Connection connection) throws SQLException {
		PostgresServerId own = writableServer(connection);
		PostgresServerId other = OwnThread.callWithin(BORROW_TIMEOUT, this.threadName, this::serverOfPool);
		if (other == null || other.readOnly() || other.equals(own)) {
			return;
		}
		if (!this.reported.equals(Set.of(own, other))) {
			this.reported = Set.of(own, other);
			logger
				.warn("Connections to {} lead to two different PostgreSQL servers that both accept writes. Each server"
						+ " grants locks independently, so a lock can have two holders. If a failover has"
						+ " happened, stop the former primary or make it read-only.", this.sessions.address());
		}
		throw new SQLException("The pool now connects to a different server.");
	}

	private static PostgresServerId writableServer(Connection connection) throws SQLException {
		PostgresServerId server = PostgresServerId.of(connection);
		if (server.readOnly()) {
			throw new SQLException("The server is read-only.", "25006");
		}
		return server;
	}

	private PostgresServerId serverOfPool() {
		try (Session session = this.sessions.openForUpkeep(this.timeout)) {
			return PostgresServerId.of(session.connection());
		}
		catch (SQLException ex) {
			throw new IllegalStateException("Could not identify the server of the pool", ex);
		}
	}

}
