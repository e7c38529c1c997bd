package io.distributedlock.boot.autoconfigure.observation;

import java.time.Instant;

import io.distributedlock.LockKey;
import org.jspecify.annotations.Nullable;

/**
 * Context of {@link LockObservationDocumentation#ACQUIRE}: the attempt to get a lock. Its
 * outcome is {@code acquired}, {@code busy}, {@code timed_out}, {@code interrupted},
 * {@code shutting_down} or {@code error}.
 */
public final class LockAcquireObservationContext extends LockObservationContext {

	private volatile @Nullable String holder;

	LockAcquireObservationContext(LockKey lockKey, String store, Instant startTime) {
		super(lockKey, store, startTime);
	}

	/**
	 * Returns who had the lock when the caller was refused.
	 * @return the holder, null if it is not known or the caller was not refused
	 */
	public @Nullable String getHolder() {
		return this.holder;
	}

	void setHolder(@Nullable String holder) {
		this.holder = holder;
	}

}
