package io.distributedlock.store.jdbc.operation;

import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.BacklogException;
import io.distributedlock.spi.internal.BusyPoolException;
import io.distributedlock.spi.internal.SharedPool;

/**
 * Distinguishes an overload of this instance from an outage (rule D43). A command was
 * delayed by the backlog if both of these conditions hold:
 * <ul>
 * <li>It has spent less than half of its timeout in the database. A command that waits
 * there, for example for a locked row, has a cause that its message must name.</li>
 * <li>The database has completed a batch in the second half of that timeout. An earlier
 * reply could precede an outage.</li>
 * </ul>
 * Only the kind of failure depends on these times, and never whether a command may have
 * been executed. All times are in nanoseconds.
 */
final class Backlog {

	/** An acquisition is not sent with less than this fraction of its timeout left. */
	private static final int LAST_CHANCE_DIVISOR = 4;

	private volatile long answeredAt;

	Backlog(long now) {
		this.answeredAt = now;
	}

	/** Records that the database has completed a batch. */
	void answered(long now) {
		this.answeredAt = now;
	}

	/** Starts to measure a command. */
	Timing start(long now, long deadline) {
		return new Timing(deadline, deadline - now);
	}

	static BacklogException failure(boolean mayHaveExecuted, String advice) {
		return new BacklogException(
				"The database is responding, but the command waited too long for other commands of this instance. "
						+ advice,
				mayHaveExecuted);
	}

	static BacklogException failure(boolean mayHaveExecuted) {
		return failure(mayHaveExecuted, "Retry later, or limit the number of concurrent lock calls.");
	}

	/**
	 * The times of one command. One worker at a time writes them, and the thread that
	 * enforces deadlines reads them.
	 */
	final class Timing {

		private final long deadline;

		private final long timeout;

		private long sentAt;

		private boolean inDatabase;

		private long timeInDatabase;

		private Timing(long deadline, long timeout) {
			this.deadline = deadline;
			this.timeout = timeout;
		}

		synchronized void sent(long now) {
			this.sentAt = now;
			this.inDatabase = true;
		}

		synchronized void returned(long now) {
			this.timeInDatabase = timeInDatabase(now);
			this.inDatabase = false;
		}

		/** Returns whether the backlog has left too little time to send the command. */
		boolean isHopeless(long now) {
			return this.deadline - now < this.timeout / LAST_CHANCE_DIVISOR && wasDelayed(now);
		}

		/** Returns the failure to report for the given timeout of the command. */
		StoreException explain(StoreException timedOut, long now) {
			if (!wasDelayed(now)) {
				return timedOut;
			}
			return (timedOut instanceof BusyPoolException) ? failure(false, SharedPool.ADVICE)
					: failure(timedOut.mayHaveExecuted());
		}

		private boolean wasDelayed(long now) {
			long half = this.timeout / 2;
			return timeInDatabase(now) < half && this.deadline - Backlog.this.answeredAt < half;
		}

		private synchronized long timeInDatabase(long now) {
			return this.timeInDatabase + (this.inDatabase ? now - this.sentAt : 0);
		}

	}

}
