package io.distributedlock.job;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;

import io.distributedlock.Lease;
import io.distributedlock.LockException;
import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.LockTemplate;
import io.distributedlock.hook.CancellableMinHold;

/**
 * The locks that record which instance runs a job. The store receives the period of a
 * marker as its {@code minHold}, so the marker survives a crash and a failed release.
 * Each marker is acquired in every store of the job's locks, so that instances agree
 * while the job moves to another store.
 */
public final class Markers {

	/** The lock name of all markers. */
	public static final String NAME = "distributed-lock.trigger";

	/**
	 * Replaces the time of a trigger in the key of a marker that is held during a run.
	 */
	private static final String RUN = "run";

	private static final Duration LONGEST_TTL = Duration.ofSeconds(30);

	private final LockTemplate locks;

	private final JobRetry retry;

	private final String ids;

	private final Map<String, LockSettings> settingsByStore = new TreeMap<>();

	// A separate owner keeps the markers out of the LockContext of the job.
	private final LockOwner owner = LockOwner.create("scheduled job");

	// Only abandon() runs on another thread, and a lease can be released twice.
	private final List<Held> held = new CopyOnWriteArrayList<>();

	Markers(LockTemplate locks, List<LockRequest> requests, JobRetry retry) {
		this.locks = locks;
		this.retry = retry;
		this.ids = requests.stream()
			.map((lock) -> lock.key().id())
			.distinct()
			.sorted()
			.collect(Collectors.joining(","));
		for (LockRequest request : requests) {
			this.settingsByStore.putIfAbsent(Objects.toString(request.settings().store(), ""), request.settings());
		}
	}

	/**
	 * Returns whether a rejection only means that another instance runs a job.
	 */
	public static boolean isSkip(LockKey key, LockNotAcquiredException rejection) {
		return key.name().equals(NAME) && JobRetry.isContention(rejection);
	}

	/**
	 * Acquires the marker of a trigger.
	 * @param name a name of the job
	 * @param second the time of the trigger
	 * @param period how long the marker lasts
	 * @param decisionLimit how long to wait until a holder has kept or canceled it
	 * @return whether it was acquired, or else what the holder has done
	 */
	Claim.Result acquireForTrigger(String name, long second, Duration period, Duration decisionLimit) {
		LockKey key = LockKey.of(NAME, this.ids, name, second);
		for (LockSettings job : this.settingsByStore.values()) {
			LockSettings settings = settings(job, period);
			Claim.Result result = acquire(LockRequest.of(key, settings), decisionLimit, Duration.ZERO);
			if (result != Claim.Result.CLAIMED) {
				return result;
			}
		}
		return Claim.Result.CLAIMED;
	}

	/**
	 * Acquires a marker that is held during a run. After a crash, it expires no later
	 * than its period or the locks of the job.
	 * @param name a name of the job
	 * @param period how long the marker lasts at least
	 * @param waitTime how long to wait for it
	 * @param heldLimit how long to poll if it is held
	 * @param keptLimit how long to poll if it is only kept
	 * @return whether it was acquired
	 */
	boolean acquireForRun(String name, Duration period, Duration waitTime, Duration heldLimit, Duration keptLimit) {
		LockKey key = LockKey.of(NAME, this.ids, name, RUN);
		for (LockSettings job : this.settingsByStore.values()) {
			LockSettings settings = settings(job, period).withWaitTime(waitTime)
				.withTtl(Durations.min(Objects.requireNonNullElse(job.ttl(), LONGEST_TTL), LONGEST_TTL));
			if (acquire(LockRequest.of(key, settings).asWork(), heldLimit, keptLimit) != Claim.Result.CLAIMED) {
				return false;
			}
		}
		return true;
	}

	private static LockSettings settings(LockSettings job, Duration period) {
		return LockSettings.DEFAULTS.withStore(job.store())
			.withWaitTime(Duration.ZERO)
			.withMaxHold(LockSettings.MAX_DURATION)
			.withMinHold(Durations.min(period, LockSettings.MAX_DURATION));
	}

	private Claim.Result acquire(LockRequest marker, Duration heldLimit, Duration keptLimit) {
		LockRequest request = marker.withOwner(this.owner).asGlobal();
		try {
			Lease lease = this.retry.acquire(() -> this.locks.acquire(request),
					(rejection) -> rejection.earlierCallCompleted() ? keptLimit : heldLimit);
			this.held.add(new Held(request, lease));
			return Claim.Result.CLAIMED;
		}
		catch (LockNotAcquiredException ex) {
			if (!JobRetry.isContention(ex)) {
				throw ex;
			}
			return ex.earlierCallCompleted() ? Claim.Result.TAKEN : Claim.Result.PENDING;
		}
	}

	/**
	 * Releases the markers, which remain in the store for the rest of their periods.
	 */
	void keep() {
		// In reverse, so that an instance that acquires the first finds the others free.
		this.held.reversed().forEach((marker) -> marker.lease().release());
		this.held.clear();
	}

	/**
	 * Releases the markers, which remain in the store for the given time from now.
	 */
	void keepFor(Duration period) {
		this.held.forEach((marker) -> replacePeriod(marker, period));
		keep();
	}

	// The minHold of a nested lease counts from its own start.
	private void replacePeriod(Held marker, Duration period) {
		LockRequest request = marker.request();
		try {
			if (marker.lease().isHeld()) {
				this.locks.acquire(request.withMinHold(Durations.min(period, LockSettings.MAX_DURATION))).release();
				CancellableMinHold.cancel(marker.lease());
			}
		}
		catch (LockException ex) {
			// The marker was lost, or the thread is interrupted. Its first period
			// applies.
		}
	}

	/**
	 * Removes the markers from the store.
	 */
	void cancel() {
		this.held.forEach((marker) -> CancellableMinHold.cancel(marker.lease()));
		keep();
	}

	/**
	 * Releases the markers without blocking. Any thread may call this method.
	 */
	void abandon() {
		this.held.forEach((marker) -> marker.lease().releaseAsync());
	}

	private record Held(LockRequest request, Lease lease) {
	}

}
