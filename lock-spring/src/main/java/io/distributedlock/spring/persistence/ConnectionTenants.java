package io.distributedlock.spring.persistence;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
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

	/** After this many failed checks in a row, a SQL firewall is the likely cause. */
	private static final int MAX_FAILURES = 3;

	private static final Duration INTERVAL_AFTER_FAILURES = Duration.ofMinutes(1);

	/**
	 * Counts the policies that can select a tenant's rows. Such a policy calls a function
	 * or a subquery, and does not belong to an extension such as pg_cron. If the user can
	 * access its table, it applies to the user, and no {@code USING (true)} overrides it.
	 * Otherwise, the user can read a view whose owner does not bypass it. The expressions
	 * are not decompiled, because that would wait for a locked table.
	 */
	private static final String POSTGRESQL = """
			WITH policy AS (SELECT *, CONCAT(polqual, polwithcheck) ~ 'FUNC|SUBLINK' AS varies, 0 = ANY(polroles)
			OR EXISTS (SELECT 1 FROM pg_roles r WHERE r.oid = ANY(polroles) AND pg_has_role(r.oid, 'USAGE')) AS applies
			FROM pg_policy WHERE row_security_active(polrelid))
			SELECT pg_backend_pid(), current_schemas(false)::TEXT,
			NULLIF(current_user, (SELECT usename FROM pg_stat_activity WHERE pid = pg_backend_pid())),
			(SELECT COUNT(*) FROM policy p JOIN pg_class t ON t.oid = p.polrelid WHERE p.varies AND NOT EXISTS
			(SELECT 1 FROM pg_depend WHERE classid = 'pg_class'::REGCLASS AND objid = t.oid AND deptype = 'e') AND CASE
			WHEN has_schema_privilege(t.relnamespace, 'USAGE') AND has_any_column_privilege(t.oid, 'SELECT, INSERT, UPDATE')
			THEN p.applies AND NOT (p.polpermissive AND (t.oid, p.polcmd) IN (SELECT polrelid, command
			FROM policy, UNNEST('{*,r,a,w,d}'::"char"[]) command WHERE polcmd IN ('*', command) AND applies AND polpermissive
			AND NOT varies AND CASE WHEN polqual::TEXT LIKE '{CONST%' THEN pg_get_expr(polqual, 0) = 'true' END))
			ELSE EXISTS (SELECT 1 FROM pg_depend d JOIN pg_rewrite r ON r.oid = d.objid JOIN pg_class v ON v.oid = r.ev_class
			WHERE d.refclassid = 'pg_class'::REGCLASS AND d.refobjid = t.oid AND has_any_column_privilege(v.oid, 'SELECT')
			AND (v.relowner <> t.relowner OR t.relforcerowsecurity)) END)""";

	private final AtomicInteger checks = new AtomicInteger();

	private final AtomicInteger failures = new AtomicInteger();

	private final AtomicBoolean detected = new AtomicBoolean();

	private final List<State> defaults = new CopyOnWriteArrayList<>();

	/** The first connection that differed from the defaults. */
	private final AtomicReference<@Nullable State> outlier = new AtomicReference<>();

	private final boolean mayHaveReplica;

	private volatile long checkedAt;

	ConnectionTenants(boolean mayHaveReplica) {
		this.mayHaveReplica = mayHaveReplica;
	}

	void addDefault(Connection connection) throws SQLException {
		this.defaults.add(State.of(connection));
	}

	boolean mustKeep(Connection connection) throws SQLException {
		if (this.mayHaveReplica && !this.defaults.isEmpty()
				&& !Objects.equals(this.defaults.get(0).url(), connection.getMetaData().getURL())) {
			return false;
		}
		if (this.detected.get() || !isDue()) {
			return this.detected.get();
		}
		try {
			boolean differs = check(State.of(connection));
			this.failures.set(0);
			// Until the cause of a difference is known, every connection is checked.
			this.checks.updateAndGet((count) -> differs ? 0 : Math.min(count + 1, FIRST_CHECKS));
			return differs || this.detected.get();
		}
		catch (SQLException | RuntimeException ex) {
			this.failures.incrementAndGet();
			throw ex;
		}
		finally {
			this.checkedAt = System.nanoTime();
		}
	}

	private boolean isDue() {
		long elapsed = System.nanoTime() - this.checkedAt;
		return (this.failures.get() >= MAX_FAILURES) ? elapsed > INTERVAL_AFTER_FAILURES.toNanos()
				: this.checks.get() < FIRST_CHECKS || elapsed > INTERVAL.toNanos();
	}

	/** Returns whether the connection differs from the defaults. */
	private boolean check(State state) {
		if (this.defaults.isEmpty()) {
			this.defaults.add(state);
		}
		boolean differs = this.defaults.stream().map(State::scope).noneMatch(state.scope()::equals);
		State first = differs ? this.outlier.compareAndExchange(null, state) : this.outlier.get();
		// A migration tool leaves one connection in a state that does not change.
		boolean tenants = first != null
				&& ((first.id() == state.id()) ? !first.scope().equals(state.scope()) : differs);
		String found = state.policy() ? "The database has a row-level security policy"
				: "The database, schema or role of a request differs from the pool's default";
		if ((state.policy() || tenants) && !this.detected.getAndSet(true)) {
			logger.warn("{}, so another connection could show another tenant's rows. Requests now keep their connection"
					+ " while they wait for a lock, and can fill the pool. Set"
					+ " distributed-lock.transaction.release-idle-connection=false to accept that, or set it to"
					+ " true if every transaction selects its tenant.", found);
		}
		return differs;
	}

	private record State(@Nullable String url, long id, String scope, boolean policy) {

		// The drivers do not report a role, the rest of a search path, or MySQL's USE.
		static State of(Connection connection) throws SQLException {
			String url = connection.getMetaData().getURL();
			String product = connection.getMetaData().getDatabaseProductName();
			if (!product.matches("PostgreSQL|MySQL|MariaDB")) {
				return new State(url, System.identityHashCode(connection.unwrap(Connection.class)),
						connection.getCatalog() + " " + connection.getSchema(), false);
			}
			try (Statement statement = connection.createStatement();
					ResultSet row = statement.executeQuery(product.equals("PostgreSQL") ? POSTGRESQL
							: (connection.getMetaData().getDatabaseMajorVersion() < 8)
									? "SELECT CONNECTION_ID(), DATABASE(), '', 0"
									: "SELECT CONNECTION_ID(), DATABASE(), CURRENT_ROLE(), 0")) {
				row.next();
				return new State(url, row.getLong(1), row.getString(2) + " " + row.getString(3), row.getLong(4) > 0);
			}
		}

	}

}
