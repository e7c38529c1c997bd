package io.distributedlock.store.redis.operation;

import java.time.Duration;

import io.distributedlock.spi.AttemptId;
import org.jspecify.annotations.Nullable;

/**
 * What this instance needs to check and restore the record of one of its held locks.
 * <p>
 * The engine sends one command at a time that changes the ttl or the tokens of a lock.
 * The other fields only affect when the record is checked, or are validated by the
 * server.
 */
final class HeldRecord {

	/** The kind of an exclusive lock. */
	static final char EXCLUSIVE = 'w';

	/** The kind of a read lock. */
	static final char READER = '*';

	/** The kind of a permit. */
	static final char PERMIT = '+';

	/** The kind of an exclusive lock that was released and keeps its key. */
	static final char KEPT = 'c';

	/** The kind of a permit that was released and remains taken. */
	static final char KEPT_PERMIT = 'p';

	final String id;

	final char kind;

	final AttemptId attempt;

	/** Changes only when Redlock writes back the tokens of its quorum. */
	volatile long firstToken;

	volatile long lastToken;

	/** The id of the primary that last had the record, or null if it is unknown. */
	volatile @Nullable String primary;

	/** When the latest command was sent that found the record. */
	volatile long foundAt;

	/** Until then, a restoration that was sent can still write the record. */
	volatile long restorableUntil;

	/** An operation is in progress that decides whether the record is lost. */
	volatile boolean confirming;

	/** The server may have replaced the record with a read lock of the same holder. */
	volatile boolean downgrading;

	/** The record is a detached lock or a kept key. */
	volatile boolean withoutHolder;

	/** The holder stops relying on the record before this time. */
	private volatile long deadline;

	HeldRecord(String id, char kind, AttemptId attempt, long firstToken, long sentAt) {
		this.id = id;
		this.kind = kind;
		this.attempt = attempt;
		this.firstToken = firstToken;
		this.lastToken = firstToken;
		this.restorableUntil = sentAt;
		this.deadline = sentAt;
	}

	/**
	 * Returns the record that a release has left in place of this one.
	 */
	HeldRecord kept(long now, Duration keepFor) {
		HeldRecord kept = new HeldRecord(this.id, isShare() ? KEPT_PERMIT : KEPT, this.attempt, this.firstToken, now);
		kept.lastToken = this.lastToken;
		kept.primary = this.primary;
		kept.prolong(now, keepFor);
		return kept;
	}

	boolean isShare() {
		return this.kind != EXCLUSIVE && this.kind != KEPT;
	}

	void prolong(long sentAt, Duration ttl) {
		this.foundAt = sentAt;
		long next = sentAt + ttl.toNanos();
		if (next - this.deadline > 0) {
			this.deadline = next;
		}
	}

	/**
	 * Returns the nanoseconds until the deadline, which are negative after it.
	 */
	long remaining(long now) {
		return this.deadline - now;
	}

}
