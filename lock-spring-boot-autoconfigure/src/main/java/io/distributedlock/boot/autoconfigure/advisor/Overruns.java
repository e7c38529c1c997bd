package io.distributedlock.boot.autoconfigure.advisor;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import io.distributedlock.Lease;
import io.distributedlock.boot.autoconfigure.monitoring.LeaseId;

/**
 * Measures how long work continues after its lease has expired. Listeners are not
 * notified when a lost lease is closed, so its owner is polled. The result is a lower
 * bound that is accurate to one polling interval.
 */
final class Overruns {

	private static final int MAX_LEASES = 100;

	/** A lease that is never closed must not be retained indefinitely. */
	private static final long MAX_AGE = Duration.ofHours(24).toNanos();

	private final Map<LeaseId, Overrun> open = new ConcurrentHashMap<>();

	void expired(Lease lease, Duration held, NameUsage name) {
		name.expired(held.toNanos());
		if (this.open.size() < MAX_LEASES) {
			this.open.put(LeaseId.of(lease), new Overrun(System.nanoTime() - held.toNanos(), name));
		}
	}

	void sample() {
		this.open.forEach((id, overrun) -> {
			long age = System.nanoTime() - overrun.acquiredAt();
			if (age < MAX_AGE && !id.owner().isGone()
					&& id.owner().leases(id.key()).stream().map(LeaseId::of).anyMatch(id::equals)) {
				overrun.name().expired(age);
			}
			else {
				this.open.remove(id);
			}
		});
	}

	private record Overrun(long acquiredAt, NameUsage name) {
	}

}
