package io.distributedlock.test.contract;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionException;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

import io.distributedlock.DetachedLock;
import io.distributedlock.DetachedLocks;
import io.distributedlock.Lease;
import io.distributedlock.LockException;
import io.distributedlock.LockMode;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.LockStoreException;
import io.distributedlock.MultiLease;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spi.DetachedLockStore;
import io.distributedlock.spi.SharedLockStore;
import io.distributedlock.test.contract.EngineSearch.Instance;
import io.distributedlock.test.contract.Promise.Subject;

/**
 * A thread that uses the whole API of an engine at random, and has its leases verified
 * after each call.
 */
final class RandomApiCaller implements Runnable {

	private static final Duration ROUND = Duration.ofMillis(600);

	/** Leases with the first ttl are renewed or expire during a round. */
	private static final List<Duration> SHORT_TTLS = List.of(Duration.ofMillis(500), Duration.ofMillis(900));

	private static final List<Duration> LONG_TTLS = List.of(Duration.ofSeconds(3), Duration.ofSeconds(3),
			Duration.ofSeconds(10));

	private static final List<Duration> EXTENSIONS = List.of(Duration.ofSeconds(2), Duration.ofSeconds(8),
			Duration.ofSeconds(20));

	private static final List<Duration> PERIODS = List.of(Duration.ofMillis(150), Duration.ofSeconds(3),
			Duration.ofSeconds(10));

	private final SplittableRandom random;

	private final EngineRound round;

	private final Instance instance;

	private final CallerKind kind;

	private final List<Call> calls;

	private final List<Duration> ttls;

	private RandomApiCaller(SplittableRandom random, EngineRound round, Instance instance, CallerKind kind,
			List<Call> calls, List<Duration> ttls) {
		this.random = random;
		this.round = round;
		this.instance = instance;
		this.kind = kind;
		this.calls = calls;
		this.ttls = ttls;
	}

	/** Creates callers that are similar enough to pass locks to each other. */
	static List<Runnable> create(SplittableRandom random, EngineRound round, List<Instance> instances) {
		List<CallerKind> kinds = CallerKind.of(instances.get(0).store())
			.stream()
			.filter((kind) -> kind != CallerKind.ONLY_ONE)
			.toList();
		CallerKind usual = (random.nextInt(4) != 0) ? SearchLength.pick(random, kinds) : CallerKind.PLAIN;
		List<Call> calls = Stream.generate(() -> SearchLength.pick(random, List.of(Call.values()))).limit(3).toList();
		List<Duration> ttls = (random.nextInt(4) != 0) ? LONG_TTLS : SHORT_TTLS;
		List<Runnable> callers = new ArrayList<>();
		for (int i = random.nextInt(2, 5); i > 0; i--) {
			CallerKind kind = (random.nextInt(5) != 0) ? usual : SearchLength.pick(random, kinds);
			callers.add(new RandomApiCaller(random.split(), round, SearchLength.pick(random, instances), kind, calls,
					ttls));
		}
		return callers;
	}

	@Override
	public void run() {
		long start = System.nanoTime();
		while (System.nanoTime() - start < ROUND.toNanos()) {
			try {
				call(pick(this.calls));
			}
			catch (LockException expected) {
				if (this.random.nextInt(3) == 0) {
					this.round.nextKey();
				}
				pause();
			}
		}
	}

	private void call(Call call) {
		LockRequest request = request(0);
		switch (call) {
			case SINGLE -> single(request);
			case ASYNCHRONOUS -> asynchronous(request);
			case SEVERAL -> several(request);
			case MIN_HOLD, KEEP -> keep(request, call == Call.KEEP);
			case DOWNGRADE -> downgrade(request);
			case DETACHED -> detached(request);
			case FORCE_RELEASE -> forceRelease(request);
		}
	}

	private LockRequest request(int key) {
		LockSettings settings = LockSettings.NONE.withBackgroundRelease(this.random.nextInt(4) == 0);
		return this.kind.of(LockRequest.of(this.round.key(key), settings))
			.withTtl(pick(this.ttls))
			.withRenew(this.random.nextInt(4) != 0)
			.withWaitTime(Duration.ofMillis((this.random.nextInt(8) != 0) ? 200 : 0));
	}

	private void single(LockRequest request) {
		try (Lease lease = engine().acquire(request)) {
			work(lease, request);
		}
	}

	private void asynchronous(LockRequest request) {
		try (Lease lease = engine().acquireAsync(request).join()) {
			work(lease, request.withOwner(lease.owner()));
			lease.releaseAsync();
		}
		catch (CompletionException ex) {
			throw (ex.getCause() instanceof LockException cause) ? cause : ex;
		}
	}

	private void several(LockRequest request) {
		try (MultiLease all = engine().acquireAll(List.of(request, request(1)))) {
			work(all.lease(request.key()), request);
			all.leases().forEach(this::verify);
		}
	}

	private void keep(LockRequest request, boolean afterSuccess) {
		Duration period = pick(PERIODS);
		LockRequest writing = request.withMode(LockMode.WRITE);
		long periodEnd = System.nanoTime() + period.toNanos();
		try (Lease lease = engine().acquire(afterSuccess ? writing.withKeepFor(period) : writing.withMinHold(period))) {
			work(lease, writing);
			if (afterSuccess) {
				lease.keep();
			}
			long leaseEnd = System.nanoTime() + lease.remaining().toNanos();
			this.round.nextKey();
			if (lease.release()) {
				// Without a reply, only the lock's own ttl protects the period.
				long until = (this.round.isReleaseConfirmed(lease) || periodEnd - leaseEnd < 0) ? periodEnd : leaseEnd;
				this.round.kept(this.instance, lease.key(),
						new Promise(this.instance.name(), lease.fencingToken(), Subject.KEPT_PERIOD, until));
			}
		}
	}

	private void downgrade(LockRequest request) {
		if (this.kind.isShared() || !(this.instance.store() instanceof SharedLockStore)) {
			single(request);
			return;
		}
		LockRequest reading = request.withFair(false).withMode(LockMode.READ);
		try (Lease writer = engine().acquire(request); Lease reader = engine().acquire(reading)) {
			work(writer, request);
			writer.release();
			work(reader, reading);
		}
	}

	private void detached(LockRequest ordinary) {
		if (!(this.instance.store() instanceof DetachedLockStore)) {
			single(ordinary);
			return;
		}
		DetachedLocks locks = engine().detachedLocks();
		LockRequest request = LockRequest.of(ordinary.key(), LockSettings.NONE).withTtl(pick(this.ttls));
		long calledAt = System.nanoTime();
		Optional<DetachedLock> lock = Optional.of(locks.acquire(request));
		String token = lock.get().token();
		try {
			for (int i = 0; i < 2 && lock.isPresent(); i++) {
				pause();
				this.round.verify(this.instance, request.key(), new Promise(this.instance.name(),
						lock.get().fencingToken(), Subject.LOCK, calledAt + lock.get().remaining().toNanos()),
						() -> true);
				calledAt = System.nanoTime();
				lock = this.random.nextBoolean() ? locks.renew(request, token) : locks.check(request, token);
			}
		}
		finally {
			locks.release(request, token);
		}
	}

	private void forceRelease(LockRequest request) {
		try (Lease lease = engine().acquire(request)) {
			work(lease, request);
			this.round.forcing(this.instance, lease.key());
			this.round.nextKey();
			engine().forceRelease(lease.key(), null, lease.fencingToken());
			pause();
		}
	}

	private void work(Lease lease, LockRequest request) {
		for (int i = this.random.nextInt(3); i > 0; i--) {
			try {
				switch (this.random.nextInt(3)) {
					case 0 -> lease.extend(pick(EXTENSIONS));
					case 1 -> engine().acquire(request.withTtl(pick(EXTENSIONS))).close();
					default -> verify(lease);
				}
			}
			catch (LockStoreException expected) {
				// The lease is still held until its previous deadline.
			}
			pause();
		}
		if (this.ttls == SHORT_TTLS && this.random.nextInt(4) == 0) {
			for (int i = 0; i < 7; i++) {
				verify(lease);
				LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
			}
		}
		verify(lease);
	}

	private void verify(Lease lease) {
		this.round.verify(this.instance, lease);
	}

	/** Stands for the critical section, during which late commands arrive. */
	private void pause() {
		LockSupport.parkNanos(Duration.ofMillis(this.random.nextInt(40)).toNanos());
	}

	private LockEngine engine() {
		return this.instance.engine();
	}

	private <T> T pick(List<T> choices) {
		return SearchLength.pick(this.random, choices);
	}

	private enum Call {

		SINGLE, ASYNCHRONOUS, SEVERAL, MIN_HOLD, KEEP, DOWNGRADE, DETACHED, FORCE_RELEASE

	}

}
