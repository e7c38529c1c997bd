package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.Optional;

import io.distributedlock.LockInspector.StoredLock;
import org.jspecify.annotations.Nullable;

/**
 * The period for which a {@link Gate} rejects callers after a release (rule E10). It
 * decides when to check the store, and what a reply proves. The gate performs all
 * transitions, and its mutex guards the mutable fields.
 */
final class KeptPeriod {

	/** How long the gate rejects callers before it checks the store. */
	static final long CHECK_INTERVAL = 1_000_000_000;

	final long end;

	/** When callers need a new reply from the store, or {@link #end} for never. */
	private long checkAt;

	/** Whether the gate's pending command is a check instead of the release. */
	private boolean checking;

	/** Without this confirmation, a missing record does not prove a clear. */
	private boolean recorded;

	KeptPeriod(long end, boolean clearable, long now) {
		this.end = end;
		this.checkAt = clearable ? Math.min(now + CHECK_INTERVAL, end) : end;
	}

	void markRecorded() {
		this.recorded = true;
	}

	/** Returns when the gate must act next. Only waiting callers need a timed check. */
	long nextTimer(boolean hasWaiters, long now) {
		return (hasWaiters && now < this.checkAt) ? this.checkAt : this.end;
	}

	void checkSoon(long now) {
		if (this.checkAt < this.end) {
			this.checkAt = Math.min(this.checkAt, now);
		}
	}

	boolean isCheckDue(long now) {
		return this.checkAt < this.end && now >= this.checkAt;
	}

	boolean isChecking() {
		return this.checking;
	}

	void beginCheck() {
		this.checking = true;
	}

	/**
	 * Applies the reply to a check, which is null if the check has failed.
	 * @return whether the period has elapsed or was cleared
	 */
	boolean endCheck(@Nullable Optional<StoredLock> reply, long now) {
		this.checking = false;
		this.checkAt = Math.min(now + CHECK_INTERVAL, this.end);
		if (reply == null || now >= this.end) {
			return now >= this.end;
		}
		Optional<StoredLock> kept = reply.filter((lock) -> lock.state() == StoredLock.State.COOLING);
		// A shorter period belongs to another instance, and its end is not a clear.
		Duration required = Duration.ofNanos(this.end - now - CHECK_INTERVAL);
		this.recorded |= kept.isPresent() && kept.get().remaining().compareTo(required) >= 0;
		return kept.isEmpty() && this.recorded;
	}

}
