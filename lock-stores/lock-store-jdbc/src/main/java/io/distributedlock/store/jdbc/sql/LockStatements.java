package io.distributedlock.store.jdbc.sql;

import java.sql.SQLException;
import java.util.List;

import io.distributedlock.store.jdbc.database.Session;

/**
 * The fast path of a database (rule D4), which changes uncontended locks with one
 * auto-committed statement. It only reports success. All other requests continue in a
 * full transaction.
 */
public sealed interface LockStatements permits PostgresLockStatements, MySqlLockStatements {

	/**
	 * Executes requests of one kind. If the session is still committing afterwards,
	 * requests that are not in the result may also have taken effect.
	 * @param session a connection with auto-commit
	 * @param kind the kind of all requests
	 * @param requests requests for different locks, sorted by key
	 * @param deadline the latest deadline of the requests
	 * @return the requests that succeeded
	 * @throws SQLException if the statement fails
	 */
	List<Done> run(Session session, Kind kind, List<Request> requests, long deadline) throws SQLException;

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

		/** Acquires free locks. */
		ACQUIRE,

		/** Releases locks without waiters. */
		RELEASE,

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
	 */
	record Request(String key, String attempt, int tokens, long ttlMicros, long deadline) {
	}

	/**
	 * A request that succeeded.
	 *
	 * @param key the lock
	 * @param firstToken the first new token, if any was requested
	 */
	record Done(String key, long firstToken) {
	}

}
