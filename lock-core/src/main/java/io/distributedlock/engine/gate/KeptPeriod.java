package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import org.jspecify.annotations.Nullable;

/**
 * The period for which a {@link Gate} rejects callers after a release (rule E10). It
 * decides when to check the store, and what a reply proves. The gate performs all
 * transitions, and its mutex guards all writes. Lookups need no mutex.
 */
final class KeptPeriod {

	/** How long the gate rejects callers before it checks the store. */
	static final long CHECK_INTERVAL = 1_000_000_000;

	/** Distinguishes the id of a period from the ids that stores assign. */
	static final String ID_PREFIX = "local-";

	final long end;

	/** Random, so that it matches no other period of any key or instance. */
	private final long id = AttemptId.random().low();

	private final boolean clearable;

	/** When callers need a new reply from the store, or {@link #end} for never. */
	private long checkAt;

	/** Whether the gate's pending command is a check instead of the release. */
	private boolean checking;

	/** Without this confirmation, a missing record does not prove a clear. */
	private volatile boolean recorded;

	KeptPeriod(long end, boolean clearable, long now) {
		this.end = end;
		this.clearable = clearable;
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
		if (kept.isPresent() && kept.get().remaining().compareTo(required) >= 0) {
			markRecorded();
		}
		return kept.isEmpty() && this.recorded;
	}

	String id() {
		return ID_PREFIX + Long.toHexString(this.id);
	}

	/** Describes the period if it stays in force without a record in the store. */
	Optional<StoredLock> describe(LockKey key, String store, long now) {
		if (now >= this.end || (this.recorded && this.clearable)) {
			return Optional.empty();
		}
		return Optional.of(new StoredLock(key, store, StoredLock.State.COOLING, null, 0, 0,
				Duration.ofNanos(this.end - now), List.of(), List.of(), id()));
	}

}
