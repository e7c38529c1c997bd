package io.distributedlock.store.jdbc.sql;

import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import io.distributedlock.spi.support.ServerClock;
import io.distributedlock.store.jdbc.database.JdbcErrors;
import io.distributedlock.store.jdbc.database.Session;
import io.distributedlock.store.jdbc.database.Sessions;
import io.distributedlock.store.jdbc.database.TableNames;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The fast path of MySQL and MariaDB (rule D31). A statement cannot return the rows that
 * it changed, so it reports success only for all of its requests together.
 */
public final class MySqlLockStatements implements LockStatements {

	private static final Logger logger = LoggerFactory.getLogger(MySqlLockStatements.class);

	private static final Duration PAUSE_AFTER_ERROR = Duration.ofMinutes(10);

	/** MariaDB's error for a row that has changed since the snapshot. */
	private static final int SNAPSHOT_CONFLICT = 1020;

	/**
	 * The insert id is this number plus the token's distance from a time that the client
	 * knows. It remains in the session, where applications may read it as an {@code int}.
	 */
	private static final long INSERT_ID_BASE = 2_000_000_000;

	/** The start of the statement. */
	private static final String START = "TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6))";

	/**
	 * Whether the current time is before the limit that follows. Only SYSDATE advances
	 * during a statement, and it uses the session's time zone. A change of the zone's
	 * offset, or the option sysdate-is-now, can only make the condition false.
	 */
	static final String BEFORE = "TIMESTAMPDIFF(MICROSECOND, NOW(6), SYSDATE(6)) BETWEEN 1 AND -1 - " + START + " + ";

	/** Rule D12. The variable is a number or a word, depending on the server. */
	static final String WRITABLE = "CONCAT(@@read_only) IN ('0', 'OFF')";

	private static final String FREE = "waited = 0 AND expires_at <= " + START + " AND last_token < " + START;

	private static final String RESERVED = "lock_state = 'R' AND attempt = i.a AND expires_at > " + START
			+ " AND last_token < " + START;

	/**
	 * Assignments run from left to right. The first one decides, and marks an acquired
	 * row with a first token above the last one, which no stored row has. Any other row
	 * remains unchanged, and replaces the insert id with a small number.
	 */
	private static final String UPDATE_IF_FREE = " ON DUPLICATE KEY UPDATE first_token = IF((" + FREE + " OR "
			+ RESERVED + ") AND " + BEFORE + "x.deadline, " + START + ", first_token),"
			+ " waited = IF(first_token > last_token, waited, LAST_INSERT_ID(waited + 1) - 1),"
			+ " lock_state = IF(first_token > last_token, 'H', lock_state),"
			+ " attempt = IF(first_token > last_token, i.a, attempt),"
			+ " instance = IF(first_token > last_token, x.holder, instance),"
			+ " expires_at = IF(first_token > last_token, first_token + i.ttl, expires_at),"
			+ " last_token = IF(first_token > last_token, first_token + i.c - 1, last_token)";

	private final TableNames names;

	private final ServerClock clock;

	private final String instance;

	private final boolean mariaDb;

	private final boolean routed;

	private volatile long pausedUntil = System.nanoTime();

	public MySqlLockStatements(TableNames names, ServerClock clock, String instance, boolean mariaDb, boolean routed) {
		this.routed = routed;
		this.names = names;
		this.clock = clock;
		this.instance = instance;
		this.mariaDb = mariaDb;
	}

	@Override
	public boolean usesSeparateLanes() {
		return false;
	}

	@Override
	public boolean supports(Kind kind) {
		long now = System.nanoTime();
		// The first full transaction reads the clock.
		return kind != Kind.EXTEND && now - this.pausedUntil >= 0 && this.clock.at(now) > 0;
	}

	@Override
	public List<Done> run(Session session, Kind kind, List<Request> requests, long deadline) throws SQLException {
		try {
			return (kind == Kind.ACQUIRE) ? acquire(session, requests, deadline)
					: update(session, kind, requests, deadline);
		}
		catch (SQLException ex) {
			recover(session, kind, ex);
		}
		catch (RuntimeException ex) {
			if (session.phase() != Session.Phase.WORKING) {
				throw ex;
			}
			// ShardingSphere reports in this way that it cannot parse a statement.
			recover(session, kind, new SQLException(ex.getMessage(), "42000", ex));
		}
		return List.of();
	}

	private List<Done> acquire(Session session, List<Request> requests, long deadline) throws SQLException {
		if (requests.size() > 1 && !areAvailable(session, requests, deadline)) {
			return List.of();
		}
		long limit = requests.stream().mapToLong((request) -> this.clock.at(request.deadline())).min().orElse(0);
		long sent = System.nanoTime();
		long earliest = this.clock.at(sent);
		long origin = earliest - INSERT_ID_BASE;
		List<Object> values = new ArrayList<>(List.of(origin, origin, this.instance, limit, origin, limit));
		int rows = TableNames.padded(requests.size());
		for (int i = 0; i < rows; i++) {
			Request request = requests.get(i % requests.size());
			Collections.addAll(values, request.key(), request.attempt(), (i < requests.size()) ? request.tokens() : 0,
					request.ttlMicros());
		}
		// The table x is computed once, before any row is written. It sets the insert id.
		String sql = "INSERT INTO " + this.names.locks()
				+ " (lock_key, lock_state, attempt, instance, first_token, last_token, expires_at, waited)"
				+ " SELECT i.k, 'H', i.a, x.holder, x.t, x.t + i.c - 1, x.t + i.ttl, 0 FROM (SELECT LAST_INSERT_ID("
				+ START + " - CAST(? AS SIGNED)) + CAST(? AS SIGNED) AS t, CONVERT(? USING ascii) AS holder,"
				+ " CAST(? AS SIGNED) AS deadline FROM DUAL WHERE " + START + " > ? AND " + WRITABLE
				+ " AND @@sql_mode NOT LIKE '%SIMULTANEOUS_ASSIGNMENT%' AND " + BEFORE + "? LIMIT 1) x, ("
				+ repeat("SELECT ? AS k, CONVERT(? USING ascii) AS a, CAST(? AS SIGNED) AS c, CAST(? AS SIGNED) AS ttl",
						" UNION ALL ", rows)
				+ ") i WHERE i.c > 0" + UPDATE_IF_FREE;
		Result result = execute(session, sql, values, deadline);
		long token = origin + result.insertId();
		if (result.count() == 0) {
			session.done();
		}
		if (result.count() < requests.size() || token < earliest || token > limit) {
			// The full transaction finds any row that this statement has acquired.
			return List.of();
		}
		session.done();
		this.clock.observe(token, sent, System.nanoTime());
		return done(requests, token);
	}

	/**
	 * An insert cannot skip a locked row, which would delay the other locks (rule D9).
	 */
	private boolean areAvailable(Session session, List<Request> requests, long deadline) throws SQLException {
		List<String> keys = requests.stream().map(Request::key).toList();
		// ShardingSphere ignores FOR UPDATE in a subquery, but sends this function to the
		// primary.
		String sql = "SELECT l.lock_key" + (this.routed ? ", LAST_INSERT_ID()" : "") + " FROM " + table("l")
				+ " WHERE l.lock_key IN " + this.names.placeholders(keys) + " AND (SELECT COUNT(*) FROM " + table("f")
				+ " WHERE f.lock_key = l.lock_key AND " + FREE + " FOR UPDATE SKIP LOCKED) = 0";
		try (PreparedStatement statement = session.connection().prepareStatement(sql)) {
			statement.setQueryTimeout(Sessions.seconds(deadline));
			LockTables.bind(statement, keys);
			try (ResultSet unavailable = statement.executeQuery()) {
				return !unavailable.next();
			}
		}
	}

	/**
	 * Changes all rows or none, because a repeated release would report a lost lock.
	 * Never waits for a row.
	 */
	private List<Done> update(Session session, Kind kind, List<Request> requests, long deadline) throws SQLException {
		int rows = TableNames.padded(requests.size());
		List<Request> padded = IntStream.range(0, rows).mapToObj((i) -> requests.get(i % requests.size())).toList();
		List<Object> values = new ArrayList<>();
		padded.forEach((request) -> Collections.addAll(values, request.key(), request.attempt()));
		String noOwner = "l.attempt = NULL, l.instance = NULL, l.first_token = 0, l.expires_at = ";
		String changes = "l.lock_state = 'F', " + noOwner + START;
		if (kind != Kind.RELEASE) {
			String expiry = START + " + CASE l.lock_key " + repeat("WHEN ? THEN CAST(? AS SIGNED)", " ", rows) + " END";
			changes = (kind == Kind.KEEP) ? "l.lock_state = 'C', " + noOwner + expiry
					: "l.expires_at = GREATEST(l.expires_at, " + expiry + ")";
			padded.forEach((request) -> Collections.addAll(values, request.key(), request.ttlMicros()));
		}
		values.add(requests.size());
		// With a window function on a single key, MariaDB ignores the SYSDATE condition.
		// The limit prevents the server from merging the query into the update.
		String sql = "UPDATE (SELECT lock_key AS k, attempt AS a, " + ((rows > 1) ? "COUNT(*) OVER ()" : "1")
				+ " AS n FROM " + table("h") + " WHERE (" + repeat("lock_key = ? AND attempt = ?", " OR ", rows)
				+ ") AND lock_state = 'H' AND " + ((kind == Kind.RELEASE) ? "waited = 0 AND " : "") + WRITABLE + " AND "
				+ BEFORE + "expires_at AND expires_at > " + START + " LIMIT " + rows
				+ " FOR UPDATE SKIP LOCKED) g STRAIGHT_JOIN " + table("l")
				+ " ON l.lock_key = g.k AND l.attempt = g.a SET " + changes + " WHERE g.n = ?";
		int count = execute(session, sql, values, deadline).count();
		// With useAffectedRows, a renewal does not count a row that expires later anyway.
		if (count == 0 || count == requests.size()) {
			session.done();
		}
		return (count == requests.size()) ? done(requests, 0) : List.of();
	}

	@Override
	public <T> @Nullable T query(Session session, Sql sql, long deadline, ResultReader<T> reader) throws SQLException {
		try (PreparedStatement statement = sql.prepare(session.connection())) {
			statement.setQueryTimeout(Sessions.seconds(deadline));
			try (ResultSet result = statement.executeQuery()) {
				return reader.read(result);
			}
		}
		catch (SQLException ex) {
			recover(session, Kind.ACQUIRE, ex);
			return null;
		}
	}

	@Override
	public boolean update(Session session, Sql sql, long deadline) throws SQLException {
		return write(session, Kind.ACQUIRE, sql, deadline) > 0;
	}

	/**
	 * Returns the conditional writes on this database.
	 */
	public MySqlConditionalWrites conditionalWrites() {
		return new MySqlConditionalWrites(this.names, this.clock, this);
	}

	/**
	 * Executes an update.
	 * @param kind determines whether an unknown outcome fails the command
	 * @return the update count, or -1 if the full transaction has to follow an error
	 */
	int write(Session session, Kind kind, Sql sql, long deadline) throws SQLException {
		try {
			int count = execute(session, sql.text(), sql.values(), deadline).count();
			session.done();
			return count;
		}
		catch (SQLException ex) {
			recover(session, kind, ex);
			return -1;
		}
	}

	private Result execute(Session session, String sql, List<? extends @Nullable Object> values, long deadline)
			throws SQLException {
		int seconds = Sessions.seconds(deadline);
		// On MariaDB, a query timeout would also end the commit's wait for a replica.
		String limits = this.mariaDb
				? "SET STATEMENT max_statement_time = 0, sql_safe_updates = 0, innodb_lock_wait_timeout = " + seconds
						+ ", lock_wait_timeout = " + seconds + " FOR "
				: "";
		try (PreparedStatement statement = session.connection()
			.prepareStatement(limits + sql, Statement.RETURN_GENERATED_KEYS)) {
			statement.setQueryTimeout(this.mariaDb ? 0 : seconds);
			for (int i = 0; i < values.size(); i++) {
				statement.setObject(i + 1, values.get(i));
			}
			long sent = System.nanoTime();
			session.committing();
			int count = statement.executeUpdate();
			if (System.nanoTime() - sent >= TimeUnit.SECONDS.toNanos(seconds)) {
				// The driver's cancellation could hit the next user of the connection.
				throw new SQLTimeoutException("The statement completed after its timeout");
			}
			try (ResultSet keys = statement.getGeneratedKeys()) {
				return new Result(count, keys.next() ? keys.getLong(1) : 0);
			}
		}
	}

	/**
	 * Returns normally if the requests can continue in a full transaction.
	 */
	private void recover(Session session, Kind kind, SQLException ex) throws SQLException {
		JdbcErrors error = (ex.getErrorCode() != SNAPSHOT_CONFLICT) ? JdbcErrors.of(ex, session.phase())
				: JdbcErrors.CONFLICT;
		if (error == JdbcErrors.REJECTED || error == JdbcErrors.OTHER) {
			this.pausedUntil = System.nanoTime() + PAUSE_AFTER_ERROR.toNanos();
			logger.warn(
					"A single-statement command for the lock table {} failed. Locks use slower transactions for the next {} minutes."
							+ " If a SQL firewall or a proxy rejects the statement, allow it there. Cause: {}",
					this.names.locks(), PAUSE_AFTER_ERROR.toMinutes(), ex.getMessage());
		}
		else if (error != JdbcErrors.CONFLICT && error != JdbcErrors.BUSY) {
			throw ex;
		}
		if (error == JdbcErrors.CONFLICT || error == JdbcErrors.REJECTED || "42000".equals(ex.getSQLState())) {
			session.done();
			return;
		}
		// A driver also reports a timeout for a statement that has been committed.
		session.broken();
		if (kind == Kind.RELEASE || kind == Kind.KEEP) {
			throw new SQLException("The outcome of the release is unknown: " + ex.getMessage(), "08007", ex);
		}
	}

	private String table(String alias) {
		return this.names.locks() + " " + alias + " FORCE INDEX (PRIMARY)";
	}

	private static String repeat(String text, String separator, int count) {
		return String.join(separator, Collections.nCopies(count, text));
	}

	private static List<Done> done(List<Request> requests, long firstToken) {
		return requests.stream().map((request) -> new Done(request.key(), firstToken)).toList();
	}

	private record Result(int count, long insertId) {
	}

}
