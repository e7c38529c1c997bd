package io.distributedlock.boot.autoconfigure.incident;

import java.time.Duration;
import java.util.Objects;

import io.distributedlock.LockInspector.StoreServer;
import io.distributedlock.LossReason;
import io.distributedlock.boot.autoconfigure.incident.ServerHistory.Reading;
import io.distributedlock.boot.autoconfigure.properties.Times;
import io.distributedlock.boot.autoconfigure.remedy.Remedies;
import io.distributedlock.spring.event.LockBreachEvent.Cause;

/**
 * Why a lock was lost.
 *
 * @param cause in a word
 * @param explanation the evidence, and what to do
 */
record Diagnosis(Cause cause, String explanation) {

	private static final String NOT_RESTORED = " A holder restores its lock only during the short pause that follows."
			+ " That fails if its instance is paused or cut off from Redis, if the lock is detached, or if scripts"
			+ " cannot call TIME. Check the network, and /actuator/locks/advice for pauses of this JVM.";

	private static final String OPEN_SLOTS = " Run redis-cli --cluster check <host>:<port>, which lists"
			+ " unfinished migrations as open slots.";

	private static final String SLOT_WITHOUT_KEYS = " A Cluster also loses the lock if CLUSTER SETSLOT ends the migration"
			+ " of its slot while the lock is on the other shard. End an interrupted migration with"
			+ " redis-cli --cluster fix <host>:<port> instead.";

	/**
	 * As far as the engine knows it without the server.
	 * @param held the time from the acquisition to the loss
	 * @param outage whether the store failed to respond before the loss
	 * @param cluster whether the store is a Redis Cluster
	 */
	static Diagnosis of(LossReason reason, Remedies.OfLock lock, Duration held, boolean outage, boolean cluster) {
		return switch (reason) {
			case EXPIRED, OWNER_GONE -> new Diagnosis(Cause.EXPIRED, expiry(lock, outage, cluster));
			case MAX_HOLD -> new Diagnosis(Cause.MAX_HOLD,
					"The lock was held for longer than its max-hold."
							+ " Add a timeout to the critical section, or allow more time. "
							+ lock.maxHold(held.multipliedBy(2)));
			case FORCE_RELEASED -> new Diagnosis(Cause.FORCE_RELEASED,
					"The lock was released by force, through the locks endpoint or LockInspector."
							+ " Search the logs of all instances for 'force release'.");
			case NOT_OWNER -> new Diagnosis(Cause.UNKNOWN,
					"The store no longer has the lock, and the cause could not be"
							+ " determined (on Redis, this requires the INFO command)."
							+ " Check the server log for a restart, a failover or a deletion.");
		};
	}

	private static String expiry(Remedies.OfLock lock, boolean outage, boolean cluster) {
		if (!Boolean.TRUE.equals(lock.inForce().renew())) {
			return "Renewal is disabled, and the critical section took longer than the ttl."
					+ " /actuator/locks/advice shows how long it took. "
					+ (lock.shedLock() ? "Increase lockAtMostFor." : lock.renew());
		}
		if (outage) {
			return "The lock could not be renewed because of an outage of the store."
					+ " Check the availability of the store and of the network, and its connection pool."
					+ " A lock survives only an outage that is shorter than its remaining ttl."
					+ (cluster ? " An interrupted migration of the lock's slot has the same effect." + OPEN_SLOTS : "");
		}
		return "The lock was not renewed within its ttl. /actuator/locks/advice reports pauses"
				+ " of this JVM and a slow store. A longer ttl tolerates both. "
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
					+ "s earlier and lost the lock." + NOT_RESTORED + (now.persistent() ? ""
							: " To retain locks on the server, set appendonly yes and appendfsync always in redis.conf."));
		}
		if (now.promoted() && (then == null || !then.promoted())) {
			return failover(before.isOfCluster());
		}
		if (then == null) {
			return new Diagnosis(Cause.UNKNOWN,
					"The server has been running for " + now.uptime().toSeconds()
							+ "s, but this instance has not observed it before."
							+ " Check whether the address or the key was moved to another server.");
		}
		String within = " in the last " + Times.text(before.age());
		if (now.flushes() > then.flushes()) {
			return new Diagnosis(Cause.FLUSH, "FLUSHALL or FLUSHDB was executed" + within
					+ ". Deny these commands to the users of the server with ACL SETUSER <user> -flushall -flushdb.");
		}
		if (now.evictionPolicy() != null && now.evictedKeys() > then.evictedKeys()) {
			return new Diagnosis(Cause.EVICTION,
					"The server's memory was full, and it evicted " + (now.evictedKeys() - then.evictedKeys()) + " keys"
							+ within
							+ ". Run CONFIG SET maxmemory-policy noeviction, or use a dedicated server for locks.");
		}
		return new Diagnosis(Cause.DELETED, "The server had no restart, failover, flush or eviction of locks" + within
				+ ", so the lock's key was deleted or the server's clock jumped forward."
				+ " Check for jobs that delete keys by pattern." + (before.isOfCluster() ? SLOT_WITHOUT_KEYS : ""));
	}

	private static Diagnosis failover(boolean cluster) {
		String evidence = cluster
				? "A replica was promoted to primary without the lock. Either it had not received the lock, or a"
						+ " migration of the lock's slot had already moved the lock to another shard." + OPEN_SLOTS
				: "A replica that had not received the lock was promoted to primary.";
		return new Diagnosis(Cause.FAILOVER, evidence + NOT_RESTORED);
	}

}
