package io.distributedlock;

import java.time.Duration;

import org.jspecify.annotations.Nullable;

/**
 * How a lock is taken and kept. Each setting may be left open ({@code null}); open
 * settings are filled from the next layer: code request,
 * {@code distributed-lock.locks.<name>}, annotation, global.
 * <p>
 * {@code ttl} and {@code renew} are independent: giving a ttl never switches renewal off.
 *
 * @param ttl how long the store keeps a grant without renewal; at least {@link #MIN_TTL}
 * @param waitTime how long a caller is willing to wait; zero is one try
 * @param renew whether the watchdog renews the lease while it is held
 * @param minHold how long the key stays taken at least, counted from acquisition
 * @param maxHold after this time from acquisition the watchdog stops renewing, so that a
 * hung holder loses the lock
 * @param keepFor how long the key stays locked after successful work, counted from
 * acquisition; if it is not set, the key is not kept
 * @param fair whether callers of all instances acquire the lock in order of arrival,
 * except under overload
 * @param permits how many callers in the cluster may hold the key at once; one is an
 * ordinary lock
 * @param shed whether callers are refused at once who, as it looks, cannot be served
 * within their wait time; not for readers, who do not wait for each other
 * @param store name of the store to use
 * @param backgroundRelease whether a release returns without waiting for the store's
 * reply. A loss that only the reply reveals is then logged and reported to listeners, but
 * not thrown
 */
public record LockSettings(@Nullable Duration ttl, @Nullable Duration waitTime, @Nullable Boolean renew,
		@Nullable Duration minHold, @Nullable Duration maxHold, @Nullable Duration keepFor, @Nullable Boolean fair,
		@Nullable Integer permits, @Nullable Boolean shed, @Nullable String store,
		@Nullable Boolean backgroundRelease) {

	/**
	 * Shortest ttl: below it, pauses of the JVM and of the network decide who holds a
	 * lock.
	 */
	public static final Duration MIN_TTL = Duration.ofMillis(500);

	/** Longest duration of any setting, so that nanosecond arithmetic cannot overflow. */
	public static final Duration MAX_DURATION = Duration.ofDays(3650);

	/** All settings open. */
	public static final LockSettings NONE = new LockSettings(null, null, null, null, null, null, null, null, null, null,
			null);

	/** More holders of one key than this are no use of a lock. */
	public static final int MAX_PERMITS = 10_000;

	/**
	 * What holds where nobody said anything: ttl 30 s, wait time 3 s, renewal on, no
	 * min-hold, max-hold 1 h, not kept, not fair, one permit, no shedding, no background
	 * release. The store is open.
	 */
	public static final LockSettings DEFAULTS = new LockSettings(Duration.ofSeconds(30), Duration.ofSeconds(3), true,
			Duration.ZERO, Duration.ofHours(1), null, false, 1, false, null, false);

	/**
	 * Checks the settings that are given.
	 * @throws IllegalArgumentException if one is out of range; the message says what to
	 * type
	 */
	public LockSettings {
		if (ttl != null && ttl.compareTo(MIN_TTL) < 0) {
			throw new IllegalArgumentException("ttl is " + ttl.toMillis() + "ms, but it must be at least "
					+ MIN_TTL.toMillis() + "ms. With a shorter ttl, an ordinary pause causes"
					+ " the lock to be lost. For example, set ttl = 10s.");
		}
		notAboveMax("ttl", ttl);
		if (waitTime != null && waitTime.isNegative()) {
			throw new IllegalArgumentException("waitTime is " + waitTime
					+ ", but it must not be negative. Use 0s for a single attempt without waiting.");
		}
		notAboveMax("waitTime", waitTime);
		if (minHold != null && minHold.isNegative()) {
			throw new IllegalArgumentException(
					"minHold is " + minHold + ", but it must not be negative. Use 0s for no minimum-hold period.");
		}
		notAboveMax("minHold", minHold);
		if (maxHold != null && (maxHold.isNegative() || maxHold.isZero())) {
			throw new IllegalArgumentException(
					"maxHold is " + maxHold + ", but it must be greater than 0. The default is 1h.");
		}
		notAboveMax("maxHold", maxHold);
		if (keepFor != null && (keepFor.isNegative() || keepFor.isZero())) {
			throw new IllegalArgumentException(
					"keepFor is " + keepFor + ", but it must be greater than 0. If the key should not be kept"
							+ " after the release, remove keepFor.");
		}
		notAboveMax("keepFor", keepFor);
		if (minHold != null && maxHold != null && minHold.compareTo(maxHold) > 0) {
			throw new IllegalArgumentException("minHold (" + minHold + ") is longer than maxHold (" + maxHold
					+ "). Increase maxHold or decrease minHold.");
		}
		if (permits != null && (permits < 1 || permits > MAX_PERMITS)) {
			throw new IllegalArgumentException("permits is " + permits + ", but it must be between 1 and " + MAX_PERMITS
					+ ". Use 1 for an exclusive lock, or the number of concurrent holders for a semaphore.");
		}
		if (Boolean.TRUE.equals(shed) && (Boolean.TRUE.equals(fair) || (permits != null && permits > 1))) {
			throw new IllegalArgumentException(
					"shed = true cannot be combined with fair = true or with more than 1 permit,"
							+ " because wait times are not predicted for fair locks and semaphores. Remove shed.");
		}
		if (store != null && store.isBlank()) {
			throw new IllegalArgumentException("store is blank. Omit it to use the default store.");
		}
	}

	private static void notAboveMax(String name, @Nullable Duration value) {
		if (value != null && value.compareTo(MAX_DURATION) > 0) {
			throw new IllegalArgumentException(
					name + " is " + value + ", but it must be at most " + MAX_DURATION.toDays() + "d.");
		}
	}

	/**
	 * Fills what is open here from a lower layer.
	 * @param lower the layer to ask for what is open here
	 * @return the merged settings
	 * @throws IllegalArgumentException if settings of the two layers contradict each
	 * other
	 */
	public LockSettings orElse(LockSettings lower) {
		if (takesNothingFrom(lower)) {
			return this;
		}
		return new LockSettings((this.ttl != null) ? this.ttl : lower.ttl,
				(this.waitTime != null) ? this.waitTime : lower.waitTime,
				(this.renew != null) ? this.renew : lower.renew, (this.minHold != null) ? this.minHold : lower.minHold,
				(this.maxHold != null) ? this.maxHold : lower.maxHold,
				(this.keepFor != null) ? this.keepFor : lower.keepFor, (this.fair != null) ? this.fair : lower.fair,
				(this.permits != null) ? this.permits : lower.permits, (this.shed != null) ? this.shed : lower.shed,
				(this.store != null) ? this.store : lower.store,
				(this.backgroundRelease != null) ? this.backgroundRelease : lower.backgroundRelease);
	}

	/** True for the settings of an annotation, which were merged at startup. */
	private boolean takesNothingFrom(LockSettings lower) {
		return this.ttl != null && this.waitTime != null && this.renew != null && this.minHold != null
				&& this.maxHold != null && this.fair != null && this.permits != null && this.shed != null
				&& this.backgroundRelease != null && (this.keepFor != null || lower.keepFor == null)
				&& (this.store != null || lower.store == null);
	}

	/**
	 * Returns settings that differ in {@code ttl}.
	 * @param ttl the value, or null to leave it open
	 * @return the new settings
	 * @throws IllegalArgumentException if it is out of range or contradicts the others
	 */
	public LockSettings withTtl(@Nullable Duration ttl) {
		return new LockSettings(ttl, this.waitTime, this.renew, this.minHold, this.maxHold, this.keepFor, this.fair,
				this.permits, this.shed, this.store, this.backgroundRelease);
	}

	/**
	 * Returns settings that differ in {@code waitTime}.
	 * @param waitTime the value, or null to leave it open
	 * @return the new settings
	 * @throws IllegalArgumentException if it is out of range or contradicts the others
	 */
	public LockSettings withWaitTime(@Nullable Duration waitTime) {
		return new LockSettings(this.ttl, waitTime, this.renew, this.minHold, this.maxHold, this.keepFor, this.fair,
				this.permits, this.shed, this.store, this.backgroundRelease);
	}

	/**
	 * Returns settings that differ in {@code renew}.
	 * @param renew the value, or null to leave it open
	 * @return the new settings
	 * @throws IllegalArgumentException if it is out of range or contradicts the others
	 */
	public LockSettings withRenew(@Nullable Boolean renew) {
		return new LockSettings(this.ttl, this.waitTime, renew, this.minHold, this.maxHold, this.keepFor, this.fair,
				this.permits, this.shed, this.store, this.backgroundRelease);
	}

	/**
	 * Returns settings that differ in {@code minHold}.
	 * @param minHold the value, or null to leave it open
	 * @return the new settings
	 * @throws IllegalArgumentException if it is out of range or contradicts the others
	 */
	public LockSettings withMinHold(@Nullable Duration minHold) {
		return new LockSettings(this.ttl, this.waitTime, this.renew, minHold, this.maxHold, this.keepFor, this.fair,
				this.permits, this.shed, this.store, this.backgroundRelease);
	}

	/**
	 * Returns settings that differ in {@code maxHold}.
	 * @param maxHold the value, or null to leave it open
	 * @return the new settings
	 * @throws IllegalArgumentException if it is out of range or contradicts the others
	 */
	public LockSettings withMaxHold(@Nullable Duration maxHold) {
		return new LockSettings(this.ttl, this.waitTime, this.renew, this.minHold, maxHold, this.keepFor, this.fair,
				this.permits, this.shed, this.store, this.backgroundRelease);
	}

	/**
	 * Returns settings that differ in {@code keepFor}.
	 * @param keepFor the value, or null to leave it open
	 * @return the new settings
	 * @throws IllegalArgumentException if it is out of range or contradicts the others
	 */
	public LockSettings withKeepFor(@Nullable Duration keepFor) {
		return new LockSettings(this.ttl, this.waitTime, this.renew, this.minHold, this.maxHold, keepFor, this.fair,
				this.permits, this.shed, this.store, this.backgroundRelease);
	}

	/**
	 * Returns settings that differ in {@code fair}.
	 * @param fair the value, or null to leave it open
	 * @return the new settings
	 * @throws IllegalArgumentException if it is out of range or contradicts the others
	 */
	public LockSettings withFair(@Nullable Boolean fair) {
		return new LockSettings(this.ttl, this.waitTime, this.renew, this.minHold, this.maxHold, this.keepFor, fair,
				this.permits, this.shed, this.store, this.backgroundRelease);
	}

	/**
	 * Returns settings that differ in {@code permits}.
	 * @param permits the value, or null to leave it open
	 * @return the new settings
	 * @throws IllegalArgumentException if it is out of range or contradicts the others
	 */
	public LockSettings withPermits(@Nullable Integer permits) {
		return new LockSettings(this.ttl, this.waitTime, this.renew, this.minHold, this.maxHold, this.keepFor,
				this.fair, permits, this.shed, this.store, this.backgroundRelease);
	}

	/**
	 * Returns settings that differ in {@code shed}.
	 * @param shed the value, or null to leave it open
	 * @return the new settings
	 * @throws IllegalArgumentException if it is out of range or contradicts the others
	 */
	public LockSettings withShed(@Nullable Boolean shed) {
		return new LockSettings(this.ttl, this.waitTime, this.renew, this.minHold, this.maxHold, this.keepFor,
				this.fair, this.permits, shed, this.store, this.backgroundRelease);
	}

	/**
	 * Returns settings that differ in {@code store}.
	 * @param store the value, or null to leave it open
	 * @return the new settings
	 * @throws IllegalArgumentException if it is out of range or contradicts the others
	 */
	public LockSettings withStore(@Nullable String store) {
		return new LockSettings(this.ttl, this.waitTime, this.renew, this.minHold, this.maxHold, this.keepFor,
				this.fair, this.permits, this.shed, store, this.backgroundRelease);
	}

	/**
	 * Returns settings that differ in {@code backgroundRelease}.
	 * @param backgroundRelease the value, or null to leave it open
	 * @return the new settings
	 */
	public LockSettings withBackgroundRelease(@Nullable Boolean backgroundRelease) {
		return new LockSettings(this.ttl, this.waitTime, this.renew, this.minHold, this.maxHold, this.keepFor,
				this.fair, this.permits, this.shed, this.store, backgroundRelease);
	}

}
