package io.distributedlock.store.jdbc.operation;

import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.BacklogException;
import io.distributedlock.spi.internal.BusyPoolException;
import io.distributedlock.spi.internal.SharedPool;

/**
 * Distinguishes an overload of this instance from an outage (rule D43). A command is
 * <em>delayed</em> if it has spent a tenth of its timeout outside the database, waiting
 * for its turn or for a connection. A timeout is an overload if the database has answered
 * a batch since the command was submitted, and either the command or a recent batch was
 * delayed. Without a delay, the cause is in the database, such as a locked row.
 * <p>
 * Only the kind of failure depends on these times, and never whether a command may have
 * been executed. A race between workers can therefore do no harm. All times are in
 * nanoseconds.
 */
final class Backlog {

	private static final int DELAY_DIVISOR = 10;

	/** An acquisition is not sent with less than this fraction of its timeout left. */
	private static final int LAST_CHANCE_DIVISOR = 4;

	private static final String ADVICE = "Retry later, or limit the number of concurrent lock calls. If only one lock"
			+ " is affected, check whether a long transaction has locked its row.";

	private volatile long answeredAt;

	/** One timeout after the latest reply to a delayed command. */
	private volatile long until;

	Backlog(long now) {
		this.answeredAt = now;
		this.until = now;
	}

	/** Starts to measure a command. */
	Timing start(long now, long deadline) {
		return new Timing(now, deadline - now);
	}

	/** Returns whether the database is answering delayed commands. */
	boolean exists(long now) {
		return this.until - now > 0;
	}

	static BacklogException failure(boolean mayHaveExecuted) {
		return failure(mayHaveExecuted, ADVICE);
	}

	private static BacklogException failure(boolean mayHaveExecuted, String advice) {
		return new BacklogException(
				"The database is responding, but cannot keep up with the commands of this instance. " + advice,
				mayHaveExecuted);
	}

	/**
	 * The times of one command. One worker at a time writes them, and the thread that
	 * enforces deadlines reads them.
	 */
	final class Timing {

		private final long submittedAt;

		private final long timeout;

		private long sentAt;

		private boolean inDatabase;

		private long timeInDatabase;

		private Timing(long submittedAt, long timeout) {
			this.submittedAt = submittedAt;
			this.timeout = timeout;
		}

		synchronized void sent(long now) {
			this.sentAt = now;
			this.inDatabase = true;
		}

		/** Records the end of a batch, and whether it has produced any reply. */
		synchronized void returned(long now, boolean answered) {
			this.timeInDatabase += now - this.sentAt;
			this.inDatabase = false;
			if (answered) {
				Backlog.this.answeredAt = now;
				if (isDelayed(now)) {
					Backlog.this.until = now + this.timeout;
				}
			}
		}

		/** Returns whether an overload has left too little time to send the command. */
		boolean isHopeless(long now) {
			return this.submittedAt + this.timeout - now < this.timeout / LAST_CHANCE_DIVISOR && isOverloaded(now);
		}

		/** Returns the failure to report for the given timeout of the command. */
		StoreException explain(StoreException timedOut, long now) {
			if (!isOverloaded(now)) {
				return timedOut;
			}
			return failure(timedOut.mayHaveExecuted(),
					(timedOut instanceof BusyPoolException) ? SharedPool.ADVICE : ADVICE);
		}

		private boolean isOverloaded(long now) {
			return Backlog.this.answeredAt - this.submittedAt > 0 && (isDelayed(now) || exists(now));
		}

		private synchronized boolean isDelayed(long now) {
			long waited = (this.inDatabase ? this.sentAt : now) - this.submittedAt - this.timeInDatabase;
			return waited >= this.timeout / DELAY_DIVISOR;
		}

	}

}
