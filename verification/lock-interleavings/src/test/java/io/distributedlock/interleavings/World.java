package io.distributedlock.interleavings;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.UnaryOperator;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.store.CommandBudget;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.InMemoryLockServer;
import io.distributedlock.test.InMemoryLockStore;
import org.pastalab.fray.runtime.Runtime;

/**
 * The server, engines and threads of one schedule, and the checks that all scenarios
 * share. Only one thread runs at a time, and no switch occurs at the plain fields of this
 * module. They therefore need no lock and add no interleavings.
 */
final class World {

	/** Shorter than the timers that would hide a lost wake-up (50 ms, 400 ms). */
	private static final Duration PROMPTLY = Duration.ofMillis(40);

	/** The time that timers may add after a thread has been stalled. */
	private static final Duration AFTER_STALL = Duration.ofSeconds(2);

	private final Schedule schedule;

	private final Probes probes;

	private final SplittableRandom random;

	private final InMemoryLockServer server;

	private final List<LockEngine> engines = new ArrayList<>();

	private final List<Connection> connections = new ArrayList<>();

	private final List<ScheduledThreadPoolExecutor> networks = new ArrayList<>();

	private final ScheduledThreadPoolExecutor delays;

	private final Map<Thread, CountDownLatch> threads = new LinkedHashMap<>();

	/** Not a HashMap, because Fray switches threads inside that class. */
	private final Map<String, Holders> holders = new TreeMap<>();

	private final Balance balance = new Balance();

	/** With 0, commands run on the caller's thread. With 2, they can be reordered. */
	private final int ioThreads;

	private final int handoffLeases;

	private final boolean listens;

	private Duration timeLimit = PROMPTLY;

	private Duration settlingTime = Duration.ofMillis(10);

	private boolean lossesExpected;

	private boolean queue = true;

	private Function<CommandKind, Fault> faults = (command) -> Fault.NONE;

	private long began;

	private Throwable failure;

	/** Identifies the interleaving up to the end of the checks. */
	long fingerprint;

	private volatile int resource;

	World(Schedule schedule) {
		this.schedule = schedule;
		this.probes = new Probes(schedule, this);
		this.random = new SplittableRandom(schedule.seed * 7919);
		this.ioThreads = choose(0, 1, 2);
		this.handoffLeases = choose(1, 2, 64, 64);
		this.listens = choose(true, true, false);
		this.server = InMemoryLockServer.builder().wallClock(() -> Instant.ofEpochSecond(0, System.nanoTime())).build();
		atomically(() -> network("delayed", 2));
		this.delays = this.networks.get(0);
	}

	/** Returns the first failure, or null if there is none. */
	Throwable run(Scenario scenario) {
		ErrorLog.world = this;
		this.probes.activate();
		try {
			this.began = System.nanoTime();
			scenario.script().run(this);
			join();
			if (this.failure == null) {
				checkNothingIsLeft();
			}
		}
		catch (Exception | AssertionError ex) {
			fail(ex);
		}
		Probes.deactivate();
		Throwable first = this.failure;
		// Executors end their threads in the order of identity hash codes.
		this.fingerprint = this.schedule.fingerprint;
		this.engines.forEach(LockEngine::close);
		this.networks.forEach(ScheduledThreadPoolExecutor::shutdown);
		return first;
	}

	/** Runs an action without a context switch. */
	static void atomically(Runnable action) {
		Runtime.onSkipScheduling("atomically");
		try {
			action.run();
		}
		finally {
			Runtime.onSkipSchedulingDone("atomically");
		}
	}

	// ---- Setup

	@SafeVarargs
	final <T> T choose(T... values) {
		return values[this.random.nextInt(values.length)];
	}

	LockEngine engine() {
		return engine(UnaryOperator.identity());
	}

	LockEngine engine(UnaryOperator<LockEngine.Builder> settings) {
		// Executors register in a static table, whose steps depend on garbage collection.
		atomically(() -> {
			String name = "instance-" + this.engines.size();
			InMemoryLockStore store = (this.ioThreads != 0)
					? this.server.connect(name, network(name, this.ioThreads), () -> Duration.ZERO)
					: this.server.connect(name);
			Connection connection = this.queue ? new FullConnection(store, this) : new Connection(store, this);
			LockEngine.Builder builder = LockEngine.builder()
				.store(connection)
				.handoff(this.handoffLeases, Duration.ofMillis(50));
			this.connections.add(connection);
			this.engines.add(settings.apply(this.listens ? builder.listener(this.balance) : builder).build());
		});
		return this.engines.get(this.engines.size() - 1);
	}

	LockEngine sameOrAnother(LockEngine engine) {
		return choose(true, false) ? engine : engine();
	}

	FullConnection connection(LockEngine engine) {
		return (FullConnection) this.connections.get(this.engines.indexOf(engine));
	}

	private ScheduledThreadPoolExecutor network(String name, int threads) {
		ScheduledThreadPoolExecutor network = new ScheduledThreadPoolExecutor(threads,
				(task) -> new Thread(task, name + "-io"));
		network.setRemoveOnCancelPolicy(true);
		network.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
		this.networks.add(network);
		return network;
	}

	/** Applies to the engines that are created afterwards. */
	void useStoreWithoutQueue() {
		this.queue = false;
	}

	/** Allows the threads to take this much virtual time. */
	void mayTake(Duration time) {
		this.timeLimit = time;
	}

	/** Allows background work to take this much virtual time before the final checks. */
	void settleFor(Duration time) {
		this.settlingTime = time;
	}

	/**
	 * Limits the virtual time for which a thread is stalled, so that short ttls suffice.
	 */
	void stallAtMost(Duration time) {
		this.probes.limitStall(time);
	}

	/** Applies until the threads of the scenario have ended. */
	void injectFaults(Function<CommandKind, Fault> faults) {
		this.faults = faults;
	}

	Fault fault(CommandKind command) {
		return this.faults.apply(command);
	}

	/** From now on, leases may overlap as long as at most one claims to be held. */
	void expectLosses() {
		this.lossesExpected = true;
	}

	// ---- Threads and time

	Thread thread(String name, Body body) {
		return start(name, body, false);
	}

	/** Starts a thread that begins at a random step of the others. */
	Thread sometime(String name, Body body) {
		return start(name, body, true);
	}

	private Thread start(String name, Body body, boolean heldBack) {
		CountDownLatch ended = new CountDownLatch(1);
		Thread thread = new Thread(() -> {
			try {
				body.run();
			}
			catch (Exception | AssertionError ex) {
				fail(ex);
			}
			ended.countDown();
		}, name);
		this.threads.put(thread, ended);
		if (heldBack) {
			this.schedule.holdBack(thread);
		}
		thread.start();
		return thread;
	}

	/** Delivers a command or a reply at a random later step. */
	void overtaken(Runnable delivery) {
		Thread thread = new Thread(delivery, "overtaken");
		this.schedule.holdBack(thread);
		thread.start();
	}

	void after(Duration time, Runnable delivery) {
		this.delays.schedule(delivery, time.toNanos(), TimeUnit.NANOSECONDS);
	}

	/** Lets time pass without a step of any thread, like a pause of the JVM. */
	void pauseJvm(Duration time) {
		Schedule.advance(time.toNanos());
	}

	void sleep(Duration time) {
		try {
			new CountDownLatch(1).await(time.toMillis(), TimeUnit.MILLISECONDS);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	void join() throws InterruptedException {
		for (Map.Entry<Thread, CountDownLatch> thread : this.threads.entrySet()) {
			if (!thread.getValue().await(20, TimeUnit.SECONDS)) {
				AssertionError error = new AssertionError("The thread " + thread.getKey().getName() + " does not end");
				error.setStackTrace(thread.getKey().getStackTrace());
				throw error;
			}
		}
		long millis = (System.nanoTime() - this.began) / 1_000_000;
		Duration limit = this.probes.hasStalled() ? this.timeLimit.plus(AFTER_STALL) : this.timeLimit;
		check(this.threads.isEmpty() || millis <= limit.toMillis(),
				"A caller proceeded only because of a timer, after " + millis + " ms");
		this.threads.clear();
		this.faults = (command) -> Fault.NONE;
		this.probes.limitStall(Duration.ZERO);
		while (this.probes.isStalling()) {
			sleep(Duration.ofMillis(10));
		}
	}

	// ---- Checks

	void fail(Throwable thrown) {
		if (this.failure == null) {
			this.failure = thrown;
		}
		else if (Schedule.tracing) {
			Interleavings.OUT.println("A further failure: " + thrown);
		}
	}

	void check(boolean condition, String otherwise) {
		if (!condition) {
			fail(new AssertionError(otherwise));
		}
	}

	/** Acquires, works and closes. */
	void cycle(LockEngine engine, LockRequest request) {
		workAndClose(engine.acquire(request), request);
	}

	void workAndClose(Lease lease, LockRequest request) {
		try (lease) {
			enter(lease, request);
			work(lease);
			exit(lease);
		}
	}

	void work(Lease lease) {
		this.resource++;
		check(this.lossesExpected || lease.isHeld(), "An open lease is not held");
	}

	/** Checks mutual exclusion and the token, and counts the lease as being in use. */
	void enter(Lease lease, LockRequest request) {
		uses(request).enter(lease, request, this.lossesExpected);
	}

	void exit(Lease lease) {
		this.holders.get(lease.key().id()).exit(lease);
	}

	/** Includes a key in the final checks. */
	Holders uses(LockRequest request) {
		return this.holders.computeIfAbsent(request.key().id(), (key) -> new Holders(this, request));
	}

	private void checkNothingIsLeft() {
		// The clock advances only when no thread can run.
		sleep(this.probes.hasStalled() ? this.settlingTime.plusMillis(60) : this.settlingTime);
		if (!this.engines.stream().allMatch(LockEngine::isRunning)) {
			return;
		}
		atomically(() -> check(this.server.size() == 0, "The store still has a lock or a queue entry"));
		check(this.balance.waits == 0, "The listener's waits are off by " + this.balance.waits);
		check(this.balance.holds == 0, "The listener's holds are off by " + this.balance.holds);
		for (LockEngine engine : this.engines) {
			check(Internals.gates(engine).all().isEmpty(), "An engine still has a local queue");
			check(Internals.budget(engine).immediate().freeSlots() == CommandBudget.IMMEDIATE_SLOTS,
					"A slot of the command budget was not returned");
		}
		for (LockEngine engine : this.engines) {
			for (Holders key : this.holders.values()) {
				LockRequest alone = LockRequest.of(key.request().key(), LockSettings.NONE).withWaitTime(Duration.ZERO);
				check(engine.tryAcquire(alone).map(Lease::release).orElse(false), "A key is not free at the end");
			}
		}
	}

	@Override
	public String toString() {
		return "engines=" + this.engines.size() + ", ioThreads=" + this.ioThreads + ", handoff=" + this.handoffLeases;
	}

	interface Body {

		void run() throws Exception;

	}

}
