package io.distributedlock.store.jdbc.operation;

import java.time.Duration;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.jdbc.sql.LockStatements.Done;
import io.distributedlock.store.jdbc.sql.LockStatements.Request;

/**
 * An operation that one statement can do for many locks, if nobody waits for them.
 *
 * @param <R> type of the result
 */
abstract class QuickOperation<R> extends Operation<R> {

	private final AttemptId attempt;

	private final Duration ttl;

	private final int tokens;

	QuickOperation(LockKey key, AttemptId attempt, Duration ttl, int tokens, long deadline, Lane lane) {
		super(key, deadline, lane);
		this.attempt = attempt;
		this.ttl = ttl;
		this.tokens = tokens;
	}

	final AttemptId attempt() {
		return this.attempt;
	}

	final Duration ttl() {
		return this.ttl;
	}

	final int tokens() {
		return this.tokens;
	}

	/** Returns what the statement has to know. */
	final Request request() {
		// Rounded up: the client counts on all of it.
		long micros = (this.ttl.toNanos() + 999) / 1000;
		return new Request(id(), this.attempt.toString(), this.tokens, micros, deadline(),
				expectation() == Expectation.REJECTION);
	}

	/**
	 * Returns the answer if the statement did it.
	 * @param firstToken of those that it gave, if it gave any
	 */
	abstract R done(long firstToken);

	/**
	 * Takes what the statement has decided.
	 */
	void answeredQuickly(Done done) {
		// A caller that waits needs a queue entry, which the statement does not create.
		if (done.rejection() == null) {
			answered(done(done.firstToken()));
		}
	}

}
