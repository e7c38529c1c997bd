package io.distributedlock.store.jdbc.sql;

import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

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

	private final TableNames names;

	private final ServerClock clock;

	private final MySqlLockSql sql;

	private final boolean mariaDb;

	private final boolean routed;

	private volatile long pausedUntil = System.nanoTime();

	public MySqlLockStatements(TableNames names, ServerClock clock, String instance, boolean mariaDb, boolean routed) {
		this.routed = routed;
		this.names = names;
		this.clock = clock;
		this.sql = new MySqlLockSql(names, instance);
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
		if ((requests.size() > 1 || session.isReserve()) && !areAvailable(session, requests, deadline)) {
			return List.of();
		}
		long limit = requests.stream().mapToLong((request) -> this.clock.at(request.deadline())).min().orElse(0);
		long sent = System.nanoTime();
		long earliest = this.clock.at(sent);
		long origin = earliest - INSERT_ID_BASE;
		Result result = execute(session, this.sql.acquire(requests, origin, limit), deadline);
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
		String sql = this.sql.unavailable(this.names.placeholders(keys), this.routed);
		try (PreparedStatement statement = session.connection().prepareStatement(sql)) {
			statement.setQueryTimeout(Sessions.seconds(deadline));
			LockTables.bind(statement, keys);
			try (ResultSet unavailable = statement.executeQuery()) {
				return !unavailable.next();
			}
		}
	}

	private List<Done> update(Session session, Kind kind, List<Request> requests, long deadline) throws SQLException {
		// The statement for one lock counts its row twice.
		int count = Math.min(requests.size(), execute(session, this.sql.update(kind, requests), deadline).count());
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
			int count = execute(session, sql, deadline).count();
			session.done();
			return count;
		}
		catch (SQLException ex) {
			recover(session, kind, ex);
			return -1;
		}
	}

	private Result execute(Session session, Sql sql, long deadline) throws SQLException {
		int seconds = Sessions.seconds(deadline);
		// On MariaDB, a query timeout would also end the commit's wait for a replica.
		String limits = this.mariaDb
				? "SET STATEMENT max_statement_time = 0, sql_safe_updates = 0, innodb_lock_wait_timeout = " + seconds
						+ ", lock_wait_timeout = " + seconds + " FOR "
				: "";
		try (PreparedStatement statement = session.connection()
			.prepareStatement(limits + sql.text(), Statement.RETURN_GENERATED_KEYS)) {
			statement.setQueryTimeout(this.mariaDb ? 0 : seconds);
			for (int i = 0; i < sql.values().size(); i++) {
				statement.setObject(i + 1, sql.values().get(i));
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

	private static List<Done> done(List<Request> requests, long firstToken) {
		return requests.stream().map((request) -> new Done(request.key(), firstToken)).toList();
	}

	private record Result(int count, long insertId) {
	}

}
