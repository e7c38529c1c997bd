package io.distributedlock.compatibility;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.MultiLease;
import io.distributedlock.engine.LockEngine;

/**
 * One instance of an application, of whichever version is on its class path: threads that
 * take locks of every kind, one or two at once. It says "ready", begins when it is told,
 * and in the end prints what it held.
 */
final class Instance {

	/** The load with which many threads use only one semaphore. */
	static final String SEMAPHORE = "semaphore";

	private static final int THREADS = 6;

	private static final int SEMAPHORE_THREADS = 24;

	/** In nanoseconds. */
	private static final int LONGEST_WORK = 2_000_000;

	private static final Duration PATIENCE = Duration.ofSeconds(15);

	private final String name;

	private final LockEngine locks;

	private final Duration ttl;

	private final Queue<Hold> holds = new ConcurrentLinkedQueue<>();

	private Instance(String name, LockEngine locks, Duration ttl) {
		this.name = name;
		this.locks = locks;
		this.ttl = ttl;
	}

	/**
	 * Runs an instance.
	 * @param args its name, store and address, the ttl of its locks, how long it runs, a
	 * seed, and the load
	 * @throws Exception if a lock could not be had
	 */
	public static void main(String[] args) throws Exception {
		// The remaining threads would keep the JVM alive, and the test would never end.
		Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> {
			thread.getThreadGroup().uncaughtException(thread, failure);
			System.exit(1);
		});
		try (LockEngine locks = Store.valueOf(args[1]).open(args[2])) {
			Instance instance = new Instance(args[0], locks, Duration.parse(args[3]));
			for (Kind kind : Kind.values()) {
				instance.hold(kind, 0, 0);
			}
			System.out.println("ready");
			System.in.read();
			instance.run(Duration.parse(args[4]), Long.parseLong(args[5]), args[6].equals(SEMAPHORE));
			instance.holds.forEach((hold) -> System.out.println(hold.line()));
		}
		System.out.println("done");
		// Clients of stores may leave threads behind.
		System.exit(0);
	}

	private void run(Duration time, long seed, boolean semaphore) throws Exception {
		int count = semaphore ? SEMAPHORE_THREADS : THREADS;
		ExecutorService threads = Executors.newFixedThreadPool(count);
		long end = System.nanoTime() + time.toNanos();
		List<Future<?>> all = new ArrayList<>();
		for (int i = 0; i < count; i++) {
			Random random = new Random(seed + i);
			all.add(threads.submit(() -> {
				while (System.nanoTime() < end) {
					if (semaphore) {
						hold(Kind.PERMIT, 0, random.nextInt(LONGEST_WORK));
					}
					else {
						holdSomething(random);
					}
				}
			}));
		}
		for (Future<?> each : all) {
			each.get();
		}
		threads.shutdown();
	}

	private void holdSomething(Random random) {
		Kind[] kinds = Kind.values();
		int choice = random.nextInt(kinds.length + 1);
		if (choice == kinds.length) {
			holdTwo(random.nextInt(LONGEST_WORK));
		}
		else {
			hold(kinds[choice], random.nextInt(Kind.KEYS), random.nextInt(LONGEST_WORK));
		}
	}

	/** A writer goes on reading for as long again. */
	private void hold(Kind kind, int key, int work) {
		Lease further = null;
		try (Lease lease = this.locks.acquire(patient(kind.request(key)))) {
			record(kind, lease, work);
			if (kind == Kind.WRITE) {
				further = this.locks.acquire(patient(Kind.READ.request(key)));
			}
		}
		if (further != null) {
			record(Kind.READ, further, work);
			further.close();
		}
	}

	private void holdTwo(int work) {
		try (MultiLease leases = this.locks
			.acquireAll(List.of(patient(Kind.PLAIN.request(0)), patient(Kind.PLAIN.request(1))))) {
			long since = System.nanoTime();
			LockSupport.parkNanos(work);
			long until = System.nanoTime();
			leases.leases().forEach((lease) -> add(Kind.PLAIN, lease, since, until));
		}
	}

	private LockRequest patient(LockRequest request) {
		return request.withWaitTime(PATIENCE).withTtl(this.ttl);
	}

	private void record(Kind kind, Lease lease, int work) {
		long since = System.nanoTime();
		LockSupport.parkNanos(work);
		add(kind, lease, since, System.nanoTime());
	}

	private void add(Kind kind, Lease lease, long since, long until) {
		lease.assertHeld();
		this.holds.add(new Hold(this.name, kind, lease.key().toString(), lease.fencingToken(), since, until));
	}

}
