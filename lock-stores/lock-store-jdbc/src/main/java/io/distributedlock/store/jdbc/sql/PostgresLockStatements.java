package io.distributedlock.store.jdbc.sql;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.support.ServerClock;
import io.distributedlock.store.jdbc.database.PostgresDialect;
import io.distributedlock.store.jdbc.database.PostgresDriver;
import io.distributedlock.store.jdbc.database.Session;
import io.distributedlock.store.jdbc.database.TableNames;
import org.jspecify.annotations.Nullable;

/**
 * PostgreSQL's fast path: acquires, releases, renewals and extensions of many locks, each
 * kind in one statement and one round trip, with the commit: the driver sends the
 * statement and the limits that go before it together, and all of it is one transaction
 * of the database's own making. No row stays locked while a client thinks, or is paused.
 * <ul>
 * <li><b>One lock.</b> A single request has statements with the same conditions, but
 * without arrays, sorting or joins. The database executes them faster.
 * <li><b>Order.</b> Every statement locks its rows in the order of their keys, so that
 * those of two JVMs cannot wait for each other.
 * <li><b>Conditions</b> are looked at once more when a row is locked, on its newest
 * version. So is the clock, which does not stand still: {@code CLOCK_TIMESTAMP()}.
 * <li><b>Not after.</b> An acquire carries the database time by which it has to have its
 * row. What comes later changes nothing: that is what an abandon relies on.
 * <li><b>Ttl.</b> It counts from the beginning of the statement, which is no earlier than
 * the sending and so no later than what the client counts on.
 * <li><b>Tokens.</b> The higher one of the row's last token plus one and the clock (rule
 * S1).
 * <li><b>Durability.</b> A grant, a renewal or an extension is on disk before it is
 * answered, also in a database that is set not to care. A release need not be: if the
 * database crashes right after, the lock is taken again until the end of its ttl, by
 * nobody; and whoever gets the lock next waits for the disk, which then has the release
 * too.
 * <li><b>Types.</b> Every parameter has an explicit type, so a string is bound as
 * {@code CHAR} or in an array. With {@code stringtype=unspecified} the driver would
 * otherwise query the types from the database, and then no longer send the limits in one
 * transaction with the statement. The cast from {@code CHAR} removes trailing spaces, but
 * keys, attempts and instance names contain no spaces.
 * <li><b>Plans.</b> Each connection plans a statement once, since planning takes a
 * quarter of the database's time. Neither a table that was tiny then nor one that is full
 * of dead rows makes the database read all of it.
 * </ul>
 */
public final class PostgresLockStatements implements LockStatements {

	private static final String NOW = "(EXTRACT(EPOCH FROM CLOCK_TIMESTAMP()) * 1000000)::BIGINT";

	private static final String LIMITS = "SELECT set_config('statement_timeout', (?::BIGINT)::TEXT, true),"
			+ " set_config('lock_timeout', (?::BIGINT)::TEXT, true), " + PostgresDriver.PLANNER_SETTINGS
			+ ", set_config('synchronous_commit', ";

	private static final String DURABLE = LIMITS + "CASE current_setting('synchronous_commit') WHEN 'off' THEN 'on'"
			+ " ELSE current_setting('synchronous_commit') END, true), set_config('client_min_messages', 'warning', true); ";

	private static final String SOON = LIMITS + "'off', true); ";

	private static final String ONE = "(SELECT ?::VARCHAR AS k, ?::VARCHAR AS a, ?::BIGINT AS c, ?::BIGINT AS ttl) i";

	private static final String MANY = "unnest(?::VARCHAR[], ?::VARCHAR[], ?::BIGINT[], ?::BIGINT[])"
			+ " AS i (k, a, c, ttl)";

	private final ServerClock clock;

	private final String instance;

	private final Map<Kind, String> forOne;

	private final Map<Kind, String> forMany;

	private final String rejectingOne;

	private final String rejectingMany;

	public PostgresLockStatements(TableNames names, ServerClock clock, String instance) {
		this.clock = clock;
		this.instance = instance;
		this.forOne = statements(names.locks(), false);
		this.forMany = statements(names.locks(), true);
		this.rejectingOne = DURABLE + acquireOrReject(names.locks(), false);
		this.rejectingMany = DURABLE + acquireOrReject(names.locks(), true);
	}

	private static Map<Kind, String> statements(String table, boolean many) {
		String expiry = "expires_at = GREATEST(l.expires_at, " + NOW + " + i.ttl)";
		Map<Kind, String> statements = new EnumMap<>(Kind.class);
		statements.put(Kind.ACQUIRE, DURABLE + acquire(table, many, many ? MANY : ONE, ""));
		statements.put(Kind.RELEASE, SOON + update(table, many, " AND l.waited = 0",
				"lock_state = 'F', attempt = NULL, instance = NULL, first_token = 0, expires_at = " + NOW));
		String kept = "lock_state = 'C', attempt = NULL, instance = NULL, first_token = 0, expires_at = " + NOW
				+ " + i.ttl";
		statements.put(Kind.KEEP, DURABLE + update(table, many, " AND l.waited = 0", kept));
		statements.put(Kind.RENEW, DURABLE + update(table, many, "", expiry));
		statements.put(Kind.EXTEND, DURABLE + update(table, many, " AND l.waited = 0",
				"last_token = GREATEST(l.last_token + 1, " + NOW + ") + i.c - 1, " + expiry));
		return statements;
	}

	/**
	 * An insert locks a conflicting row and waits for the disk, even without an update.
	 * This statement therefore excludes the locks of other attempts first, and returns
	 * their holders. It takes longer, so callers that would wait do not use it.
	 */
	private static String acquireOrReject(String table, boolean many) {
		// OFFSET forces a lookup by key, also in a plan for a table that was empty.
		return "WITH i AS (SELECT * FROM " + (many ? MANY : ONE)
				+ "), taken AS (SELECT l.* FROM i, LATERAL (SELECT * FROM " + table
				+ " WHERE lock_key = i.k OFFSET 0) l WHERE l.lock_state IN ('H', 'R', 'C')"
				+ " AND l.attempt IS DISTINCT FROM i.a AND l.expires_at > " + NOW + "), granted AS ("
				+ acquire(table, many, "i", " AND i.k <> ALL (ARRAY(SELECT lock_key FROM taken))")
				+ ") SELECT *, NULL, NULL FROM granted UNION ALL SELECT lock_key, expires_at, " + NOW
				+ ", lock_state, instance FROM taken";
	}

	private static String acquire(String table, boolean many, String requests, String condition) {
		String base = "GREATEST(l.last_token + 1, excluded.first_token)";
		// The planner does not inline a subquery with a volatile function, so all columns
		// of a row are computed from the same reading of the clock.
		return "INSERT INTO " + table
				+ " AS l (lock_key, lock_state, first_token, last_token, expires_at, waited, attempt, instance)"
				+ " SELECT i.k, 'H', x.t, x.t + i.c - 1, x.t + i.ttl, 0, i.a, x.instance FROM " + requests
				+ ", (SELECT " + NOW + " AS t, ?::VARCHAR AS instance) x WHERE x.t <= ?" + condition
				+ (many ? " ORDER BY i.k COLLATE \"C\"" : "")
				+ " ON CONFLICT (lock_key) DO UPDATE SET lock_state = 'H', attempt = excluded.attempt,"
				+ " instance = excluded.instance, first_token = " + base + ", last_token = " + base
				+ " + excluded.last_token - excluded.first_token, expires_at = excluded.expires_at"
				+ " WHERE CASE WHEN l.expires_at <= " + NOW + " THEN l.waited = 0"
				+ " ELSE l.lock_state = 'R' AND l.attempt = excluded.attempt END AND " + NOW + " <= ?"
				+ " RETURNING l.lock_key, l.first_token, " + NOW;
	}

	private static String update(String table, boolean many, String condition, String set) {
		String held = "l.lock_key = i.k AND l.attempt = i.a AND l.lock_state = 'H' AND l.expires_at > " + NOW
				+ condition;
		String update = "UPDATE " + table + " l SET " + set + " FROM ";
		String returning = " RETURNING l.lock_key, l.last_token - i.c + 1, " + NOW;
		if (!many) {
			return update + ONE + " WHERE " + held + returning;
		}
		// An update cannot lock rows in a given order, so a query locks them first.
		return "WITH g AS MATERIALIZED (SELECT l.lock_key, i.c, i.ttl FROM " + MANY + ", " + table + " l WHERE " + held
				+ " ORDER BY l.lock_key FOR UPDATE OF l) " + update + "g i WHERE l.lock_key = i.lock_key" + returning;
	}

	@Override
	public boolean usesSeparateLanes() {
		return true;
	}

	@Override
	public boolean isDurable(Kind kind) {
		return kind != Kind.RELEASE;
	}

	@Override
	public List<Done> run(Session session, Kind kind, List<Request> requests, long deadline) throws SQLException {
		List<Done> all = new ArrayList<>(requests.size());
		boolean rejects = requests.stream().anyMatch(Request::rejectable);
		String sql = (requests.size() == 1) ? this.forOne.get(kind) : this.forMany.get(kind);
		if (rejects) {
			sql = (requests.size() == 1) ? this.rejectingOne : this.rejectingMany;
		}
		try (PreparedStatement statement = session.connection().prepareStatement(sql)) {
			bind(statement, session, kind, requests, deadline);
			long sent = System.nanoTime();
			// The statement is its own commit.
			session.committing();
			statement.execute();
			PostgresDriver.requireReplicated(statement.getWarnings());
			try (ResultSet result = PostgresDriver.nextResult(statement)) {
				long received = System.nanoTime();
				while (result.next()) {
					all.add((rejects && result.getString(4) != null) ? rejection(result)
							: new Done(result.getString(1), result.getLong(2)));
					this.clock.observe(result.getLong(3), sent, received);
				}
			}
			session.done();
		}
		return all;
	}

	private static Done rejection(ResultSet result) throws SQLException {
		Duration remaining = Duration.of(Math.max(1, result.getLong(2) - result.getLong(3)), ChronoUnit.MICROS);
		return new Done(result.getString(1), 0,
				new Refused(result.getString(5), remaining, false, result.getString(4).equals("C")));
	}

	@Override
	public <T> @Nullable T query(Session session, Sql sql, long deadline, ResultReader<T> reader) throws SQLException {
		try (PreparedStatement statement = prepare(session, sql, deadline)) {
			statement.execute();
			try (ResultSet result = PostgresDriver.nextResult(statement)) {
				return reader.read(result);
			}
		}
	}

	@Override
	public boolean update(Session session, Sql sql, long deadline) throws SQLException {
		try (PreparedStatement statement = prepare(session, sql.append(" RETURNING 1"), deadline)) {
			session.committing();
			statement.execute();
			try (ResultSet result = PostgresDriver.nextResult(statement)) {
				session.done();
				return result.next();
			}
		}
	}

	private static PreparedStatement prepare(Session session, Sql sql, long deadline) throws SQLException {
		return Sql.of(SOON, Math.max(1, (deadline - System.nanoTime()) / 1_000_000), 0L)
			.append(sql)
			.prepare(session.connection());
	}

	private void bind(PreparedStatement statement, Session session, Kind kind, List<Request> requests, long deadline)
			throws SQLException {
		statement.setLong(1, Math.max(1, (deadline - System.nanoTime()) / 1_000_000));
		statement.setLong(2, PostgresDialect.lockTimeout(session, requests.size()));
		if (requests.size() == 1) {
			bindOne(statement, requests.get(0));
		}
		else {
			bindMany(statement, session.connection(), requests);
		}
		if (kind == Kind.ACQUIRE) {
			// The earliest limit holds for all. Whom it refuses too early is looked at
			// once more.
			long limit = Long.MAX_VALUE;
			for (Request request : requests) {
				limit = Math.min(limit, this.clock.at(request.deadline()));
			}
			statement.setObject(7, this.instance, Types.CHAR);
			statement.setLong(8, limit);
			statement.setLong(9, limit);
		}
	}

	private static void bindOne(PreparedStatement statement, Request request) throws SQLException {
		statement.setObject(3, request.key(), Types.CHAR);
		statement.setObject(4, request.attempt(), Types.CHAR);
		statement.setLong(5, request.tokens());
		statement.setLong(6, request.ttlMicros());
	}

	private static void bindMany(PreparedStatement statement, Connection connection, List<Request> requests)
			throws SQLException {
		statement.setArray(3, connection.createArrayOf("varchar", requests.stream().map(Request::key).toArray()));
		statement.setArray(4, connection.createArrayOf("varchar", requests.stream().map(Request::attempt).toArray()));
		statement.setArray(5, connection.createArrayOf("int8",
				requests.stream().map((request) -> (long) request.tokens()).toArray()));
		statement.setArray(6, connection.createArrayOf("int8", requests.stream().map(Request::ttlMicros).toArray()));
	}

}
