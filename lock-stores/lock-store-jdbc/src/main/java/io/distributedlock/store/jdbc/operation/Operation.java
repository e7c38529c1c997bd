package io.distributedlock.store.jdbc.operation;

import java.util.Objects;

import org.jspecify.annotations.Nullable;

import io.distributedlock.LockKey;
import io.distributedlock.spi.internal.PendingCommand;
import io.distributedlock.store.jdbc.row.LockRow;
import io.distributedlock.store.jdbc.sql.LockStatements.Kind;

/**
 * One command for one lock. It is its own result, and ends by its deadline.
 *
 * @param <R> type of the result
 */
public abstract class Operation<R> extends PendingCommand<R> {

	private final LockKey key;

	private final Lane lane;

	/** Whether it shares a transaction with nobody. */
	private volatile boolean alone;

	/** Whether a batch has omitted this operation because its row was locked. */
	volatile boolean skipped;

	/** Set before the operation is passed to other threads. */
	private Backlog.@Nullable Timing timing;

	Operation(LockKey key, long deadline, Lane lane) {
		super(deadline);
		this.key = key;
		this.lane = lane;
	}

	final LockKey key() {
		return this.key;
	}

	final String id() {
		return this.key.id();
	}

	/** Where it waits for its first try. */
	public final Lane lane() {
		return this.lane;
	}

	/**
	 * The transaction that it shared failed because of one of them. They are tried again
	 * one by one.
	 */
	final void markAlone() {
		this.alone = true;
	}

	final boolean isAlone() {
		return this.alone;
	}

	final void submitted(Backlog backlog, long now) {
		this.timing = backlog.start(now, deadline());
	}

	final Backlog.Timing timing() {
		return Objects.requireNonNull(this.timing, "timing");
	}

	@Override
	protected final void timeOut(NoReply reason) {
		giveUp((sent) -> timing().explain(reason.failure(sent), System.nanoTime()));
	}

	/** Whether it only requests a lock, so that an overload may reject it early. */
	boolean isAcquisition() {
		return isForbiddenLate();
	}

	/**
	 * Does what is asked for, on a locked row. The answer counts once the transaction has
	 * been committed.
	 */
	abstract R run(LockRow row);

	/**
	 * Takes the answer.
	 */
	void answered(R answer) {
		complete(answer);
	}

	/** Whether it must not take effect after its deadline. */
	boolean isForbiddenLate() {
		return false;
	}

	/** Whether a row has to be written only because this was asked. */
	boolean isReadOnly() {
		return false;
	}

	/** Returns the likely outcome if the fast path does not decide the operation. */
	Expectation expectation() {
		return Expectation.TRANSACTION;
	}

	/**
	 * A likely outcome, which determines whether a snapshot is read first.
	 */
	enum Expectation {

		/** The rejection of a caller that does not wait. */
		REJECTION,

		/** The reply that a holder has to yield to waiting instances. */
		YIELD,

		/** A rejection that extends the caller's queue entry. */
		REFRESH,

		/** A new queue entry, or a release that removes one entry or share. */
		QUEUE_CHANGE,

		/** The removal of the caller's queue entry. */
		LEAVE,

		/** An outcome that needs a full transaction. */
		TRANSACTION

	}

	/**
	 * Operations that meet in a lane share a transaction.
	 */
	public enum Lane {

		/** Renewals of grants that nobody has touched. */
		RENEW(500, Kind.RENEW),

		/** Renewals and releases of shares. */
		SHARES(500, null),

		/** Releases of grants that nobody waits for. */
		RELEASE(64, Kind.RELEASE),

		/** Releases that keep the key. */
		KEEP(64, Kind.KEEP),

		/** Acquires of locks that are free. */
		ACQUIRE(64, Kind.ACQUIRE),

		/** More tokens for grants that nobody waits for. */
		EXTEND(64, Kind.EXTEND),

		/** All that needs a look at the row or the queue. */
		LOOK(64, null),

		/** Early snapshots for handovers, which share no transaction. */
		PREPARE(1, null);

		private final int most;

		private final @Nullable Kind kind;

		Lane(int most, @Nullable Kind kind) {
			this.most = most;
			this.kind = kind;
		}

		/** Which statement may be enough, null if there is none. */
		@Nullable Kind kind() {
			return this.kind;
		}

		/** Whether one statement may be enough. */
		boolean isQuick() {
			return this.kind != null;
		}

		/** Most operations in one transaction. */
		int most() {
			return this.most;
		}

	}

}
