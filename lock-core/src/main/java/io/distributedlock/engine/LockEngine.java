package io.distributedlock.engine;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

import io.distributedlock.DeadlockDetectedException;
import io.distributedlock.DetachedLocks;
import io.distributedlock.Lease;
import io.distributedlock.LockCallback;
import io.distributedlock.LockContext;
import io.distributedlock.LockInspector;
import io.distributedlock.LockListener;
import io.distributedlock.LockMode;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockOutcome;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.LockTemplate;
import io.distributedlock.LockTenantResolver;
import io.distributedlock.MultiLease;
import io.distributedlock.MultiLockCallback;
import io.distributedlock.engine.acquire.AcquireContext;
import io.distributedlock.engine.acquire.LeaseGroup;
import io.distributedlock.engine.acquire.Target;
import io.distributedlock.engine.acquire.Targets;
import io.distributedlock.engine.gate.HandoffRules;
import io.distributedlock.engine.gate.LeaseHandle;
import io.distributedlock.engine.gate.StoreGates;
import io.distributedlock.engine.settings.EngineOptions;
import io.distributedlock.engine.time.Clock;
import io.distributedlock.hook.AcquisitionHook;
import io.distributedlock.hook.Executions;
import io.distributedlock.hook.Internals;
import io.distributedlock.policy.BatchLimit;
import io.distributedlock.policy.LockPolicy;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spi.SuspendableLockStore;
import io.distributedlock.spi.Ticker;
import org.jspecify.annotations.Nullable;

/**
 * Takes and holds locks of one or several stores: the implementation of
 * {@link LockTemplate} and {@link LockInspector}. Make one per application with
 * {@link #builder()}; it starts at once.
 */
public final class LockEngine extends EngineInspector implements LockTemplate, LockInspector, AutoCloseable {

	private final Targets targets;

	private final Acquisitions acquisitions;

	private final EngineLifecycle lifecycle;

	private final @Nullable Executions executions;

	private final @Nullable LockTenantResolver tenantResolver;

	private final DetachedLocks detachedLocks;

	private LockEngine(Builder builder) {
		super(EngineParts.create(builder.configuration()));
		this.targets = this.parts.targets();
		this.acquisitions = new Acquisitions(this, this.parts.callers(), builder.hook);
		this.lifecycle = new EngineLifecycle(this.parts);
		this.executions = builder.executions;
		this.tenantResolver = builder.tenantResolver;
		this.detachedLocks = new EngineDetachedLocks(this.parts, this.tenantResolver, builder.hook::beforeAcquire);
		this.parts.context().listeners().notify((listener) -> listener.onStart(this));
	}

	/**
	 * Begins to configure an engine.
	 * @return a builder with the defaults
	 */
	public static Builder builder() {
		return new Builder();
	}

	// ---- Life

	/**
	 * Admits callers again after {@link #stop}, and reconnects the stores after
	 * {@link #suspend}. Does nothing if the engine runs.
	 */
	public void start() {
		this.lifecycle.start();
	}

	/**
	 * Closes the connections of each {@link SuspendableLockStore} until {@link #start}.
	 * Call it after {@link #stop} or {@link #finish}. Blocks.
	 */
	public void suspend() {
		this.lifecycle.suspend();
	}

	/**
	 * Begins a shutdown during which callers are still admitted. Waits for the work that
	 * is under a lock at this moment, as {@link #finish} defines it, but not for work
	 * that begins later. Until {@link #start} is called, the callers that wait for a lock
	 * are rejected once one of them has waited longer than the timeout, so that an
	 * application that waits for its threads can end.
	 * @param timeout how long to wait for work under locks
	 * @param ending who ends the application
	 */
	public void drain(Duration timeout, LockOwner ending) {
		this.lifecycle.drain(timeout, ending);
	}

	/**
	 * Stops admitting callers, refuses those that wait, and goes on renewing what is held
	 * until it is released or the time is up. What is still held then is left to its ttl,
	 * since the code under it may still run. Blocks.
	 * @param timeout how long to wait for holders
	 * @return true if nothing is held any more
	 */
	public boolean stop(Duration timeout) {
		return this.lifecycle.stop(timeout);
	}

	/**
	 * Stops admitting callers as {@link #stop} does, for an application that ends and has
	 * still to {@link #close} this engine. It waits only for what can end meanwhile: the
	 * work of threads, and {@linkplain LockRequest#asWork() work} that goes from thread
	 * to thread. Other leases are renewed until the engine is closed, so that their
	 * owners can give them back when they are told that the application ends. What the
	 * one holds that ends the application, or a thread that calls {@link System#exit}, is
	 * given back when the engine is closed.
	 * @param timeout how long to wait for work under locks
	 * @param ending who ends the application
	 * @return true if all such work has ended
	 */
	public boolean finish(Duration timeout, LockOwner ending) {
		return this.lifecycle.finish(timeout, ending);
	}

	/**
	 * Tells whether callers are admitted.
	 * @return false after {@link #stop} and {@link #close}
	 */
	public boolean isRunning() {
		return this.lifecycle.isRunning();
	}

	/**
	 * Stops at once, without waiting for holders, and ends the engine's threads. The
	 * stores are closed as well.
	 */
	@Override
	public void close() {
		this.lifecycle.close();
	}

	// ---- Settings

	/**
	 * Returns the settings that hold for a lock name where the code says nothing.
	 * @param name what the lock protects
	 * @return the settings, all given but perhaps the store
	 */
	public LockSettings settings(String name) {
		return this.targets.settings(name);
	}

	// ---- Acquiring

	@Override
	public @Nullable LockTenantResolver tenantResolver() {
		return this.tenantResolver;
	}

	private LockRequest scope(LockRequest request) {
		return Internals.ACCESS.scope(this.tenantResolver, request);
	}

	private Collection<LockRequest> scope(Collection<LockRequest> requests) {
		BatchLimit.check(requests, LockRequest::key, () -> requests.iterator().next().key().name());
		return Internals.ACCESS.scope(this.tenantResolver, requests);
	}

	@Override
	public Lease acquire(LockRequest given) {
		LockRequest request = scope(given);
		LockSettings settings = this.targets.settings(request);
		StoreGates gates = gates(settings.store());
		return this.acquisitions.one(gates, request, this.targets.profile(request, settings, gates));
	}

	@Override
	public Optional<Lease> tryAcquire(LockRequest request) {
		try {
			return Optional.of(acquire(request));
		}
		catch (LockNotAcquiredException ex) {
			if (AcquireContext.isContention(ex)) {
				return Optional.empty();
			}
			throw ex;
		}
	}

	@Override
	public Optional<Lease> current(LockRequest request) {
		LockRequest scoped = Internals.ACCESS.scopeLookup(this.tenantResolver, request);
		List<LeaseHandle> open = (scoped != null) ? openLeases(scoped) : List.of();
		return open.isEmpty() ? Optional.empty() : Optional.of(open.get(open.size() - 1));
	}

	/**
	 * Returns the leases that the owner of a request has here on what it asks for,
	 * outermost first. The same key may be taken in other stores and by other engines.
	 */
	List<LeaseHandle> openLeases(LockRequest request) {
		StoreGates gates = gates(this.targets.settings(request).store());
		LockOwner owner = (request.owner() != null) ? request.owner() : LockContext.owner();
		return gates.openLeases(request.key(), owner);
	}

	@Override
	public CompletableFuture<Lease> acquireAsync(LockRequest given) {
		return this.acquisitions.oneAsync(this.targets.of(scope(given)));
	}

	@Override
	public <T, E extends Exception> T execute(LockRequest given, LockCallback<T, E> work) throws E {
		LockRequest request = scope(given);
		if (this.executions != null) {
			return this.executions.execute(this, Internals.ACCESS.asManaged(request.asWork()), keeps(request), work);
		}
		try (Lease lease = acquire(request.asWork())) {
			T result = work.call(lease);
			if (keeps(request) && lease.isHeld()) {
				lease.keep();
			}
			return result;
		}
	}

	private boolean keeps(LockRequest request) {
		return this.targets.settings(request).keepFor() != null;
	}

	/**
	 * Returns the API for locks that are held across requests and instances.
	 * @return the API, which uses the stores, settings and tenants of this engine
	 */
	public DetachedLocks detachedLocks() {
		return this.detachedLocks;
	}

	// ---- Several locks

	@Override
	public MultiLease acquireAll(Collection<LockRequest> requests) {
		return this.acquisitions.all(this.targets.sorted(scope(requests)));
	}

	@Override
	public CompletableFuture<MultiLease> acquireAllAsync(Collection<LockRequest> requests) {
		return this.acquisitions.allAsync(this.targets.sorted(scope(requests)));
	}

	@Override
	public <T, E extends Exception> T executeAll(Collection<LockRequest> requests, MultiLockCallback<T, E> work)
			throws E {
		List<LockRequest> asked = scope(requests).stream()
			.map((request) -> Internals.ACCESS.asManaged(request.asWork()))
			.toList();
		if (this.executions != null && !asked.isEmpty()) {
			return this.executions.executeAll(this, asked, asked.stream().filter(this::keeps).toList(), work);
		}
		try (MultiLease leases = acquireAll(asked)) {
			T result = work.call(leases);
			// The same key may be taken in two stores, and kept in one.
			Set<List<Object>> kept = asked.stream()
				.filter(this::keeps)
				.map((request) -> List.<Object>of(request.key(), storeOf(request)))
				.collect(Collectors.toSet());
			leases.leases()
				.stream()
				.filter((lease) -> kept.contains(List.<Object>of(lease.key(), lease.store())) && lease.isHeld())
				.forEach(Lease::keep);
			return result;
		}
	}

	@Override
	public List<LockOutcome> tryAcquireEach(Collection<LockRequest> requests) {
		List<Target> targets = this.targets.each(scope(requests));
		return targets.isEmpty() ? List.of() : this.acquisitions.each(targets);
	}

	@Override
	public boolean releaseAll(Collection<? extends Lease> leases) {
		return LeaseGroup.releaseAll(leases);
	}

	@Override
	public Lock asLock(LockRequest request) {
		gates(this.targets.settings(request).store());
		return new LockView(this, this.targets.untilUnlocked(request));
	}

	@Override
	public ReadWriteLock asReadWriteLock(LockRequest request) {
		LockRequest reading = request.withMode(LockMode.READ);
		check(reading);
		return new ReadWriteLockView(asLock(reading), asLock(request.withMode(LockMode.WRITE)));
	}

	@Override
	public void check(LockRequest request) {
		this.targets.of(request);
	}

	/**
	 * A lock as {@link ReadWriteLock}.
	 */
	private record ReadWriteLockView(Lock readLock, Lock writeLock) implements ReadWriteLock {
	}

	/** Returns the name of the store that a request goes to. */
	private String storeOf(LockRequest request) {
		return gates(this.targets.settings(request).store()).name();
	}

	/**
	 * Configures a {@link LockEngine}.
	 */
	public static final class Builder {

		private final List<LockStore> stores = new ArrayList<>();

		private final List<LockListener> listeners = new ArrayList<>();

		private @Nullable String defaultStore;

		private LockSettings defaults = LockSettings.DEFAULTS;

		private Map<String, LockSettings> locks = Map.of();

		private UnaryOperator<String> entryNames = UnaryOperator.identity();

		private @Nullable Function<String, LockPolicy> policies;

		private int handoffLeases = 64;

		private Duration handoffTime = Duration.ofMillis(50);

		private Duration recheck = Duration.ofMillis(400);

		private Duration commandTimeout = Duration.ofSeconds(1);

		private int maxWaiters = 200_000;

		private boolean deadlockDetection = true;

		private Duration deadlockThreshold = Duration.ofMillis(50);

		private @Nullable Duration probeInterval;

		private Ticker ticker = Ticker.SYSTEM;

		private AcquisitionHook hook = AcquisitionHook.NONE;

		private @Nullable Executions executions;

		private @Nullable LockTenantResolver tenantResolver;

		private Builder() {
		}

		/**
		 * Adds a store. The first one is the default unless {@link #defaultStore} says
		 * otherwise.
		 * @param store the store; the engine closes it
		 * @return this builder
		 * @throws IllegalArgumentException if there is a store of that name already
		 */
		public Builder store(LockStore store) {
			if (this.stores.stream().anyMatch((other) -> other.name().equals(store.name()))) {
				throw new IllegalArgumentException("A lock store named '" + store.name() + "' has already been added.");
			}
			this.stores.add(store);
			return this;
		}

		/**
		 * Chooses the store of requests that name none.
		 * @param name name of a store
		 * @return this builder
		 */
		public Builder defaultStore(String name) {
			this.defaultStore = name;
			return this;
		}

		/**
		 * Sets what holds where neither code nor name says anything.
		 * @param settings the settings; what is open there is filled from
		 * {@link LockSettings#DEFAULTS}
		 * @return this builder
		 */
		public Builder defaults(LockSettings settings) {
			this.defaults = settings;
			return this;
		}

		/**
		 * Sets what holds for single lock names.
		 * @param settings settings by lock name
		 * @return this builder
		 */
		public Builder locks(Map<String, LockSettings> settings) {
			this.locks = Map.copyOf(settings);
			return this;
		}

		/**
		 * Sets how a lock finds its entry in {@link #locks}. By default, the exact name
		 * is required.
		 * @param entryNames returns the name of the entry for a lock name, on every
		 * request
		 * @return this builder
		 */
		public Builder entryNames(UnaryOperator<String> entryNames) {
			this.entryNames = Objects.requireNonNull(entryNames, "entryNames");
			return this;
		}

		/**
		 * Sets what operators decide about lock names.
		 * @param byName gives the policy of a name; asked once for each of the first
		 * thousand names
		 * @return this builder
		 */
		public Builder policies(Function<String, LockPolicy> byName) {
			this.policies = byName;
			return this;
		}

		/**
		 * Scopes every key to the tenant of its caller. This changes the keys in the
		 * store, so engines with and without a resolver share only their global locks.
		 * @param resolver the resolver, or null to use keys as they are (the default)
		 * @return this builder
		 */
		public Builder tenantResolver(@Nullable LockTenantResolver resolver) {
			this.tenantResolver = resolver;
			return this;
		}

		/**
		 * Adds a listener.
		 * @param listener called outside all locks
		 * @return this builder
		 */
		public Builder listener(LockListener listener) {
			this.listeners.add(listener);
			return this;
		}

		/**
		 * Sets the code that a framework runs around each acquisition.
		 * @param hook called on the caller's thread
		 * @return this builder
		 */
		public Builder hook(AcquisitionHook hook) {
			this.hook = hook;
			return this;
		}

		/**
		 * Replaces the implementation of {@link LockEngine#execute} and
		 * {@link LockEngine#executeAll}, which by default release the locks when the
		 * callback ends.
		 * @param executions the implementation
		 * @return this builder
		 */
		public Builder executions(Executions executions) {
			this.executions = executions;
			return this;
		}

		/**
		 * Sets how many leases in a row callers of this JVM may hand to each other, and
		 * for how long, before other JVMs get their turn.
		 * @param leases one or more; one switches local handoff off (default 64)
		 * @param time above zero (default 50 ms)
		 * @return this builder
		 */
		public Builder handoff(int leases, Duration time) {
			if (leases < 1 || leases > 1024) {
				throw new IllegalArgumentException("The number of handoff leases is " + leases
						+ ", but it must be between 1 and 1024. The default is 64.");
			}
			this.handoffLeases = leases;
			this.handoffTime = positive("handoff time", time);
			return this;
		}

		/**
		 * Sets how often a waiting JVM asks the store again, with jitter.
		 * @param interval above zero (default 400 ms); at most half of the store's
		 * reservation
		 * @return this builder
		 */
		public Builder recheck(Duration interval) {
			this.recheck = positive("recheck interval", interval);
			return this;
		}

		/**
		 * Sets how long a store command may take at most; it is never more than a sixth
		 * of the ttl.
		 * @param timeout above zero (default 1 s)
		 * @return this builder
		 */
		public Builder commandTimeout(Duration timeout) {
			this.commandTimeout = positive("command timeout", timeout);
			return this;
		}

		/**
		 * Sets how many callers may wait for the locks of one store. Further callers
		 * still acquire a free lock, but are rejected instead of waiting.
		 * @param limit 1 or more; the default is 200,000
		 * @return this builder
		 */
		public Builder maxWaiters(int limit) {
			if (limit < 1) {
				throw new IllegalArgumentException("The limit of waiting callers is " + limit
						+ ", but it must be at least 1. The default is 200000.");
			}
			this.maxWaiters = limit;
			return this;
		}

		/**
		 * Sets whether callers that wait for each other in a circle are looked for. The
		 * last one to wait then gets a {@link DeadlockDetectedException}.
		 * @param enabled false to let them wait until their wait time is over (default
		 * true)
		 * @return this builder
		 */
		public Builder deadlockDetection(boolean enabled) {
			this.deadlockDetection = enabled;
			return this;
		}

		/**
		 * Sets after which wait a caller that holds a lock begins to look for a deadlock.
		 * Shorter waits are never looked at.
		 * @param threshold 1 ms or more (default 50 ms)
		 * @return this builder
		 */
		public Builder deadlockThreshold(Duration threshold) {
			if (threshold.compareTo(Duration.ofMillis(1)) < 0) {
				throw new IllegalArgumentException("The deadlock threshold is " + threshold
						+ ", but it must be at least 1ms. The default is 50ms.");
			}
			this.deadlockThreshold = positive("deadlock threshold", threshold);
			return this;
		}

		/**
		 * Has a store that is out tried with a lock of the engine's own, so that
		 * {@link LockEngine#storeActivity()} knows of its return without any caller. By
		 * default only callers find out.
		 * @param interval the pause between two tries, above zero
		 * @return this builder
		 */
		public Builder probeInterval(Duration interval) {
			this.probeInterval = positive("probe interval", interval);
			return this;
		}

		/**
		 * Sets the clock that deadlines are compared with.
		 * @param ticker the clock (default {@link Ticker#SYSTEM})
		 * @return this builder
		 */
		public Builder ticker(Ticker ticker) {
			this.ticker = ticker;
			return this;
		}

		/**
		 * Makes the engine, running.
		 * @return the engine
		 * @throws IllegalStateException if there is no store, or no store of the chosen
		 * name
		 */
		public LockEngine build() {
			if (this.stores.isEmpty()) {
				throw new IllegalStateException("No lock store is configured. Add one with store(...).");
			}
			String chosen = this.defaultStore;
			if (chosen != null && this.stores.stream().noneMatch((store) -> store.name().equals(chosen))) {
				throw new IllegalStateException(
						"The default lock store '" + chosen + "' does not exist. Available stores: "
								+ String.join(", ", this.stores.stream().map(LockStore::name).toList()) + ".");
			}
			return new LockEngine(this);
		}

		private EngineConfiguration configuration() {
			EngineOptions options = new EngineOptions(this.recheck.toNanos(), this.commandTimeout.toNanos(),
					this.deadlockDetection ? this.deadlockThreshold.toNanos() : Clock.NEVER, this.maxWaiters);
			return new EngineConfiguration(this.stores,
					(this.defaultStore != null) ? this.defaultStore : this.stores.get(0).name(),
					this.defaults.orElse(LockSettings.DEFAULTS), this.locks, this.entryNames, this.policies,
					this.listeners, options, new HandoffRules(this.handoffLeases, this.handoffTime.toNanos()),
					this.probeInterval, this.ticker, this.tenantResolver);
		}

		private static Duration positive(String what, Duration value) {
			if (value.isNegative() || value.isZero()) {
				throw new IllegalArgumentException("The " + what + " is " + value + ", but it must be greater than 0.");
			}
			if (value.compareTo(LockSettings.MAX_DURATION) > 0) {
				throw new IllegalArgumentException("The " + what + " is " + value + ", but it must be at most "
						+ LockSettings.MAX_DURATION.toDays() + "d.");
			}
			return value;
		}

	}

}
