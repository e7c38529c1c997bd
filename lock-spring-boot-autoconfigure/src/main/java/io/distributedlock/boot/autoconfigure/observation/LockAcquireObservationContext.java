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
	 * Returns the holder that caused the rejection, or that the caller waited for.
	 * @return the holder, or null if the lock was free or its holder is not known
	 */
	public @Nullable String getHolder() {
		return this.holder;
	}

	void setHolder(@Nullable String holder) {
		this.holder = holder;
	}

}
