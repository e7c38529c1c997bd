package io.distributedlock.engine.settings;

import java.time.Duration;
import java.util.Objects;

import io.distributedlock.LockMode;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import org.jspecify.annotations.Nullable;

/**
 * Resolved settings of one request.
 *
 * @param terms what the caller's hold is to be like
 * @param waitTime how long the caller waits in nanoseconds, zero for one try
 * @param reads whether it shares the lock with other readers
 * @param fair whether it wants strict order
 * @param permits how many may hold the lock, one if it wants to be alone
 * @param sheds whether it is refused at once if it would probably wait in vain
 */
public record Profile(HoldTerms terms, long waitTime, boolean reads, boolean fair, int permits, boolean sheds) {

	public static Profile of(LockRequest request, LockSettings settings, HoldTerms.Known known) {
		long keepFor = (settings.keepFor() != null) ? settings.keepFor().toNanos() : 0;
		HoldTerms terms = new HoldTerms(nanos(settings.ttl()), Objects.requireNonNull(settings.renew(), "renew"),
				nanos(settings.minHold()), nanos(settings.maxHold()), 0, keepFor, request.isWork(),
				Boolean.TRUE.equals(settings.backgroundRelease()));
		return new Profile(known.share(terms), nanos(settings.waitTime()), request.mode() == LockMode.READ,
				Objects.requireNonNull(settings.fair(), "fair"), Objects.requireNonNull(settings.permits(), "permits"),
				Boolean.TRUE.equals(settings.shed()) && settings.waitTime() != null && !settings.waitTime().isZero());
	}

	private static long nanos(@Nullable Duration duration) {
		return Objects.requireNonNull(duration, "Resolved settings are complete").toNanos();
	}

	/** Returns how long the store keeps a grant without renewal. */
	public long ttl() {
		return this.terms.ttl();
	}

	public boolean renew() {
		return this.terms.renew();
	}

	public long minHold() {
		return this.terms.minHold();
	}

	/**
	 * First ttl in the store: the min-hold must also hold after a crash (rule E10).
	 */
	public long storeTtl() {
		return Math.max(ttl(), minHold());
	}

	/** Tells whether the caller wants what an ordinary lock is. */
	public boolean isAlone() {
		return !this.reads && !this.fair && this.permits == 1;
	}

	public boolean waits() {
		return this.waitTime > 0;
	}

	/**
	 * What the ttl may be off by between two clocks: 1 % and 2 ms, as Redlock allows.
	 */
	public static long drift(long ttl) {
		return ttl / 100 + 2_000_000;
	}

	/**
	 * Returns the ttl that leaves the given time after drift.
	 */
	public static long ttlFor(long nanos) {
		return nanos + drift(nanos) * 102 / 100;
	}

}
