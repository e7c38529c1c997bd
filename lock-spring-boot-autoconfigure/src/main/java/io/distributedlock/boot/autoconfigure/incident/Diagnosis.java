package io.distributedlock.boot.autoconfigure.incident;

import java.time.Duration;
import java.util.Objects;

import io.distributedlock.LockInspector.StoreServer;
import io.distributedlock.LossReason;
import io.distributedlock.boot.autoconfigure.common.Times;
import io.distributedlock.boot.autoconfigure.incident.ServerHistory.Reading;
import io.distributedlock.boot.autoconfigure.remedy.Remedies;
import io.distributedlock.spring.event.LockBreachEvent.Cause;

/**
 * Why a lock was lost.
 *
 * @param cause in a word
 * @param explanation the evidence, and what to do
 */
record Diagnosis(Cause cause, String explanation) {

	/**
	 * As far as the engine knows it without the server.
	 * @param held the time from the acquisition to the loss
	 * @param outage whether the store failed to respond before the loss
	 */
	static Diagnosis of(LossReason reason, Remedies.OfLock lock, Duration held, boolean outage) {
		return switch (reason) {
			case EXPIRED, OWNER_GONE -> new Diagnosis(Cause.EXPIRED, expiry(lock, outage));
			case MAX_HOLD ->
				new Diagnosis(Cause.MAX_HOLD, "It was held for too long. Give its work a timeout, or allow more time. "
						+ lock.maxHold(held.multipliedBy(2)));
			case FORCE_RELEASED -> new Diagnosis(Cause.FORCE_RELEASED,
					"It was released by force; the audit event LOCK_FORCE_RELEASE says by whom.");
			case NOT_OWNER -> new Diagnosis(Cause.UNKNOWN,
					"The store no longer has it and does not tell why (Redis needs INFO for that)."
							+ " Look into its log for a restart, a failover or a deletion.");
		};
	}

	private static String expiry(Remedies.OfLock lock, boolean outage) {
		if (!Boolean.TRUE.equals(lock.inForce().renew())) {
			return "Renewal is disabled, and the work took longer than the ttl. /actuator/locks/advice shows how long. "
					+ lock.renew();
		}
		if (outage) {
			return "It could not be renewed because of an outage: the store did not respond. Check the availability of"
					+ " the store and of the network. A lock survives only an outage that is shorter than its remaining ttl.";
		}
		return "It was not renewed within its ttl. /actuator/locks/advice tells of pauses of this JVM and of a slow"
				+ " store. A longer ttl tolerates both. "
				+ lock.ttl(Objects.requireNonNull(lock.inForce().ttl()).multipliedBy(2));
	}

	/**
	 * Of a lock that its server has forgotten.
	 * @param now what the server says now
	 * @param before what the servers said before
	 * @param sinceKnown the lock was there so long ago, or later
	 */
	static Diagnosis of(StoreServer now, Reading before, Duration sinceKnown) {
		StoreServer then = before.of(now).orElse(null);
		if (then == null && now.uptime().compareTo(sinceKnown.plusSeconds(1)) <= 0) {
			return new Diagnosis(Cause.RESTART, "The server was restarted " + now.uptime().toSeconds()
					+ "s before, without it." + " Set appendonly yes and appendfsync always in redis.conf.");
		}
		if (then == null && now.promoted()) {
			return new Diagnosis(Cause.FAILOVER, "A replica that did not have it has become the primary."
					+ " Set distributed-lock.redis.wait-replicas=all.");
		}
		if (then == null) {
			return new Diagnosis(Cause.UNKNOWN, "Its server has run for " + now.uptime().toSeconds()
					+ "s, but was not seen before. Was the address or the key moved to another server?");
		}
		String within = " in the last " + Times.text(before.age());
		if (now.flushes() > then.flushes()) {
			return new Diagnosis(Cause.FLUSH, "Somebody ran FLUSHALL or FLUSHDB" + within
					+ ". Take these from the users of the server: ACL SETUSER <user> -flushall -flushdb.");
		}
		if (now.evictedKeys() > then.evictedKeys()) {
			return new Diagnosis(Cause.EVICTION,
					"The server's memory was full, and it evicted " + (now.evictedKeys() - then.evictedKeys()) + " keys"
							+ within
							+ ". Run CONFIG SET maxmemory-policy noeviction, or give locks a server of their own.");
		}
		return new Diagnosis(Cause.DELETED,
				"The server had no restart, failover, flush or eviction" + within
						+ ", so its key was deleted, unless the server's clock jumped ahead."
						+ " Look for jobs that delete keys by a pattern.");
	}

}
