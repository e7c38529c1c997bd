package io.distributedlock.engine;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

import io.distributedlock.LockListener;
import io.distributedlock.LockSettings;
import io.distributedlock.engine.acquire.AcquireContext;
import io.distributedlock.engine.acquire.Targets;
import io.distributedlock.engine.deadlock.DeadlockDetector;
import io.distributedlock.engine.gate.EngineContext;
import io.distributedlock.engine.gate.EngineState;
import io.distributedlock.engine.gate.Overloads;
import io.distributedlock.engine.gate.StoreGates;
import io.distributedlock.engine.gate.Watchdog;
import io.distributedlock.engine.stats.HotKeys;
import io.distributedlock.engine.stats.Listeners;
import io.distributedlock.engine.stats.Policies;
import io.distributedlock.engine.stats.Statistics;
import io.distributedlock.engine.store.StoreProbe;
import io.distributedlock.engine.time.Clock;
import io.distributedlock.engine.time.Timers;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spi.internal.DaemonThreads;

/**
 * The parts of one engine, and their wiring.
 *
 * @param context what all parts share
 * @param stores the gates of each store, by the name of the store
 * @param targets resolves the settings and the store of a request
 * @param callers what all acquisitions share
 * @param statistics the statistics by lock name
 * @param hotKeys the keys with the most contention
 * @param executors the executors to shut down when the engine is closed
 */
record EngineParts(EngineContext context, Map<String, StoreGates> stores, Targets targets, AcquireContext callers,
		Statistics statistics, HotKeys hotKeys, List<ExecutorService> executors) {

	private static final AtomicInteger INSTANCES = new AtomicInteger();

	/**
	 * Creates the parts, subscribes to the stores, and starts the watchdog and the
	 * probes.
	 * @param configuration the values of the builder
	 * @return the parts
	 */
	static EngineParts create(EngineConfiguration configuration) {
		String name = "lock-engine-" + INSTANCES.incrementAndGet();
		Clock clock = new Clock(configuration.ticker());
		HotKeys hotKeys = new HotKeys(clock);
		Map<String, LockSettings> locks = Targets.resolve(configuration.locks(), configuration.defaults());
		Statistics statistics = new Statistics();
		Policies policies = new Policies(configuration.policies());
		Listeners listeners = listeners(configuration, statistics, policies);
		ExecutorService callbacks = executor(16, name + "-callback");
		ExecutorService losses = executor(8, name + "-loss");
		Executor trackedCallbacks = (task) -> callbacks.execute(clock.scheduler().track(task));
		EngineState state = new EngineState();
		EngineContext context = new EngineContext(state, clock, new Overloads(),
				new Timers(clock.scheduler(), name + "-timer"), configuration.options(), configuration.handoff(),
				listeners, policies,
				new Watchdog(state, clock, configuration.options(), listeners, trackedCallbacks, name + "-watchdog"),
				trackedCallbacks, (task) -> losses.execute(clock.scheduler().track(task)),
				configuration.tenantResolver());
		AcquireContext callers = new AcquireContext(context, new DeadlockDetector(context), hotKeys);
		Map<String, StoreGates> stores = new LinkedHashMap<>();
		for (LockStore store : configuration.stores()) {
			stores.put(store.name(), new StoreGates(context, store));
		}
		Targets targets = new Targets(configuration.defaults(), locks, configuration.locks(),
				configuration.entryNames(), policies, stores, configuration.defaultStore());
		EngineParts parts = new EngineParts(context, stores, targets, callers, statistics, hotKeys,
				List.of(callbacks, losses));
		parts.activate(configuration);
		return parts;
	}

	private static Listeners listeners(EngineConfiguration configuration, Statistics statistics, Policies policies) {
		List<LockListener> all = new ArrayList<>(configuration.listeners());
		all.add(statistics);
		if (!policies.isEmpty()) {
			all.add(policies);
		}
		return new Listeners(all);
	}

	/**
	 * Makes an executor whose threads end when they have nothing to do.
	 */
	private static ThreadPoolExecutor executor(int threads, String name) {
		ThreadPoolExecutor executor = new ThreadPoolExecutor(threads, threads, 10, TimeUnit.SECONDS,
				new LinkedBlockingQueue<>(), (task) -> DaemonThreads.withoutValues(task, name));
		executor.allowCoreThreadTimeOut(true);
		// After close() somebody may still wait for the end of an asynchronous call.
		executor.setRejectedExecutionHandler((task, closed) -> task.run());
		return executor;
	}

	private void activate(EngineConfiguration configuration) {
		this.stores.values().forEach(this.callers.deadlocks()::listen);
		this.stores.values().forEach(StoreGates::subscribe);
		this.context.watchdog().start();
		Duration interval = configuration.probeInterval();
		if (interval != null) {
			Duration ttl = Objects.requireNonNull(configuration.defaults().ttl());
			for (StoreGates gates : this.stores.values()) {
				new StoreProbe(gates.calls(), this.context.timers(), interval, ttl, commandTimeout()).schedule();
			}
		}
	}

	Duration commandTimeout() {
		return Duration.ofNanos(this.context.options().commandTimeout());
	}

}
