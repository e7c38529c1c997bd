package io.distributedlock.store.zookeeper.node;

import java.time.Duration;

import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.zookeeper.node.WaitRecord.Entry;
import org.apache.zookeeper.data.Stat;

/**
 * One share of a key that is shared. One that is held counts as long as its session
 * lives; its own JVM ends it before, when its ttl is over. The others count for a time.
 *
 * @param kind readers or permit
 * @param state what it is
 * @param instance the JVM
 * @param attempt the grant, or the attempt that it is reserved for
 * @param session name of the JVM's session
 * @param token fencing token, zero if the share is not held; also in what has just been
 * granted, which readers take from the transaction that wrote it
 * @param time its ttl when it was granted, or how long the state lasts
 * @param stamp tells a reserved or cooling share from the next one; of one that is held
 * and outlasts its session, when it was written, by the clock of ZooKeeper's leader in
 * milliseconds, and {@value #NOW} in what has just been granted
 */
public record ShareRecord(LockKind kind, State state, String instance, AttemptId attempt, String session, long token,
		Duration time, String stamp) {

	private static final int FIELDS = 10;

	private static final String NOW = "0";

	private static final String WITH_SESSION = "-";

	static ShareRecord reserved(Entry next, Duration time) {
		return new ShareRecord(next.kind(), State.RESERVED, next.instance(), next.attempt(), next.session(), 0, time,
				AttemptId.random().toString());
	}

	public static ShareRecord held(LockKind kind, String instance, AttemptId attempt, String session, long token,
			Duration ttl) {
		return new ShareRecord(kind, State.HELD, instance, attempt, session, token, ttl, WITH_SESSION);
	}

	/** Returns the share as one that outlasts its session. */
	public ShareRecord lasting() {
		return new ShareRecord(this.kind, this.state, this.instance, this.attempt, this.session, this.token, this.time,
				NOW);
	}

	/** Returns what keeps the room of this share taken, by nobody. */
	public ShareRecord cooling(Duration time) {
		return new ShareRecord(this.kind, State.COOLING, this.instance, AttemptId.random(), this.session, 0, time,
				WindowStamp.create());
	}

	/** Returns the share as one that goes with another session. */
	public ShareRecord moved(String session, Duration ttl) {
		return held(this.kind, this.instance, this.attempt, session, this.token, ttl);
	}

	public boolean isHeld() {
		return this.state == State.HELD;
	}

	/** Tells whether it counts when its session has ended, until its ttl is over. */
	public boolean isLasting() {
		return isHeld() && !this.stamp.equals(WITH_SESSION);
	}

	/** Returns when it was written, if it outlasts its session. */
	public long since() {
		return Long.parseLong(this.stamp);
	}

	/** Returns the share with what was not known when it was written. */
	ShareRecord filled(Stat stat) {
		if (this.state == State.COOLING) {
			return new ShareRecord(this.kind, this.state, this.instance, this.attempt, this.session, this.token,
					this.time, WindowStamp.filled(this.stamp, stat.getMtime()));
		}
		if (!isHeld() || (this.token != 0 && !this.stamp.equals(NOW))) {
			return this;
		}
		return new ShareRecord(this.kind, this.state, this.instance, this.attempt, this.session,
				(this.token != 0) ? this.token : HeldRecord.token(stat.getMzxid()), this.time,
				this.stamp.equals(NOW) ? String.valueOf(stat.getMtime()) : this.stamp);
	}

	/** Returns what a grant has to find to know that it is there. */
	HeldRecord asHeld() {
		return new HeldRecord(this.attempt, this.instance, this.session, this.time, this.token, 1, this.token,
				isLasting() ? since() : 0);
	}

	void append(StringBuilder text) {
		text.append("2 share ")
			.append(this.kind.text())
			.append(' ')
			.append(this.state)
			.append(' ')
			.append(this.instance)
			.append(' ')
			.append(this.attempt)
			.append(' ')
			.append(this.session)
			.append(' ')
			.append(this.token)
			.append(' ')
			.append(this.time.toMillis())
			.append(' ')
			.append(this.stamp)
			.append('\n');
	}

	static boolean isIn(String line) {
		return line.startsWith("2 share ");
	}

	static ShareRecord parse(String line, Stat stat) {
		String[] fields = NodeText.laterFields(line, FIELDS);
		return new ShareRecord(LockKind.parse(fields[2]), State.valueOf(fields[3]), fields[4],
				AttemptId.parse(fields[5]), fields[6], Long.parseLong(fields[7]),
				Duration.ofMillis(Long.parseLong(fields[8])), fields[9])
			.filled(stat);
	}

	/**
	 * What a share is.
	 */
	public enum State {

		/** Somebody has it. */
		HELD,

		/** It is kept for a waiter. */
		RESERVED,

		/** Nobody is to have it for some time. */
		COOLING

	}

}
