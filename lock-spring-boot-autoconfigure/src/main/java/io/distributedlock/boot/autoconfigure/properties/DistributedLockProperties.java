package io.distributedlock.boot.autoconfigure.properties;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

import io.distributedlock.LockSettings;
import io.distributedlock.boot.autoconfigure.spelling.LockNames;
import io.distributedlock.job.Markers;
import io.distributedlock.policy.AdaptiveTtl;
import io.distributedlock.policy.LockPolicy;
import io.distributedlock.policy.OnOutage;
import io.distributedlock.spring.transaction.OnActiveTransaction;
import io.distributedlock.text.Printable;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.StringUtils;

/**
 * Properties of distributed locks.
 *
 * @param enabled Whether to enable locking for methods annotated with @DistributedLock.
 * If disabled, the methods run without a lock, even among the threads of one instance,
 * and a warning is logged at startup. Evaluated at runtime.
 * @param store Name of the default lock store. Required only if several stores are
 * configured. "memory" selects an in-memory store for a single instance or for tests, and
 * disables the other stores unless they are enabled explicitly.
 * @param ttl Time after which a lock expires if its instance crashes or cannot reach the
 * store. Does not limit the hold time of a lock that is renewed.
 * @param waitTime Maximum time to wait for a lock. Use 0 for a single attempt without
 * waiting.
 * @param renew Whether to renew locks automatically while they are held.
 * @param minHold Minimum time for which a lock remains unavailable to other callers,
 * measured from acquisition.
 * @param maxHold Time after which a lock is no longer renewed, measured from acquisition.
 * A holder that is stuck then loses the lock. Does not apply to a java.util.concurrent
 * Lock or to Spring Integration locks, which only use the max-hold of their lock name.
 * @param leakDetectionThreshold Hold time after which a lock is logged as a possible
 * leak, with the stack traces of its holder and of the acquisition. Captures a stack
 * trace for each lease. Use 0 to disable leak detection.
 * @param locks Settings of individual locks, by lock name. They take precedence over the
 * attributes of the annotation.
 * @param handoff Settings for passing a lock between the callers of one instance.
 * @param recheck Interval at which a waiting instance polls the store, in case a
 * notification was lost. Must not exceed half of the reservation.
 * @param reservation Time for which a released lock is reserved for the next waiting
 * instance.
 * @param commandTimeout Timeout for a command to the store. The effective timeout is at
 * most a sixth of the ttl.
 * @param instanceId Name that identifies this instance as a holder or waiter. A random
 * suffix is appended to make it unique. Defaults to the host name and process id.
 * @param deadlockDetection Settings of deadlock detection.
 * @param shutdown Settings for application shutdown.
 * @param transaction Settings of the integration with transactions.
 * @param redis Settings of the Redis store.
 * @param memory Settings of the in-memory store.
 * @param maxWaiters Maximum number of callers of this instance that wait for the locks of
 * one store. Further callers are rejected instead of waiting.
 * @param defaultName Name of all annotated locks that have a key and no name, so that the
 * key alone identifies the lock. By default, such a lock is named after its method.
 * @param backgroundRelease Whether to release locks without waiting for the reply of the
 * store. A lock loss that only the reply reveals is then logged instead of thrown.
 */
@ConfigurationProperties("distributed-lock")
public record DistributedLockProperties(@DefaultValue("true") boolean enabled, @Nullable String store,
		@DefaultValue("30s") Duration ttl, @DefaultValue("3s") Duration waitTime, @DefaultValue("true") boolean renew,
		@DefaultValue("0s") Duration minHold, @DefaultValue("1h") Duration maxHold,
		@DefaultValue("0s") Duration leakDetectionThreshold, @DefaultValue Map<String, Lock> locks,
		@DefaultValue Handoff handoff, @DefaultValue("400ms") Duration recheck,
		@DefaultValue("1s") Duration reservation, @DefaultValue("1s") Duration commandTimeout,
		@Nullable String instanceId, @DefaultValue DeadlockDetection deadlockDetection, @DefaultValue Shutdown shutdown,
		@DefaultValue Transaction transaction, @DefaultValue Redis redis, @DefaultValue Memory memory,
		@DefaultValue("200000") int maxWaiters, @Nullable String defaultName,
		@DefaultValue("false") boolean backgroundRelease) {

	/**
	 * Checks the properties, each and together.
	 * @throws IllegalArgumentException if one is out of range; the message says what to
	 * type
	 */
	public DistributedLockProperties {
		locks = Map.copyOf(locks);
		checkLeakThreshold("distributed-lock", leakDetectionThreshold);
		locks.forEach((name, lock) -> checkLeakThreshold("distributed-lock.locks." + Printable.of(name),
				lock.leakDetectionThreshold()));
		checkEngineDuration("distributed-lock.recheck", recheck);
		Times.requirePositive("distributed-lock.reservation", reservation);
		checkEngineDuration("distributed-lock.command-timeout", commandTimeout);
		if (maxWaiters < 1) {
			throw new IllegalArgumentException(
					"distributed-lock.max-waiters is " + maxWaiters + ". Use 1 or more; the default is 200000.");
		}
		if (recheck.multipliedBy(2).compareTo(reservation) > 0) {
			throw new IllegalArgumentException("distributed-lock.recheck is " + recheck.toMillis()
					+ "ms, which is more than half of distributed-lock.reservation (" + reservation.toMillis()
					+ "ms). A waiting instance could miss its reservation if a notification is lost."
					+ " Reduce recheck or increase reservation.");
		}
		LockSettings defaults = settings("distributed-lock", () -> settings(ttl, waitTime, renew, minHold, maxHold));
		locks.forEach((name, lock) -> settings("distributed-lock.locks." + Printable.of(name),
				() -> lock.checked().orElse(defaults)));
	}

	private static void checkLeakThreshold(String where, @Nullable Duration threshold) {
		if (threshold != null && (threshold.isNegative() || threshold.compareTo(LockSettings.MAX_DURATION) > 0)) {
			throw new IllegalArgumentException(
					where + ".leak-detection-threshold is " + threshold + ". It must be between 0 and "
							+ LockSettings.MAX_DURATION.toDays() + " days. Use 0 to disable leak detection.");
		}
	}

	private static void checkEngineDuration(String name, Duration value) {
		Times.requirePositive(name, value);
		if (value.compareTo(LockSettings.MAX_DURATION) > 0) {
			throw new IllegalArgumentException(
					name + " is " + value + ". It must not exceed " + LockSettings.MAX_DURATION.toDays() + " days.");
		}
	}

	private static LockSettings settings(String where, Supplier<LockSettings> settings) {
		try {
			return settings.get();
		}
		catch (IllegalArgumentException ex) {
			// Without the cause, which would be shown instead and names no property.
			throw new IllegalArgumentException(where + ": " + ex.getMessage());
		}
	}

	/**
	 * Returns what holds for all locks.
	 * @return the settings, all given but the store
	 */
	public LockSettings toSettings() {
		return settings(this.ttl, this.waitTime, this.renew, this.minHold, this.maxHold)
			.withBackgroundRelease(this.backgroundRelease);
	}

	private static LockSettings settings(Duration ttl, Duration waitTime, boolean renew, Duration minHold,
			Duration maxHold) {
		return LockSettings.DEFAULTS.withTtl(ttl)
			.withWaitTime(waitTime)
			.withRenew(renew)
			.withMinHold(null)
			.withMaxHold(maxHold)
			.withMinHold(minHold);
	}

	/**
	 * Returns what holds for single locks.
	 * @return the settings by lock name
	 */
	public Map<String, LockSettings> toLockSettings() {
		Map<String, LockSettings> settings = new LinkedHashMap<>();
		this.locks.forEach((name, lock) -> settings.put(name, lock.toSettings()));
		return settings;
	}

	/**
	 * Returns what is decided about single locks, whatever the code asks for.
	 * @return gives the policy of a lock name, or null if nothing is decided about any
	 */
	public @Nullable Function<String, LockPolicy> toPolicies() {
		Map<String, LockPolicy> policies = new LinkedHashMap<>();
		this.locks.forEach((name, lock) -> policies.put(name, lock.toPolicy()));
		if (policies.values().stream().allMatch(LockPolicy.DEFAULT::equals)) {
			return null;
		}
		return (name) -> LockNames.entryFor(name, policies.keySet()).map(policies::get).orElse(LockPolicy.DEFAULT);
	}

	/**
	 * Finds the entry of a lock, whose name may be written as property names are.
	 * @param name name of the lock
	 * @return its entry, if it has one
	 */
	public Optional<Lock> entryFor(String name) {
		return LockNames.entryFor(name, this.locks.keySet()).map(this.locks::get);
	}

	/**
	 * Finds the time after which a lock is taken for a leak.
	 * @param name name of the lock
	 * @return its own threshold or that of all locks, zero if there is none
	 */
	public Duration leakDetectionThresholdOf(String name) {
		// A marker is held as long as the lock of its job, which is reported itself.
		if (name.equals(Markers.NAME)) {
			return LockSettings.MAX_DURATION;
		}
		return entryFor(name).map(Lock::leakDetectionThreshold).orElse(this.leakDetectionThreshold);
	}

	/**
	 * Settings of one lock. What is left out comes from the annotation, then from the
	 * settings of all locks.
	 *
	 * @param ttl Time after which the lock expires if its instance crashes or cannot
	 * reach the store.
	 * @param waitTime Maximum time to wait for the lock. Use 0 for a single attempt
	 * without waiting.
	 * @param renew Whether to renew the lock automatically while it is held.
	 * @param minHold Minimum time for which the lock remains unavailable to other
	 * callers, measured from acquisition.
	 * @param maxHold Time after which the lock is no longer renewed, measured from
	 * acquisition.
	 * @param keepFor Time for which the lock remains unavailable if the method completes
	 * normally, measured from acquisition.
	 * @param fair Whether to use a fair lock, which the callers of all instances acquire
	 * in FIFO order.
	 * @param permits Maximum number of concurrent holders across all instances. A value
	 * greater than 1 makes the lock a semaphore.
	 * @param shed Whether to enable load shedding, which immediately rejects callers that
	 * are unlikely to acquire the lock within their wait time.
	 * @param store Name of the store to use for the lock.
	 * @param adaptiveTtl Settings for adapting the ttl to the observed hold time. Only
	 * for locks that are not renewed.
	 * @param onOutage Behavior while the store is unavailable. With "local", callers
	 * acquire a lock that applies only within their instance.
	 * @param leakDetectionThreshold Hold time after which the lock is logged as a
	 * possible leak. Use 0 to disable leak detection.
	 * @param needs Requirements of the lock. The lock advisor warns if the settings or
	 * the store do not meet them.
	 * @param backgroundRelease Whether to release the lock without waiting for the reply
	 * of the store. A lock loss that only the reply reveals is then logged instead of
	 * thrown.
	 * @param forgetEarlierReads Whether data that JPA or MyBatis cached before the lock
	 * was acquired is read again. Disable it only for a lock that protects no such data.
	 * Does not affect the snapshot check.
	 */
	public record Lock(@Nullable Duration ttl, @Nullable Duration waitTime, @Nullable Boolean renew,
			@Nullable Duration minHold, @Nullable Duration maxHold, @Nullable Duration keepFor, @Nullable Boolean fair,
			@Nullable Integer permits, @Nullable Boolean shed, @Nullable String store,
			@Nullable AdaptiveTtlProperties adaptiveTtl, @DefaultValue("fail") OnOutage onOutage,
			@Nullable Duration leakDetectionThreshold, @DefaultValue Needs needs, @Nullable Boolean backgroundRelease,
			@Nullable Boolean forgetEarlierReads) {

		public Lock {
			store = (store != null) ? store.strip() : null;
		}

		public LockSettings checked() {
			if (toPolicy().adaptiveTtl() != null && Boolean.TRUE.equals(this.renew)) {
				throw new IllegalArgumentException(
						"adaptive-ttl only applies to locks that are not renewed, but renew is true."
								+ " Set renew to false, or remove adaptive-ttl."
								+ " A renewed lock does not need a longer ttl, regardless of how long it is held.");
			}
			boolean needsStore = this.keepFor != null || Boolean.TRUE.equals(this.fair)
					|| (this.permits != null && this.permits > 1) || (this.minHold != null && !this.minHold.isZero());
			if (this.onOutage == OnOutage.LOCAL && needsStore) {
				throw new IllegalArgumentException(
						"on-outage is local, which cannot be combined with keep-for, fair, permits or"
								+ " min-hold, because they require the store. Remove either on-outage or those settings.");
			}
			return toSettings();
		}

		LockPolicy toPolicy() {
			AdaptiveTtlProperties adaptive = this.adaptiveTtl;
			return new LockPolicy((adaptive != null && adaptive.enabled())
					? new AdaptiveTtl(adaptive.min(), adaptive.max(), adaptive.margin()) : null, this.onOutage);
		}

		LockSettings toSettings() {
			return new LockSettings(this.ttl, this.waitTime, this.renew, this.minHold, this.maxHold, this.keepFor,
					this.fair, this.permits, this.shed, this.store, this.backgroundRelease);
		}

	}

	/**
	 * What an application needs of a lock. It changes nothing in how the lock works.
	 *
	 * @param critical Whether two concurrent holders would cause a loss of money or data,
	 * rather than only duplicate work.
	 * @param maxWait Longest acceptable time for a caller to wait for the lock.
	 * @param survive Store failures that the lock must tolerate.
	 */
	public record Needs(@DefaultValue("false") boolean critical, @Nullable Duration maxWait,
			@DefaultValue Set<StoreFailure> survive) {

	}

	/**
	 * A failure of a store that a lock may have to survive.
	 */
	public enum StoreFailure {

		/** The server restarts, and the lock remains held. */
		RESTART,

		/** A replica is promoted to primary, and the lock remains held. */
		FAILOVER,

		/** The store is unavailable, and callers continue to run. */
		OUTAGE

	}

	/**
	 * How the ttl of a lock follows the time for which it is held.
	 *
	 * @param enabled Whether to enable the adaptive ttl, which is the 99.9th percentile
	 * of the recent hold times of this instance, multiplied by the margin. The configured
	 * ttl applies until 100 hold times have been recorded.
	 * @param min Lower limit of the adaptive ttl.
	 * @param max Upper limit of the adaptive ttl.
	 * @param margin Factor by which the observed hold time is multiplied.
	 */
	public record AdaptiveTtlProperties(@DefaultValue("false") boolean enabled, @DefaultValue("1s") Duration min,
			@DefaultValue("5m") Duration max, @DefaultValue("2") double margin) {
	}

	/**
	 * How callers of one instance hand a lock to each other.
	 *
	 * @param leases Maximum number of consecutive leases of one instance before the lock
	 * passes to another instance. May be exceeded while no other instance is waiting. Use
	 * 1 to disable local handoff.
	 * @param time Maximum time for which an instance passes a lock between its callers
	 * before the lock passes to another instance.
	 */
	public record Handoff(@DefaultValue("64") int leases, @DefaultValue("50ms") Duration time) {

		/**
		 * Checks the properties.
		 * @throws IllegalArgumentException if one is out of range
		 */
		public Handoff {
			if (leases < 1) {
				throw new IllegalArgumentException("distributed-lock.handoff.leases is " + leases
						+ ". It must be at least 1. Use 1 to disable local handoff.");
			}
			checkEngineDuration("distributed-lock.handoff.time", time);
		}

	}

	/**
	 * How callers that wait for each other are found, in this instance and over several.
	 *
	 * @param enabled Whether to enable deadlock detection. In a deadlock, the caller that
	 * began to wait last receives a DeadlockDetectedException.
	 * @param threshold Time that a caller that already holds a lock waits before it
	 * checks for a deadlock.
	 */
	public record DeadlockDetection(@DefaultValue("true") boolean enabled, @DefaultValue("50ms") Duration threshold) {

		/**
		 * Checks the properties.
		 * @throws IllegalArgumentException if one is out of range
		 */
		public DeadlockDetection {
			if (threshold.compareTo(Duration.ofMillis(1)) < 0 || threshold.compareTo(LockSettings.MAX_DURATION) > 0) {
				throw new IllegalArgumentException("distributed-lock.deadlock-detection.threshold is " + threshold
						+ ". It must be between 1ms and " + LockSettings.MAX_DURATION.toDays()
						+ " days. The default is 50ms."
						+ " To disable deadlock detection, set distributed-lock.deadlock-detection.enabled=false.");
			}
		}

	}

	/**
	 * How locks end with the application.
	 *
	 * @param timeout Maximum time to wait at shutdown for held locks to be released. Also
	 * limits the wait time of callers during shutdown. Should be shorter than
	 * spring.lifecycle.timeout-per-shutdown-phase.
	 * @param reorderBeans Whether to destroy the application's beans before the lock
	 * stores, so that destroy methods and queued tasks can acquire locks. If false,
	 * locking stops before any bean is destroyed.
	 */
	public record Shutdown(@DefaultValue("20s") Duration timeout, @DefaultValue("true") boolean reorderBeans) {

		/**
		 * Checks the properties.
		 * @throws IllegalArgumentException if one is out of range
		 */
		public Shutdown {
			if (timeout.isNegative()) {
				throw new IllegalArgumentException("distributed-lock.shutdown.timeout is " + timeout
						+ ". It must not be negative. Use 0 to shut down without waiting.");
			}
		}

	}

	/**
	 * How locks and transactions go together.
	 *
	 * @param onActiveTransaction Behavior when a locked method or LockTemplate acquires a
	 * lock inside an existing transaction.
	 * @param commitMargin Minimum time that must remain before a lock expires when a
	 * transaction under the lock commits. If less time remains, the transaction is rolled
	 * back.
	 * @param forgetEarlierReads Whether data that JPA or MyBatis cached before a lock was
	 * acquired is read again from the database under the lock.
	 * @param releaseIdleConnection Whether a thread that requests a lock releases the
	 * database connection that JPA holds for it outside a transaction, for example with
	 * spring.jpa.open-in-view. Enable it only if requests set no tenant or other state on
	 * their connection. Must be set if open-in-view is used with a routing data source.
	 */
	public record Transaction(@DefaultValue("defer") OnActiveTransaction onActiveTransaction,
			@DefaultValue("100ms") Duration commitMargin, @DefaultValue("true") boolean forgetEarlierReads,
			@DefaultValue("false") boolean releaseIdleConnection) {

		/**
		 * Checks the properties.
		 * @throws IllegalArgumentException if one is out of range
		 */
		public Transaction {
			if (commitMargin.isNegative() || commitMargin.compareTo(LockSettings.MIN_TTL.dividedBy(2)) > 0) {
				throw new IllegalArgumentException(
						"distributed-lock.transaction.commit-margin is " + commitMargin.toMillis()
								+ "ms. It must be between 0 and " + LockSettings.MIN_TTL.dividedBy(2).toMillis()
								+ "ms. With a larger margin, transactions under a lock"
								+ " with a short ttl could never commit.");
			}
		}

	}

	/**
	 * Settings of the store within this JVM.
	 *
	 * @param enabled Whether to enable the in-memory store, also alongside other stores.
	 * By default, it is enabled only if distributed-lock.store is "memory".
	 */
	public record Memory(@Nullable Boolean enabled) {
	}

	/**
	 * Settings of the Redis store.
	 *
	 * @param enabled Whether to enable the Redis store when Redis is configured. By
	 * default, it is enabled unless distributed-lock.store is "memory". If Redlock nodes
	 * are configured, it is enabled by default only if distributed-lock.store is "redis"
	 * or a URL is set.
	 * @param prefix Prefix of all Redis keys and channels.
	 * @param waitReplicas Replicas that an acquisition waits for. With "online", it waits
	 * for the replicas that are online, and succeeds without a replica that does not
	 * respond. With a number, it fails if fewer replicas acknowledge it. With 0, it does
	 * not wait.
	 * @param replicaTimeout Maximum time to wait for replicas to acknowledge an
	 * acquisition. Must be shorter than the command timeout if wait-replicas is a
	 * positive number.
	 * @param url URL of a standalone Redis server that is used only for locks, for
	 * example "redis://locks.example.com:6379/0". The "rediss" scheme enables TLS. If not
	 * set, locks use the Redis of the application.
	 * @param username Login user of the dedicated server. Requires a URL without
	 * credentials.
	 * @param password Login password of the dedicated server. Requires a URL without
	 * credentials.
	 * @param ssl SSL settings of the connections to the dedicated server.
	 * @param startWhenUnavailable Whether the application starts while Redis is
	 * unavailable. The store then connects in the background, and locks behave as in any
	 * other outage until it has connected.
	 */
	public record Redis(@Nullable Boolean enabled, @DefaultValue("lock:") String prefix,
			@DefaultValue("online") String waitReplicas, @DefaultValue("500ms") Duration replicaTimeout,
			@Nullable String url, @Nullable String username, @Nullable String password, @DefaultValue Ssl ssl,
			@DefaultValue("false") boolean startWhenUnavailable) {

		private static final String ONLINE = "online";

		/**
		 * Checks the properties.
		 * @throws IllegalArgumentException if one cannot be used
		 */
		public Redis {
			url = StringUtils.hasText(url) ? url : null;
			username = StringUtils.hasLength(username) ? username : null;
			password = StringUtils.hasLength(password) ? password : null;
			RedisPrefix.check("distributed-lock.redis.prefix", prefix);
			waitReplicas = waitReplicas.trim().toLowerCase(Locale.ROOT);
			if (!waitReplicas.equals(ONLINE) && !waitReplicas.matches("\\d{1,3}")) {
				throw new IllegalArgumentException("distributed-lock.redis.wait-replicas is '" + waitReplicas
						+ "', which is not supported. Use 'online' (the default) to wait for the replicas that are"
						+ " online, a number from 1 to 999 to fail an acquisition that fewer replicas acknowledge,"
						+ " or 0 to never wait, which is fastest.");
			}
			Times.requirePositive("distributed-lock.redis.replica-timeout", replicaTimeout);
		}

		/**
		 * Returns the number of replicas that must acknowledge an acquisition.
		 * @return the number, or empty for {@code online}
		 */
		public OptionalInt replicas() {
			return this.waitReplicas.equals(ONLINE) ? OptionalInt.empty()
					: OptionalInt.of(Integer.parseInt(this.waitReplicas));
		}

		// Omits the connection settings, which contain credentials.
		@Override
		public String toString() {
			return "Redis[enabled=" + this.enabled + ", prefix=" + this.prefix + ", waitReplicas=" + this.waitReplicas
					+ ", replicaTimeout=" + this.replicaTimeout + ", startWhenUnavailable=" + this.startWhenUnavailable
					+ "]";
		}

		/**
		 * SSL settings of the dedicated server.
		 *
		 * @param bundle SSL bundle name. Enables TLS, and requires a URL. If not set, a
		 * "rediss" URL uses the default certificates of the JVM.
		 */
		public record Ssl(@Nullable String bundle) {

			/**
			 * Treats an empty name as not set.
			 */
			public Ssl {
				bundle = StringUtils.hasText(bundle) ? bundle : null;
			}

		}

	}

}
