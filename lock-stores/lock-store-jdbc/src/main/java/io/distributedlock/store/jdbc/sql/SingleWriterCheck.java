package io.distributedlock.store.jdbc.sql;

import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.store.jdbc.database.OwnThread;
import io.distributedlock.store.jdbc.database.PostgresServerId;
import io.distributedlock.store.jdbc.database.Session;
import io.distributedlock.store.jdbc.database.Sessions;
import org.slf4j.LoggerFactory;

/**
 * Rejects an address that leads to two writable PostgreSQL servers (rule D12). Each
 * connection is queried before and after those that were borrowed later. A server that
 * accepts writes before and after another one proves that both run at the same time, so a
 * restart or a completed failover is never rejected.
 *
 * @param sessions the connections
 * @param timeout the command timeout
 */
record SingleWriterCheck(Sessions sessions, Duration timeout) {

	private static final int CONNECTIONS = 4;

	/** A small pool must not delay the startup for longer. */
	private static final Duration BORROW_TIMEOUT = Duration.ofMillis(200);

	void run() {
		List<PostgresServerId> writers = survey(CONNECTIONS).stream().filter((server) -> !server.readOnly()).toList();
		for (int i = 1; i < writers.size(); i++) {
			PostgresServerId previous = writers.get(i - 1);
			if (!writers.get(i).equals(previous) && writers.lastIndexOf(previous) > i) {
				throw StoreFailures.notExecuted("Connections to " + this.sessions.address()
						+ " lead to two different PostgreSQL servers that both accept writes, so a lock could have two"
						+ " holders. If a failover has happened, stop the former primary or make it read-only."
						+ " Otherwise, declare a @LockDataSource that connects to the same server on all instances.",
						null);
			}
		}
	}

	private List<PostgresServerId> survey(int connections) {
		List<PostgresServerId> servers = new ArrayList<>();
		try (Session session = this.sessions.openForUpkeep(this.timeout)) {
			servers.add(PostgresServerId.of(session.connection()));
			int more = connections - 1;
			List<PostgresServerId> others = (more > 0) ? OwnThread.callWithin(BORROW_TIMEOUT.multipliedBy(more),
					"distributed-lock-servers", () -> survey(more)) : null;
			if (others != null) {
				servers.addAll(others);
				servers.add(PostgresServerId.of(session.connection()));
			}
		}
		catch (SQLException ex) {
			LoggerFactory.getLogger(SingleWriterCheck.class).debug("Could not identify the server of a connection", ex);
		}
		return servers;
	}

}
