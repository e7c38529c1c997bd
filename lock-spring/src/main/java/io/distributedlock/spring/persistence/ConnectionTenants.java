package io.distributedlock.spring.persistence;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that the application keeps its tenant on the connections of one pool. Such an
 * application does so in every request, so a sample is sufficient. A check is counted
 * when it has ended, so a race between threads can only cause additional checks.
 */
final class ConnectionTenants {

	/** The released name for warnings about the state of connections. */
	private static final Logger logger = LoggerFactory
		.getLogger("io.distributedlock.spring.persistence.SharedConnections");

	private static final int FIRST_CHECKS = 20;

	private static final Duration INTERVAL = Duration.ofMillis(200);

	/**
	 * Ignores policies that the user bypasses, and those of extensions such as pg_cron.
	 */
	private static final String POSTGRESQL = """
			SELECT current_schemas(false)::TEXT,
			NULLIF(current_user, (SELECT usename FROM pg_stat_activity WHERE pid = pg_backend_pid())),
			(SELECT COUNT(*) FROM pg_policy WHERE row_security_active(polrelid) AND NOT EXISTS
			(SELECT 1 FROM pg_depend WHERE classid = 'pg_class'::REGCLASS AND objid = polrelid AND deptype = 'e'))""";

	private final AtomicInteger checks = new AtomicInteger();

	private final AtomicReference<@Nullable String> evidence = new AtomicReference<>();

	private final State defaults;

	private volatile long checkedAt;

	/** Uses the state of the given connection as the pool's default. */
	ConnectionTenants(Connection connection) throws SQLException {
		this.defaults = State.of(connection);
	}

	boolean mustKeep(Connection connection) throws SQLException {
		if (this.evidence.get() == null
				&& (this.checks.get() < FIRST_CHECKS || System.nanoTime() - this.checkedAt > INTERVAL.toNanos())) {
			check(State.of(connection));
			this.checkedAt = System.nanoTime();
			this.checks.incrementAndGet();
		}
		return this.evidence.get() != null;
	}

	/** Returns false for a connection that a lazy proxy has routed to a replica. */
	boolean isFromPool(Connection connection) throws SQLException {
		return Objects.equals(this.defaults.url(), connection.getMetaData().getURL());
	}

	private void check(State state) {
		String found = state.policy() ? "The database has a row-level security policy"
				: "The database, schema or role of a request differs from the pool's default";
		if ((state.policy() || !state.scope().equals(this.defaults.scope()))
				&& this.evidence.compareAndSet(null, found)) {
			logger.warn("{}, so another connection could show another tenant's rows. Requests now keep their connection"
					+ " while they wait for a lock, and can fill the pool. Set"
					+ " distributed-lock.transaction.release-idle-connection=false to accept that, or set it to"
					+ " true if every transaction selects its tenant.", found);
		}
	}

	private record State(@Nullable String url, String scope, boolean policy) {

		// The drivers do not report a role, the rest of a search path, or MySQL's USE.
		static State of(Connection connection) throws SQLException {
			String url = connection.getMetaData().getURL();
			String product = connection.getMetaData().getDatabaseProductName();
			if (!product.matches("PostgreSQL|MySQL|MariaDB")) {
				return new State(url, connection.getCatalog() + " " + connection.getSchema(), false);
			}
			try (Statement statement = connection.createStatement();
					ResultSet row = statement.executeQuery(product.equals("PostgreSQL") ? POSTGRESQL
							: (connection.getMetaData().getDatabaseMajorVersion() < 8) ? "SELECT DATABASE(), '', 0"
									: "SELECT DATABASE(), CURRENT_ROLE(), 0")) {
				row.next();
				return new State(url, row.getString(1) + " " + row.getString(2), row.getLong(3) > 0);
			}
		}

	}

}
