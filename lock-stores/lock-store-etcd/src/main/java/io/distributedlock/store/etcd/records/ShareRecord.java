package io.distributedlock.store.etcd.records;

import java.time.Duration;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.KeyValue;
import org.jspecify.annotations.Nullable;

import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.Share;

/**
 * One share of a lock: a key of its own, on a lease of who has it. It counts only while
 * the record says that the lock is shared, and only if it was written since the record
 * was made.
 * <p>
 * Its fencing token is made of the revision of the write that granted it, as in
 * {@link LockRecord}. A grant is written with revision 0, "of this very write".
 *
 * @param key where it is in etcd
 * @param attempt whose it is, or who released it if it is cooling
 * @param instance the JVM of the attempt
 * @param state what the share is
 * @param share with whom it is shared
 * @param time how long it lives without renewal, at the least
 * @param granted revision that gave its token
 * @param revision of its latest write
 * @param lease that it ends with, {@link #OWN} if it is to be on one of this JVM
 * @param margin milliseconds by which the lease of a kept share outlives its window, or
 * {@link LockRecord#NO_MARGIN}
 */
public record ShareRecord(ByteSequence key, AttemptId attempt, String instance, LockRecord.State state, Share share,
		Duration time, long granted, long revision, long lease, long margin) {

	public static final long OWN = 0;

	private static final String FORMAT = "1";

	public ByteSequence encode() {
		int limit = (this.share instanceof Share.Permits permits) ? permits.limit() : 0;
		return KeyLayout.bytes(String.join(" ", FORMAT, this.state.name(), this.attempt.toString(), this.instance,
				Long.toString(Math.max(1, this.time.toMillis())), Integer.toString(limit), Long.toString(this.granted))
				+ (hasMargin() ? " " + this.margin : ""));
	}

	public static ShareRecord decode(KeyValue stored) {
		String text = KeyLayout.text(stored.getValue());
		String[] parts = text.split(" ");
		try {
			if (parts.length >= 7 && parts[0].equals(FORMAT)) {
				LockRecord.State state = LockRecord.State.valueOf(parts[1]);
				int limit = Integer.parseInt(parts[5]);
				long granted = Long.parseLong(parts[6]);
				return new ShareRecord(stored.getKey(), AttemptId.parse(parts[2]), parts[3], state,
						(limit > 0) ? new Share.Permits(limit) : Share.READERS,
						Duration.ofMillis(Long.parseLong(parts[4])), (granted != 0) ? granted : stored.getModRevision(),
						stored.getModRevision(), stored.getLease(),
						(parts.length > 7) ? Long.parseLong(parts[7]) : LockRecord.NO_MARGIN);
			}
		}
		catch (IllegalArgumentException ex) {
			throw LockRecord.foreign(stored, text, ex);
		}
		throw LockRecord.foreign(stored, text, null);
	}

	/**
	 * Gives the share to its attempt for a time, and leaves its token as it is if it had
	 * it before.
	 */
	public ShareRecord held(Duration ttl) {
		boolean before = this.state == LockRecord.State.HELD;
		return new ShareRecord(this.key, this.attempt, this.instance, LockRecord.State.HELD, this.share,
				before ? LockRecord.longer(this.time, ttl) : ttl, before ? this.granted : 0, this.revision, OWN,
				LockRecord.NO_MARGIN);
	}

	/**
	 * Keeps the room taken, by nobody.
	 */
	public ShareRecord cooling(Duration keepFor) {
		return new ShareRecord(this.key, this.attempt, this.instance, LockRecord.State.COOLING, this.share, keepFor, 0,
				this.revision, OWN, LockRecord.NO_MARGIN);
	}

	public ShareRecord on(long lease) {
		return on(lease, LockRecord.NO_MARGIN);
	}

	public ShareRecord on(long lease, long margin) {
		return new ShareRecord(this.key, this.attempt, this.instance, this.state, this.share, this.time, this.granted,
				this.revision, lease, margin);
	}

	public boolean isHeld() {
		return this.state == LockRecord.State.HELD;
	}

	public boolean isKept() {
		return this.state == LockRecord.State.COOLING;
	}

	public boolean hasMargin() {
		return isKept() && this.margin >= 0;
	}

	public boolean isReserved() {
		return this.state == LockRecord.State.RESERVED;
	}

	/**
	 * Returns the fencing token.
	 * @param written revision of the write that granted the share, if that has just
	 * happened
	 */
	public long token(long written) {
		return ((this.granted != 0) ? this.granted : written) * LockRecord.TOKENS_OF_A_REVISION;
	}

	/**
	 * Tells whether there is room for one more.
	 * @param other a share that is taken, or null if none is
	 * @param taken how many are
	 */
	public static boolean hasRoom(Share share, @Nullable ShareRecord other, int taken) {
		if (other == null) {
			return true;
		}
		return switch (share) {
			case Share.Permits permits -> other.share instanceof Share.Permits && taken < permits.limit();
			case Share.Readers _ -> other.share instanceof Share.Readers;
		};
	}

}
