package io.distributedlock.store.jdbc.sql;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;

import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.store.jdbc.database.Session;
import org.jspecify.annotations.Nullable;

/**
 * The fast path of a database (rule D4), which changes uncontended locks with one
 * auto-committed statement. Requests that it does not decide continue with a snapshot or
 * in a full transaction.
 */
public sealed interface LockStatements permits PostgresLockStatements, MySqlLockStatements {

	/**
	 * Executes requests of one kind. If the session is still committing afterwards,
	 * requests that are not in the result may also have taken effect.
	 * @param session a connection with auto-commit
	 * @param kind the kind of all requests
	 * @param requests requests for different locks, sorted by key
	 * @param deadline the latest deadline of the requests
	 * @return the requests that succeeded or were rejected
	 * @throws SQLException if the statement fails
	 */
	List<Done> run(Session session, Kind kind, List<Request> requests, long deadline) throws SQLException;

	/**
	 * Executes a query that locks no rows.
	 * @return the result of the reader, or {@code null} if the query was rejected
	 */
	<T> @Nullable T query(Session session, Sql sql, long deadline, ResultReader<T> reader) throws SQLException;

	/**
	 * Executes an update of a queue entry, which the full transaction may repeat.
	 * @return whether it is known to have changed a row
	 */
	boolean update(Session session, Sql sql, long deadline) throws SQLException;

	/**
	 * Returns whether each kind has a lane that uses only the fast path. Otherwise, a
	 * batch succeeds as a whole, or continues in its lane with a full transaction.
	 * @return whether the lanes are separate
	 */
	boolean usesSeparateLanes();

	default boolean supports(Kind kind) {
		return true;
	}

	default boolean isDurable(Kind kind) {
		return true;
	}

	/**
	 * What a statement does.
	 */
	enum Kind {

		/** Acquires locks that are free, or reserved for the attempt. */
		ACQUIRE,

		/** Releases locks without waiters. */
		RELEASE,

		/** Releases locks, and keeps their keys for the ttl of the request. */
		KEEP,

		/** Renews held locks. */
		RENEW,

		/** Adds tokens to held locks without waiters. */
		EXTEND

	}

	/**
	 * A request for one lock.
	 *
	 * @param key the lock
	 * @param attempt the attempt that holds or requests it
	 * @param tokens the number of new tokens
	 * @param ttlMicros the ttl
	 * @param deadline the {@link System#nanoTime()} after which an acquisition must not
	 * take effect
	 * @param rejectable whether a rejection without a queue entry is a complete reply
	 */
	record Request(String key, String attempt, int tokens, long ttlMicros, long deadline, boolean rejectable) {
	}

	/**
	 * A request that was decided.
	 *
	 * @param key the lock
	 * @param firstToken the first new token, if any was requested
	 * @param rejection the reply if another attempt has the lock, otherwise {@code null}
	 */
	record Done(String key, long firstToken, @Nullable Refused rejection) {

		public Done(String key, long firstToken) {
			this(key, firstToken, null);
		}

	}

	/**
	 * Reads the result of a query.
	 *
	 * @param <T> the type of the result
	 */
	interface ResultReader<T> {

		@Nullable T read(ResultSet result) throws SQLException;

	}

}
