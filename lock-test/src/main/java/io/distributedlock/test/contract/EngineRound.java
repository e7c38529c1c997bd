package io.distributedlock.test.contract;

import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

import io.distributedlock.Lease;
import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockKey;
import io.distributedlock.LockMode;
import io.distributedlock.test.contract.EngineSearch.Instance;
import io.distributedlock.test.contract.Promise.Subject;

/**
 * The keys that a few {@linkplain RandomApiCaller callers} share for about a second. It
 * compares what their leases report with what the store has.
 */
final class EngineRound {

	private final String id = UUID.randomUUID().toString().substring(0, 13);

	private final Faults faults;

	private final LongAdder checks;

	private final Set<Forced> forced = ConcurrentHashMap.newKeySet();

	private final Set<Lease> unconfirmed = ConcurrentHashMap.newKeySet();

	private final Queue<KeptPeriod> keptPeriods = new ConcurrentLinkedQueue<>();

	private final AtomicInteger firstKey = new AtomicInteger();

	EngineRound(Faults faults, LongAdder checks) {
		this.faults = faults;
		this.checks = checks;
	}

	String id() {
		return this.id;
	}

	Faults faults() {
		return this.faults;
	}

	/** Returns one of the keys that are in use. */
	LockKey key(int index) {
		return LockKey.of("round", this.id, this.firstKey.get() + index);
	}

	/** Continues with another key, because the first one may stay locked for long. */
	void nextKey() {
		this.firstKey.incrementAndGet();
	}

	/**
	 * Records a force release. It may end any lease of the instance, because consecutive
	 * leases share a lock record, and any read lock, because readers share tokens.
	 */
	void forcing(Instance instance, LockKey key) {
		this.forced.add(new Forced(instance, key));
	}

	private boolean mayBeForced(Instance instance, LockKey key, Subject subject) {
		return this.forced.stream()
			.anyMatch((release) -> release.key().equals(key)
					&& (release.instance() == instance || subject == Subject.READ_LOCK));
	}

	void releaseUnconfirmed(Lease lease) {
		this.unconfirmed.add(lease);
	}

	boolean isReleaseConfirmed(Lease lease) {
		return !this.unconfirmed.contains(lease);
	}

	void kept(Instance instance, LockKey key, Promise promise) {
		this.keptPeriods.add(new KeptPeriod(instance, key, promise));
		verify(instance, key, promise, () -> true);
	}

	void verify(Instance instance, Lease lease) {
		long until = System.nanoTime() + lease.remaining().toNanos();
		Subject subject = (lease.mode() == LockMode.READ) ? Subject.READ_LOCK : Subject.LOCK;
		verify(instance, lease.key(), new Promise(instance.name(), lease.fencingToken(), subject, until),
				lease::isHeld);
	}

	void verify(Instance instance, LockKey key, Promise promise, BooleanSupplier stillValid) {
		if (promise.until() - System.nanoTime() <= 0 || mayBeForced(instance, key, promise.subject())) {
			return;
		}
		inspect(instance, key).ifPresent((lock) -> {
			Optional<Duration> remaining = lock.flatMap(promise::remainingIn);
			if (stillValid.getAsBoolean() && !mayBeForced(instance, key, promise.subject())) {
				promise.verify(remaining.orElse(Duration.ZERO), System.nanoTime(), key + " " + lock);
				this.checks.increment();
			}
		});
	}

	/** Returns the store's reply, or empty if the inspection has failed. */
	private static Optional<Optional<StoredLock>> inspect(Instance instance, LockKey key) {
		for (int tries = 1;; tries++) {
			Optional<Optional<StoredLock>> reply = Commands.outcome(instance.store().inspect(key, Commands.TIMEOUT),
					Commands.TIMEOUT);
			// Redlock shows no lock while a command has reached only some of its servers.
			if (reply.filter(Optional::isEmpty).isEmpty() || tries == 3) {
				return reply;
			}
			LockSupport.parkNanos(Faults.COMMAND_TIMEOUT.toNanos());
		}
	}

	/**
	 * Verifies the kept periods while the engines repeat releases and abandon attempts.
	 */
	void verifyKeptPeriodsDuringCleanup() {
		for (int i = 0; i < 2 && !this.keptPeriods.isEmpty(); i++) {
			LockSupport.parkNanos(Faults.COMMAND_TIMEOUT.toNanos());
			this.keptPeriods.forEach((kept) -> verify(kept.instance(), kept.key(), kept.promise(), () -> true));
		}
	}

	private record Forced(Instance instance, LockKey key) {
	}

	private record KeptPeriod(Instance instance, LockKey key, Promise promise) {
	}

}
