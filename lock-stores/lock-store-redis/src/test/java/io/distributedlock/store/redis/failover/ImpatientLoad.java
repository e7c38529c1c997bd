package io.distributedlock.store.redis.failover;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

import io.distributedlock.Lease;
import io.distributedlock.LockMode;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.LockTemplate;

/**
 * Two instances whose callers have a wait time of zero. Each instance acquires free locks
 * of every kind, holds other locks throughout, and requests those that its rival holds.
 */
final class ImpatientLoad implements AutoCloseable {

	private static final int HELD = 100;

	private static final int THREADS = 6;

	final Queue<String> failures = new ConcurrentLinkedQueue<>();

	final Queue<String> losses = new ConcurrentLinkedQueue<>();

	final Queue<String> secondHolders = new ConcurrentLinkedQueue<>();

	final AtomicLong calls = new AtomicLong();

	/** In milliseconds. */
	final AtomicLong longestCall = new AtomicLong();

	private final AtomicLong keys = new AtomicLong();

	private final List<Lease> held = new ArrayList<>();

	private final ExecutorService threads = Executors.newCachedThreadPool();

	volatile String step = "before the first step";

	ImpatientLoad(LockTemplate first, LockTemplate second) {
		start(first, hold(second));
		start(second, hold(first));
	}

	private List<Lease> hold(LockTemplate instance) {
		List<Lease> leases = new ArrayList<>();
		for (int i = 0; i < HELD; i++) {
			LockMode mode = (i % 4 == 0) ? LockMode.READ : LockMode.WRITE;
			leases.add(instance.acquire(newRequest("held").withMode(mode).withOwner(LockOwner.create("drill"))));
		}
		this.held.addAll(leases);
		return leases;
	}

	private void start(LockTemplate instance, List<Lease> ofRival) {
		for (int i = 0; i < THREADS; i++) {
			this.threads.submit(() -> repeat(() -> lockFreeKey(instance)));
		}
		this.threads.submit(() -> repeat(() -> requestHeldKey(instance, ofRival)));
	}

	private Void repeat(Runnable call) throws InterruptedException {
		while (!this.threads.isShutdown()) {
			Thread.sleep(ThreadLocalRandom.current().nextInt(30));
			long began = System.nanoTime();
			try {
				call.run();
			}
			catch (RuntimeException ex) {
				this.failures.add(this.step + ": " + ex);
			}
			this.calls.incrementAndGet();
			this.longestCall.accumulateAndGet(Duration.ofNanos(System.nanoTime() - began).toMillis(), Math::max);
		}
		return null;
	}

	private void lockFreeKey(LockTemplate instance) {
		release(instance.acquire(switch (ThreadLocalRandom.current().nextInt(6)) {
			case 0 -> newRequest("fair").withFair(true);
			case 1 -> newRequest("read").withMode(LockMode.READ);
			case 2 -> newRequest("permit").withPermits(2);
			case 3 -> newRequest("job").withMinHold(Duration.ofMillis(200));
			default -> newRequest("exclusive");
		}));
	}

	private void requestHeldKey(LockTemplate instance, List<Lease> leases) {
		Lease lease = leases.get(ThreadLocalRandom.current().nextInt(leases.size()));
		instance.tryAcquire(LockRequest.of(lease.key(), LockSettings.NONE).withWaitTime(Duration.ZERO))
			.ifPresent((second) -> {
				this.secondHolders.add(this.step + ": " + second.key());
				second.release();
			});
	}

	private LockRequest newRequest(String name) {
		return LockRequest.of(name, this.keys.incrementAndGet()).withWaitTime(Duration.ZERO);
	}

	private void release(Lease lease) {
		if (!lease.release()) {
			this.losses.add(this.step + ": " + lease.key());
		}
	}

	@Override
	public void close() {
		this.threads.shutdown();
		try {
			if (!this.threads.awaitTermination(30, TimeUnit.SECONDS)) {
				this.failures.add("A call did not return within 30 s");
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
		this.threads.shutdownNow();
		this.held.forEach(this::release);
	}

}
