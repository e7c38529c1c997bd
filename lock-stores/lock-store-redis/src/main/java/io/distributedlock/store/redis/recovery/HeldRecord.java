package io.distributedlock.store.redis.recovery;

import java.time.Duration;

import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.redis.primary.Primaries;
import org.jspecify.annotations.Nullable;

/**
 * What this instance needs to check and restore the record of one of its held locks.
 * <p>
 * The engine sends one command at a time that changes the ttl or the tokens of a lock.
 * The other fields only affect when the record is checked, or are validated by the
 * server.
 */
public final class HeldRecord {

	/** The kind of an exclusive lock. */
	public static final char EXCLUSIVE = 'w';

	/** The kind of a read lock. */
	public static final char READER = '*';

	/** The kind of a permit. */
	public static final char PERMIT = '+';

	/** The kind of an exclusive lock that was released and keeps its key. */
	public static final char KEPT = 'c';

	/** The kind of a permit that was released and remains taken. */
	public static final char KEPT_PERMIT = 'p';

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

	/** Until then, no other primary can have granted the lock. */
	volatile long confirmedUntil;

	/** The holder stops relying on the record before this time. */
	private volatile long deadline;

	public HeldRecord(String id, char kind, AttemptId attempt, long firstToken, long sentAt) {
		this.id = id;
		this.kind = kind;
		this.attempt = attempt;
		this.firstToken = firstToken;
		this.lastToken = firstToken;
		this.restorableUntil = sentAt;
		this.confirmedUntil = sentAt;
		this.deadline = sentAt;
	}

	/**
	 * Returns the record that a release has left in place of this one.
	 */
	public HeldRecord kept(long now, Duration keepFor) {
		HeldRecord kept = new HeldRecord(this.id, isShare() ? KEPT_PERMIT : KEPT, this.attempt, this.firstToken, now);
		kept.lastToken = this.lastToken;
		kept.primary = this.primary;
		kept.prolong(now, keepFor);
		return kept;
	}

	public String id() {
		return this.id;
	}

	public char kind() {
		return this.kind;
	}

	public AttemptId attempt() {
		return this.attempt;
	}

	public long firstToken() {
		return this.firstToken;
	}

	public void firstToken(long token) {
		this.firstToken = token;
	}

	public long lastToken() {
		return this.lastToken;
	}

	public void lastToken(long token) {
		this.lastToken = token;
	}

	public @Nullable String primary() {
		return this.primary;
	}

	public void primary(@Nullable String id) {
		this.primary = id;
	}

	public void found(long sentAt) {
		this.foundAt = sentAt;
	}

	/**
	 * Records a confirmation. A race between two can only keep the earlier time.
	 */
	public void confirmed(long until) {
		if (until - this.confirmedUntil > 0) {
			this.confirmedUntil = until;
		}
	}

	public void beginDowngrade() {
		this.downgrading = true;
	}

	/**
	 * Records that a restoration can write the record until a deadline.
	 */
	public void beginRestoration(long until) {
		if (until - this.restorableUntil > 0) {
			this.restorableUntil = until;
		}
	}

	/**
	 * Returns whether a script can decide that another primary has lost the record.
	 */
	public boolean isRestorable(Primaries primaries) {
		return this.primary != null && primaries.areIdentifiable();
	}

	public boolean isDetached() {
		return this.kind == EXCLUSIVE && this.withoutHolder;
	}

	public boolean isShare() {
		return this.kind != EXCLUSIVE && this.kind != KEPT;
	}

	public void prolong(long sentAt, Duration ttl) {
		this.foundAt = sentAt;
		long next = sentAt + ttl.toNanos();
		if (next - this.deadline > 0) {
			this.deadline = next;
		}
	}

	/**
	 * Returns the nanoseconds until the deadline, which are negative after it.
	 */
	public long remaining(long now) {
		return this.deadline - now;
	}

}
