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

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.jdbc.datasource.DataSourceUtils;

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

	/** If this many working connections fail in a row, a SQL firewall is likely. */
	private static final int MAX_FAILURES = 3;

	private static final Duration INTERVAL_AFTER_FAILURES = Duration.ofMinutes(1);

	private static final String POSTGRESQL = """
			SELECT pg_backend_pid(), current_schemas(false)::TEXT,
			NULLIF(current_user, (SELECT usename FROM pg_stat_activity WHERE pid = pg_backend_pid())),
			(SELECT COUNT(*) FROM pg_policy WHERE row_security_active(polrelid))""";

	/**
	 * Finds a policy that restricts a reader to a tenant's rows. A reader is the user, a
	 * role that it can select, or the owner of a view or function that it can use. The
	 * policy must call {@code current_setting} (2077, 3294), a custom function or a
	 * subquery, or use a name (19) such as {@code current_user}. Decompiling it would
	 * wait for a locked table. Policies of extensions such as pg_cron are ignored.
	 */
	private static final String TENANT_POLICY = """
			WITH reader AS (SELECT oid FROM pg_roles r WHERE NOT rolsuper AND NOT rolbypassrls AND (rolname = current_user
			OR pg_has_role(r.oid, 'MEMBER') AND NOT pg_has_role(r.oid, 'USAGE')
			OR r.oid IN (SELECT relowner FROM pg_class WHERE relkind = 'v' AND has_any_column_privilege(oid, 'SELECT'))
			OR r.oid IN (SELECT proowner FROM pg_proc WHERE prosecdef AND has_function_privilege(oid, 'EXECUTE')))),
			policy AS (SELECT r.oid AS reader, p.*,
			CONCAT(polqual, polwithcheck) ~ ':funcid (2077|3294|[0-9]{5,}) |SUBLINK|:type 19 ' AS varies
			FROM pg_policy p JOIN pg_class t ON t.oid = polrelid JOIN reader r ON CASE
			WHEN NOT has_any_column_privilege(r.oid, t.oid, 'SELECT, INSERT, UPDATE') OR NOT row_security_active(t.oid)
			OR pg_has_role(r.oid, t.relowner, 'USAGE') AND NOT t.relforcerowsecurity THEN false
			ELSE has_schema_privilege(r.oid, t.relnamespace, 'USAGE') OR t.oid IN
			(SELECT refobjid FROM pg_depend WHERE classid = 'pg_rewrite'::REGCLASS) END
			WHERE 0 = ANY(polroles) OR EXISTS (SELECT 1 FROM pg_roles g WHERE g.oid = ANY(polroles) AND pg_has_role(r.oid, g.oid, 'USAGE')))
			SELECT CONCAT(polqual, polwithcheck) AS expression FROM policy p WHERE varies
			AND NOT EXISTS (SELECT 1 FROM pg_depend WHERE classid = 'pg_class'::REGCLASS AND objid = polrelid AND deptype = 'e')
			AND NOT EXISTS (SELECT 1 FROM policy o WHERE (o.reader, o.polrelid) = (p.reader, p.polrelid)
			AND o.polcmd IN ('*', p.polcmd) AND o.polpermissive AND p.polpermissive AND NOT o.varies
			AND CASE WHEN o.polqual::TEXT LIKE '{CONST%' THEN pg_get_expr(o.polqual, 0) = 'true' END)""";

	/**
	 * Lists the values of the custom variables that these policies or their functions
	 * name. A tenant that a transaction selects has no value after that transaction.
	 * Parsed expressions list a constant as four header bytes and its characters.
	 */
	private static final String POLICY_VARIABLES = """
			SELECT string_agg(DISTINCT variable[1] || '=' || current_setting(variable[1], true), ' ')
			FROM (SELECT DISTINCT expression FROM (""" + TENANT_POLICY + """
			) p) p, CONCAT(expression, ARRAY(SELECT f::TEXT FROM pg_proc f WHERE oid = ANY(ARRAY(
			SELECT id[1]::OID FROM regexp_matches(expression, ':funcid ([0-9]{5,})', 'g') id)))) code,
			regexp_matches(CONCAT(code, ARRAY(
			SELECT (SELECT string_agg(chr(LEAST(b::INT, 127)), '') FROM unnest(string_to_array(TRIM(bytes[1]), ' ')) b)
			FROM regexp_matches(code, '[[](?: -?[0-9]+){4}((?: [1-9][0-9]{0,2})+) ]', 'g') bytes)),
			'[[:alnum:]_$]+[.][[:alnum:]_$.]+', 'g') variable WHERE current_setting(variable[1], true) <> ''""";

	private final AtomicInteger checks = new AtomicInteger();

	private final AtomicInteger failures = new AtomicInteger();

	private final AtomicBoolean detected = new AtomicBoolean();

	/** The connections that were read at startup, and those that differed later. */
	private final List<State> known = new CopyOnWriteArrayList<>();

	private final boolean mayHaveReplica;

	private final boolean behindProxy;

	private volatile @Nullable State defaults;

	private volatile long checkedAt;

	ConnectionTenants(boolean mayHaveReplica, boolean behindProxy) {
		this.mayHaveReplica = mayHaveReplica;
		this.behindProxy = behindProxy;
	}

	/** Of up to three connections, the majority determines the default. */
	void addDefault(Connection connection) throws SQLException {
		State state = State.of(connection, this.behindProxy);
		if (this.known.size() < 2 || this.known.stream().anyMatch(state::hasScopeOf)) {
			this.defaults = state;
		}
		this.known.add(state);
	}

	boolean mustKeep(Connection connection) throws SQLException {
		State pool = this.defaults;
		if (this.mayHaveReplica && pool != null && !Objects.equals(pool.url(), connection.getMetaData().getURL())) {
			return false;
		}
		if (this.detected.get() || !isDue()) {
			return this.detected.get();
		}
		try {
			boolean differs = check(State.of(connection, this.behindProxy));
			this.failures.set(0);
			// Until the cause of a difference is known, every connection is checked.
			this.checks.updateAndGet((count) -> differs ? 0 : Math.min(count + 1, FIRST_CHECKS));
			return differs || this.detected.get();
		}
		catch (SQLException | RuntimeException ex) {
			this.failures.addAndGet(connection.isValid(1) ? 1 : 0);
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
		State pool = Objects.requireNonNullElse(this.defaults, state);
		this.defaults = pool;
		boolean differs = !state.hasScopeOf(pool);
		if ((differs || this.known.isEmpty()) && !this.known.contains(state)) {
			this.known.add(state);
		}
		// A migration tool leaves one connection in a state that does not change.
		boolean tenants = this.known.stream()
			.anyMatch((other) -> (other.id() == state.id()) ? !other.hasScopeOf(state)
					: differs && !other.hasScopeOf(pool));
		String found = state.policy() ? "The database has a row-level security policy"
				: "The database, schema, role or tenant variable of a request differs from the pool's default";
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
		static State of(Connection connection, boolean behindProxy) throws SQLException {
			String url = connection.getMetaData().getURL();
			String product = connection.getMetaData().getDatabaseProductName();
			if (!product.matches("PostgreSQL|MySQL|MariaDB")) {
				return new State(url, System.identityHashCode(connection.unwrap(Connection.class)),
						connection.getCatalog() + " " + connection.getSchema(), false);
			}
			// Applications assert the number of statements that their proxy counts.
			Connection uncounted = behindProxy
					? DataSourceUtils.getTargetConnection(connection).unwrap(Connection.class) : connection;
			try (Statement statement = uncounted.createStatement();
					ResultSet row = statement.executeQuery(product.equals("PostgreSQL") ? POSTGRESQL
							: (connection.getMetaData().getDatabaseMajorVersion() < 8)
									? "SELECT CONNECTION_ID(), DATABASE(), '', 0"
									: "SELECT CONNECTION_ID(), DATABASE(), CURRENT_ROLE(), 0")) {
				row.next();
				State state = new State(url, row.getLong(1), row.getString(2) + " " + row.getString(3), false);
				if (row.getLong(4) == 0) {
					return state;
				}
				ResultSet policies = statement
					.executeQuery(behindProxy ? POLICY_VARIABLES : TENANT_POLICY + " LIMIT 1");
				boolean found = policies.next();
				String variables = behindProxy ? Objects.toString(policies.getString(1), "") : "";
				return new State(url, state.id(), state.scope() + variables, found && !behindProxy);
			}
		}

		boolean hasScopeOf(State other) {
			return this.scope.equals(other.scope);
		}

	}

}
