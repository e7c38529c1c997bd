package io.distributedlock.store.etcd.records;

import java.time.Duration;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.KeyValue;
import org.jspecify.annotations.Nullable;

import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StoreFailures;

/**
 * What etcd keeps for a lock that is not free.
 * <p>
 * The fencing tokens of a grant are the revision of the write that gave them, times
 * {@value #TOKENS_OF_A_REVISION}, and the numbers that follow. The writer does not know
 * that revision yet and writes 0, which means "of this very write". Whoever writes the
 * record again for another reason puts the numbers in.
 *
 * @param state what the lock is
 * @param attempt whose it is, or who released it if it is cooling; null if that is not
 * known
 * @param instance the JVM of the attempt, empty while it is cooling
 * @param time how long it lives without renewal, at the least
 * @param contended whether somebody has joined the queue since its holder wrote it
 * @param firstRevision revision that gave the first block of tokens
 * @param firstTokens size of the first block
 * @param lastRevision revision that gave the latest block of tokens
 * @param lastTokens size of the latest block
 * @param margin milliseconds by which the lease of a kept lock outlives its window, or
 * {@link #NO_MARGIN}
 */
public record LockRecord(State state, @Nullable AttemptId attempt, String instance, Duration time, boolean contended,
		long firstRevision, int firstTokens, long lastRevision, int lastTokens, long margin) {

	/** The margin of a record that is not on a window lease. */
	public static final long NO_MARGIN = -1;

	/** How many tokens one write can give. */
	public static final int TOKENS_OF_A_REVISION = 1024;

	private static final String FORMAT = "1";

	private static final String NOBODY = "-";

	public LockRecord(State state, @Nullable AttemptId attempt, String instance, Duration time, boolean contended,
			long firstRevision, int firstTokens, long lastRevision, int lastTokens) {
		this(state, attempt, instance, time, contended, firstRevision, firstTokens, lastRevision, lastTokens,
				NO_MARGIN);
	}

	public static LockRecord held(AttemptId attempt, String instance, Duration ttl, int tokens) {
		return new LockRecord(State.HELD, attempt, instance, ttl, false, 0, tokens, 0, tokens);
	}

	public static LockRecord reserved(QueueEntry entry, Duration reservation) {
		return new LockRecord(State.RESERVED, entry.attempt(), entry.instance(), reservation, false, 0, 0, 0, 0);
	}

	public static LockRecord cooling(AttemptId attempt, Duration time, long margin) {
		return new LockRecord(State.COOLING, attempt, "", time, false, 0, 0, 0, 0, margin);
	}

	/**
	 * Says that there are shares.
	 * @param instance the JVM that writes it
	 * @param time for which the longest of them lives without renewal
	 */
	public static LockRecord shared(String instance, Duration time) {
		return new LockRecord(State.SHARED, null, instance, time, true, 0, 0, 0, 0);
	}

	/**
	 * Marks the record, so that its holder sees that somebody waits.
	 */
	public LockRecord withQueue() {
		return new LockRecord(this.state, this.attempt, this.instance, this.time, true, this.firstRevision,
				this.firstTokens, this.lastRevision, this.lastTokens);
	}

	/**
	 * Renews the record with another ttl. The queue is read in the same transaction.
	 */
	public LockRecord renewed(Duration ttl) {
		return new LockRecord(this.state, this.attempt, this.instance, longer(this.time, ttl), false,
				this.firstRevision, this.firstTokens, this.lastRevision, this.lastTokens);
	}

	/**
	 * Gives the record a further block of tokens, of the revision of the write to come.
	 */
	public LockRecord extended(Duration ttl, int tokens) {
		return new LockRecord(this.state, this.attempt, this.instance, longer(this.time, ttl), false,
				this.firstRevision, this.firstTokens, 0, tokens);
	}

	/**
	 * Returns the time with which a held lock is written again. It never decreases,
	 * because a delayed write could otherwise move the lock to an etcd lease that expires
	 * too early.
	 */
	public static Duration longer(Duration stored, Duration requested) {
		return (stored.compareTo(requested) > 0) ? stored : requested;
	}

	/**
	 * Puts in the revision of the write that brought the record to etcd.
	 */
	public LockRecord written(long revision) {
		if (this.state != State.HELD || (this.firstRevision != 0 && this.lastRevision != 0)) {
			return this;
		}
		return new LockRecord(this.state, this.attempt, this.instance, this.time, this.contended,
				(this.firstRevision != 0) ? this.firstRevision : revision, this.firstTokens,
				(this.lastRevision != 0) ? this.lastRevision : revision, this.lastTokens);
	}

	public boolean isHeldBy(@Nullable AttemptId attempt) {
		return this.state == State.HELD && this.attempt != null && this.attempt.equals(attempt);
	}

	public boolean isReservedFor(@Nullable AttemptId attempt) {
		return this.state == State.RESERVED && this.attempt != null && this.attempt.equals(attempt);
	}

	public boolean isCoolingAfter(@Nullable AttemptId attempt) {
		return this.state == State.COOLING && this.attempt != null && this.attempt.equals(attempt);
	}

	public boolean hasMargin() {
		return this.state == State.COOLING && this.margin >= 0;
	}

	public long firstToken() {
		return this.firstRevision * TOKENS_OF_A_REVISION;
	}

	public long lastFirstToken() {
		return this.lastRevision * TOKENS_OF_A_REVISION;
	}

	public long lastToken() {
		return (this.lastTokens > 0) ? this.lastRevision * TOKENS_OF_A_REVISION + this.lastTokens - 1 : 0;
	}

	public boolean hasToken(long token) {
		return this.state == State.HELD && token >= firstToken() && token <= lastToken();
	}

	public ByteSequence encode() {
		return KeyLayout.bytes(String.join(" ", FORMAT, this.state.name(),
				(this.attempt != null) ? this.attempt.toString() : NOBODY,
				this.instance.isEmpty() ? NOBODY : this.instance, Long.toString(Math.max(1, this.time.toMillis())),
				this.contended ? "1" : "0", Long.toString(this.firstRevision), Integer.toString(this.firstTokens),
				Long.toString(this.lastRevision), Integer.toString(this.lastTokens))
				+ (hasMargin() ? " " + this.margin : ""));
	}

	/**
	 * Reads a record.
	 * @throws StoreException if it is none
	 */
	public static LockRecord decode(KeyValue stored) {
		String text = KeyLayout.text(stored.getValue());
		String[] parts = text.split(" ");
		try {
			if (parts.length >= 10 && parts[0].equals(FORMAT)) {
				return new LockRecord(State.valueOf(parts[1]),
						parts[2].equals(NOBODY) ? null : AttemptId.parse(parts[2]),
						parts[3].equals(NOBODY) ? "" : parts[3], Duration.ofMillis(Long.parseLong(parts[4])),
						parts[5].equals("1"), Long.parseLong(parts[6]), Integer.parseInt(parts[7]),
						Long.parseLong(parts[8]), Integer.parseInt(parts[9]),
						(parts.length > 10) ? Long.parseLong(parts[10]) : NO_MARGIN)
					.written(stored.getModRevision());
			}
		}
		catch (IllegalArgumentException ex) {
			throw foreign(stored, text, ex);
		}
		throw foreign(stored, text, null);
	}

	static StoreException foreign(KeyValue stored, String text, @Nullable Throwable cause) {
		return StoreFailures.notExecuted("The etcd key '" + KeyLayout.text(stored.getKey())
				+ "' has a value that this version of the library cannot read: '"
				+ text.substring(0, Math.min(text.length(), 80))
				+ "'. If another application uses this prefix, configure a dedicated prefix for locks."
				+ " Otherwise, upgrade all instances.", cause);
	}

	/**
	 * What a lock is, if it is not free.
	 */
	public enum State {

		/** A JVM holds it. */
		HELD,

		/** It was released and is kept for a waiting JVM. */
		RESERVED,

		/** Nobody holds it, and nobody may for a while. */
		COOLING,

		/** It has {@linkplain ShareRecord shares}. */
		SHARED

	}

}
