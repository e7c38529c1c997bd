package io.distributedlock.engine;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockKey;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.deadlock.DeadlockDetector;
import io.distributedlock.engine.gate.StoreGates;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spi.Ticker;
import io.distributedlock.test.FaultyLockStore;
import io.distributedlock.test.InMemoryLockServer;
import io.distributedlock.test.InMemoryLockStore;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;

/**
 * A server, engines over it that count as JVMs, and threads that call them.
 */
public abstract class EngineFixture {

	protected static final Duration SHORT_TTL = Duration.ofSeconds(1);

	private final Ticker ticker;

	protected final InMemoryLockServer server;

	protected final FaultyLockStore faults;

	private final List<LockEngine> engines = new ArrayList<>();

	/** A new thread for each task, since a thread is an owner. */
	protected final ExecutorService threads;

	protected final LockEngine engine;

	protected EngineFixture() {
		this(Ticker.SYSTEM, FaultyLockStore::around, UnaryOperator.identity());
	}

	EngineFixture(Ticker ticker, Function<LockStore, FaultyLockStore> faulty, UnaryOperator<Runnable> tracker) {
		this.ticker = ticker;
		this.server = InMemoryLockServer.builder().ticker(ticker).build();
		this.faults = faulty.apply(this.server.connect("jvm-1"));
		this.engine = LockEngine.builder().ticker(ticker).store(this.faults.store()).build();
		this.threads = new ThreadPoolExecutor(0, Integer.MAX_VALUE, 0, TimeUnit.NANOSECONDS, new SynchronousQueue<>()) {

			@Override
			public void execute(Runnable task) {
				super.execute(tracker.apply(task));
			}

		};
	}

	protected LockEngine engine(Consumer<LockEngine.Builder> customizer) {
		LockEngine.Builder builder = LockEngine.builder().ticker(this.ticker);
		customizer.accept(builder);
		LockEngine made = builder.build();
		this.engines.add(made);
		return made;
	}

	protected LockEngine otherJvm(String instance) {
		InMemoryLockStore store = this.server.connect(instance);
		return engine((builder) -> builder.store(store));
	}

	@AfterEach
	protected void closeAll() {
		this.threads.shutdownNow();
		LockContext.leases().forEach(Lease::release);
		this.engine.close();
		this.engines.forEach(LockEngine::close);
	}

	protected static LockRequest stock() {
		return LockRequest.of("stock", 42);
	}

	protected static LockKey key() {
		return stock().key();
	}

	protected <T> Future<T> onThread(Callable<T> work) {
		return this.threads.submit(work);
	}

	/** Acquires for an owner of its own, which no thread has to stay alive for. */
	protected Lease heldByAnother(LockEngine engine, LockRequest request) throws Exception {
		return onThread(() -> engine.acquire(owned(request))).get();
	}

	protected Future<Lease> waitingThread(LockEngine engine, LockRequest request) {
		int before = waiters(engine);
		Future<Lease> waiting = onThread(() -> engine.acquire(owned(request)));
		awaitCaller(() -> waiting.isDone() || waiters(engine) > before);
		return waiting;
	}

	protected void awaitCaller(BooleanSupplier arrived) {
		eventually().until(arrived::getAsBoolean);
	}

	private static LockRequest owned(LockRequest request) {
		return (request.owner() != null) ? request : request.withOwner(LockOwner.create("thread"));
	}

	protected static int waiters(LockEngine engine) {
		return engine.waiting().stream().mapToInt((waited) -> waited.waiters()).sum();
	}

	protected static ConditionFactory eventually() {
		return Awaitility.await().pollInterval(Duration.ofMillis(2)).atMost(Duration.ofSeconds(10));
	}

	/** Returns how many keys an engine has anything to do with. */
	protected static int gateCount(LockEngine engine) {
		return engine.gateCount();
	}

	protected static StoreGates gates(LockEngine engine) {
		return engine.gates(null);
	}

	protected static DeadlockDetector deadlocks(LockEngine engine) {
		return engine.deadlocks();
	}

	/** Returns what is left of the key in the store. */
	protected boolean storeIsEmpty() {
		return this.server.size() == 0;
	}

}
