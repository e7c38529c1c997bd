package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockKey;
import io.distributedlock.LockLostException;
import io.distributedlock.LockMode;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockOwner;
import io.distributedlock.LossReason;
import io.distributedlock.engine.store.AnswerWait;
import io.distributedlock.engine.store.CommandBudget;
import io.distributedlock.engine.store.LocalFallback;
import io.distributedlock.engine.store.StoreCalls;
import io.distributedlock.engine.store.StoreCleanup;
import io.distributedlock.engine.store.StoreInspection;
import io.distributedlock.engine.time.EngineLog;
import io.distributedlock.engine.time.PollPace;
import io.distributedlock.engine.time.RateLimit;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spi.QueueingLockStore;
import io.distributedlock.spi.SignallingLockStore;
import io.distributedlock.spi.SignallingLockStore.SignalReceiver;
import io.distributedlock.spi.internal.RecordCheckingStore;
import org.jspecify.annotations.Nullable;

/**
 * The gates of one store: brings callers and signals to the gate of their key. Gates
 * exist only while somebody wants their key.
 */
public final class StoreGates implements SignalReceiver {

	/** A power of two. */
	private static final int MUTEXES = 1024;

	/** Limits the memory and the log if an application generates lock names. */
	private static final int MAX_WARNINGS = 1000;

	private final EngineContext context;

	private final StoreCalls calls;

	private final CommandBudget budget;

	private final StoreCleanup cleanup;

	private final BackgroundReleases backgroundReleases;

	private final KeptKeys keptKeys = new KeptKeys();

	/** Callers that have entered a gate and have no result yet. */
	private final AtomicInteger waiters = new AtomicInteger();

	private final Set<String> warnedOfPassedLease = ConcurrentHashMap.newKeySet();

	private final Set<String> warnedOfRejectedTask = ConcurrentHashMap.newKeySet();

	final RateLimit unlockWarnings;

	private final LocalFallback fallback;

	private final AnswerWait answerWait = new AnswerWait();

	private final long recheck;

	/** Recent ttls and timeouts. A race only loses an entry, since they are immutable. */
	private final @Nullable Duration[] durations = new Duration[16];

	private final ReentrantLock[] mutexes = new ReentrantLock[MUTEXES];

	/**
	 * Paces without a gate. As many as there are mutexes: of keys that share one, the
	 * last one used keeps its pace.
	 */
	private final AtomicReferenceArray<@Nullable PollPace> paces;

	private final ConcurrentHashMap<String, Gate> gates = new ConcurrentHashMap<>();

	/** Gates of readers, of callers in strict order, and of holders of permits. */
	private final ConcurrentHashMap<GateId, KeyGate> sideGates = new ConcurrentHashMap<>();

	/** What those have or may have in the store. */
	private final ConcurrentHashMap<AttemptId, KeyGate> attempts = new ConcurrentHashMap<>();

	public StoreGates(EngineContext context, LockStore store) {
		this.context = context;
		this.calls = new StoreCalls(store, context.clock());
		this.budget = new CommandBudget(context.clock(), context.timers());
		this.cleanup = new StoreCleanup(this.calls, this.budget, context.clock(), context.timers(),
				context.options().commandTimeout());
		this.backgroundReleases = new BackgroundReleases(context);
		this.unlockWarnings = new RateLimit(context.clock(), 1);
		this.fallback = new LocalFallback(this.calls, this.cleanup, context.clock());
		this.paces = new AtomicReferenceArray<>(this.calls.hasQueue() ? 0 : MUTEXES);
		for (int i = 0; i < MUTEXES; i++) {
			this.mutexes[i] = new ReentrantLock();
		}
		long recheck = context.options().recheck();
		this.recheck = (store instanceof QueueingLockStore queue) ? Math.min(recheck, queue.reservation().toNanos() / 2)
				: recheck;
	}

	public void subscribe() {
		if (this.calls.store() instanceof SignallingLockStore signalling) {
			signalling.subscribe(this);
		}
		if (this.calls.store() instanceof RecordCheckingStore checking) {
			checking.onLostRecord((keyId, attempt) -> revoked(keyId, attempt, LossReason.NOT_OWNER));
		}
	}

	public EngineContext context() {
		return this.context;
	}

	public StoreCalls calls() {
		return this.calls;
	}

	CommandBudget budget() {
		return this.budget;
	}

	/** Returns whether the command of a new waiting caller would be deferred. */
	public boolean isBusy() {
		return this.budget.immediate().freeSlots() == 0;
	}

	KeptKeys keptKeys() {
		return this.keptKeys;
	}

	public StoreCleanup cleanup() {
		return this.cleanup;
	}

	public BackgroundReleases backgroundReleases() {
		return this.backgroundReleases;
	}

	/** For names that go on within this JVM while the store is out. */
	LocalFallback fallback() {
		return this.fallback;
	}

	/** For callers that wait for an answer of the store. */
	public AnswerWait answerWait() {
		return this.answerWait;
	}

	/** Returns how often a waiting gate asks again: twice while a reservation lasts. */
	long recheck() {
		return this.recheck;
	}

	/** Returns a ttl or a timeout, without allocating if it was used recently. */
	Duration duration(long nanos) {
		int slot = (int) ((nanos * 0x9E3779B97F4A7C15L) >>> 60);
		Duration known = this.durations[slot];
		if (known == null || known.toNanos() != nanos) {
			known = Duration.ofNanos(nanos);
			this.durations[slot] = known;
		}
		return known;
	}

	public String name() {
		return this.calls.name();
	}

	private long now() {
		return this.context.clock().now();
	}

	/** Returns all gates that there are at the moment. */
	public List<KeyGate> all() {
		List<KeyGate> all = new ArrayList<>(this.gates.values());
		all.addAll(this.sideGates.values());
		return all;
	}

	/** Returns the gate of those that want a key alone, null if there is none. */
	public @Nullable Gate find(String keyId) {
		return this.gates.get(keyId);
	}

	/**
	 * Returns the mutex of a key's gates. Keys may share it, so nobody may hold two.
	 */
	ReentrantLock mutex(LockKey key) {
		return this.mutexes[slot(key)];
	}

	private static int slot(LockKey key) {
		int hash = key.hashCode();
		return (hash ^ (hash >>> 16)) & (MUTEXES - 1);
	}

	// ---- Callers

	/**
	 * Brings a caller to the gate of its key, or into a hold that its owner has already.
	 * A caller whose owner has lost the lock and not closed all its leases is refused
	 * (rule E11).
	 * @throws IllegalStateException if the owner reads and wants to write, or has a
	 * permit and wants more, or if the caller runs inside the holder's wait
	 */
	public KeyGate enter(LockKey key, Waiter waiter) {
		ForkJoinCaller task = ForkJoinTask.inForkJoinPool() ? new ForkJoinCaller() : null;
		KeyGate gate = enter(key, waiter, task);
		if (task != null) {
			// The stack is inspected while the store's command is in flight.
			task.counted();
		}
		return gate;
	}

	/** Does the same for a caller whose task is already known. */
	public KeyGate enter(LockKey key, Waiter waiter, @Nullable ForkJoinCaller task) {
		waiter.key = key;
		waiter.task = task;
		LeaseHandle open = openLease(key, waiter.owner);
		if (open != null && open.isOpenAfterLoss()) {
			waiter.refuse(open.stillOpen());
			waiter.deliver();
			return open.hold.grant.gate;
		}
		KeyGate gate = (open != null) ? reenter(key, waiter) : null;
		if (gate == null) {
			waiter.overLimit = waiter.profile.waits() && this.waiters.get() >= this.context.options().maxWaiters();
			gate = waiter.profile.isAlone() ? enterAlone(key, waiter) : enterSideGate(key, waiter);
		}
		if (open != null && waiter.isWaiting() && open.isOpenAfterLoss()) {
			// It was lost just now, and the caller would wait for what it must not have.
			gate.turnAway(waiter, open.stillOpen());
		}
		return gate;
	}

	/** Counts a caller towards the limit of waiters until {@link #waitEnded}. */
	public void waitBegan() {
		this.waiters.incrementAndGet();
	}

	public void waitEnded() {
		this.waiters.decrementAndGet();
	}

	/** Warns once for each store that the order across instances is not guaranteed. */
	void warnOfPassedLease(LeaseHandle lease) {
		if (this.warnedOfPassedLease.size() < MAX_WARNINGS && this.warnedOfPassedLease.add(lease.key().name())) {
			EngineLog.logger.atWarn()
				.addKeyValue("lock.key", lease.key().id())
				.log("Lock '{}' was acquired by thread '{}', and is released by another thread. Until then, other"
						+ " tasks on the first thread re-enter the lock instead of being excluded. To pass a lease to"
						+ " another thread, acquire it with request.withOwner(LockOwner.create(\"task\")).asWork()."
						+ " This warning is logged once for each lock name.", lease.key().toDisplayString(),
						lease.owner());
		}
	}

	/**
	 * The exception is not sufficient, because often no code observes a task's future.
	 */
	void warnOfRejectedTask(LockKey key, RuntimeException rejection) {
		if (this.warnedOfRejectedTask.size() < MAX_WARNINGS && this.warnedOfRejectedTask.add(key.name())) {
			EngineLog.logger.atWarn()
				.addKeyValue("lock.key", key.id())
				.setCause(rejection)
				.log("A task was rejected and could not wait for the lock '{}', because a ForkJoinPool ran it on the"
						+ " thread of a waiting holder. Use an executor that is not a ForkJoinPool."
						+ " This warning is logged once for each lock name.", key.toDisplayString());
		}
	}

	LockNotAcquiredException tooManyWaiters(LockKey key) {
		return Refusals.tooManyWaiters(this.calls, key, this.context.options().maxWaiters());
	}

	/**
	 * Returns the leases here on a key that an owner has or is nested in, outermost
	 * first. It may have others in stores of other engines, also if they have the same
	 * name.
	 */
	public List<LeaseHandle> openLeases(LockKey key, LockOwner owner) {
		List<Lease> leases = owner.leases(key);
		List<Lease> enclosing = owner.enclosingLeases(key);
		if (!enclosing.isEmpty()) {
			leases = Stream.concat(enclosing.stream(), leases.stream()).toList();
		}
		if (leases.isEmpty()) {
			return List.of();
		}
		List<LeaseHandle> open = new ArrayList<>(leases.size());
		for (Lease lease : leases) {
			if (lease instanceof LeaseHandle handle && handle.isOf(this)) {
				open.add(handle);
			}
		}
		return open;
	}

	/** Returns one of these leases, if there is one a lost one. */
	private @Nullable LeaseHandle openLease(LockKey key, LockOwner owner) {
		LeaseHandle found = null;
		for (LeaseHandle open : openLeases(key, owner)) {
			if (open.isOpenAfterLoss()) {
				return open;
			}
			found = open;
		}
		return found;
	}

	/**
	 * The fate of a caller is decided. If its owner has lost the lock meanwhile, and has
	 * not closed all its leases, the caller must have neither a lease nor the answer that
	 * others have the lock.
	 * @return what to tell the caller instead, null if the decision stands
	 */
	public @Nullable LockLostException lostBefore(LockKey key, Waiter waiter) {
		LeaseHandle open = openLease(key, waiter.owner);
		return (open != null && open.isOpenAfterLoss()) ? open.stillOpen() : null;
	}

	/**
	 * Brings a caller to its gate. One that has just closed for good turns the caller
	 * away, and a new one takes its place.
	 */
	private Gate enterAlone(LockKey key, Waiter waiter) {
		while (true) {
			Gate gate = this.gates.get(key.id());
			if (gate == null) {
				Gate created = new Gate(this, key);
				gate = Objects.requireNonNullElse(this.gates.putIfAbsent(key.id(), created), created);
			}
			if (gate.enter(waiter)) {
				return gate;
			}
		}
	}

	private KeyGate enterSideGate(LockKey key, Waiter waiter) {
		GateId id = GateId.of(key, waiter.profile);
		while (true) {
			KeyGate gate = this.sideGates.computeIfAbsent(id, (absent) -> absent.newGate(this, key));
			if (gate.enter(waiter)) {
				return gate;
			}
		}
	}

	/**
	 * Lets a caller re-enter one of its open or enclosing leases, whose mode may differ
	 * from the requested one. Another thread can close an enclosing lease at any time,
	 * which may downgrade the hold and move it to another gate. Both happen under the
	 * mutex, so a lease that is found open here still describes its hold.
	 * @return the gate that decides about the caller, or null if there is no such lease
	 */
	private @Nullable KeyGate reenter(LockKey key, Waiter waiter) {
		List<LeaseHandle> open = new ArrayList<>(openLeases(key, waiter.owner));
		waiter.needsOwnPermit = open.removeIf((held) -> isPermitOfOtherTask(held, waiter)) && open.isEmpty();
		open.forEach((held) -> rejectOtherTask(held, waiter));
		Effects effects = new Effects(key);
		KeyGate deciding = null;
		mutex(key).lock();
		try {
			for (int i = 0; i < open.size() && deciding == null; i++) {
				LeaseHandle held = open.get(i);
				if (held.isHeld() && isCompatible(held, waiter)) {
					deciding = held.gate().reenter(held.hold, waiter, effects);
				}
			}
		}
		finally {
			mutex(key).unlock();
		}
		effects.run();
		return deciding;
	}

	private static boolean isPermitOfOtherTask(LeaseHandle held, Waiter waiter) {
		return waiter.task != null && waiter.profile.permits() > 1 && held.gate().isShared()
				&& !held.gate().isForReaders() && waiter.task.runsInsideWaitOf(held);
	}

	/** Such a task cannot wait either, because the holder resumes only after it. */
	private void rejectOtherTask(LeaseHandle held, Waiter waiter) {
		if (waiter.task != null && waiter.task.runsInsideWaitOf(held) && held.isHeld()
				&& (held.mode() == LockMode.WRITE || !waiter.profile.reads())) {
			IllegalStateException rejection = new IllegalStateException("Lock '" + held.key().toDisplayString()
					+ "' is held by another task on this thread. While that task waits, its ForkJoinPool runs this"
					+ " task, which would not be excluded. Pass an executor that is not a ForkJoinPool to runAsync"
					+ " and supplyAsync, and use that executor instead of a parallel stream.");
			warnOfRejectedTask(held.key(), rejection);
			throw rejection;
		}
	}

	/**
	 * Returns whether a lease gives a caller all that it requests. If not, a call that a
	 * blocking method has started waits for the release, because the method's thread does
	 * not have to wait for that call.
	 * @throws HeldOtherwiseException if the caller would wait for itself
	 */
	private static boolean isCompatible(LeaseHandle held, Waiter waiter) {
		KeyGate gate = held.gate();
		boolean upgrades = gate.onlyReads(held.hold) && !waiter.profile.reads();
		boolean wantsAllPermits = gate.isShared() && !gate.isForReaders() && waiter.profile.permits() <= 1;
		if (!upgrades && !wantsAllPermits) {
			return true;
		}
		if (held.owner() != waiter.owner && held.owner().isThread()) {
			return false;
		}
		throw upgrades ? Refusals.readsAndWantsToWrite(gate.key, waiter.owner)
				: Refusals.hasPermitAndWantsAll(gate.key, waiter.owner);
	}

	/**
	 * Returns the queue of the calls that wait to re-enter a key, a new one if there is
	 * none. Called under the mutex of the key, so that the gate is not dead.
	 */
	NestedGate nestedGate(LockKey key) {
		return (NestedGate) this.sideGates.computeIfAbsent(GateId.nested(key), (absent) -> absent.newGate(this, key));
	}

	/** Notifies the calls that wait to re-enter a hold that its leases have changed. */
	void advanceNested(Hold hold) {
		if (hold.wasReentered() && this.sideGates.get(GateId.nested(hold.opener.key())) instanceof NestedGate queue) {
			queue.transition(queue::advance);
		}
	}

	/**
	 * Returns the gate of readers that a writer goes on in, a new one if there is none.
	 * Called under the mutex of the key, so that the gate is not dead.
	 */
	ReaderGate readerGate(LockKey key, long ttl) {
		GateId id = new GateId(GateId.Kind.READERS, ttl, key.id());
		return (ReaderGate) this.sideGates.computeIfAbsent(id, (absent) -> absent.newGate(this, key));
	}

	// ---- Operators

	/** Queries the store. If the key is free there, returns this instance's period. */
	public Optional<StoredLock> inspect(LockKey key, StoreInspection store) {
		// The period is read first, because a reply does not apply to a later period.
		Optional<StoredLock> local = Optional.ofNullable(find(key.id()))
			.map(Gate::currentPeriod)
			.flatMap((period) -> period.describe(key, name(), now()));
		Optional<StoredLock> stored = store.find(key);
		boolean free = stored.isEmpty() || stored.get().state() == StoredLock.State.FREE;
		return (free && local.isPresent()) ? local : stored;
	}

	/** Ends a period that {@link #inspect} has returned. */
	public boolean clearKeptKey(LockKey key, String id, StoreInspection store) {
		// The period is read first, so that a late reply cannot end a later period.
		Gate gate = find(key.id());
		KeptPeriod period = (gate != null) ? gate.currentPeriod() : null;
		if (id.startsWith(KeptPeriod.ID_PREFIX)) {
			boolean ended = gate != null && period != null && id.equals(period.id()) && gate.clearPeriod(period);
			return store.logClear(key, id, CompletableFuture.completedFuture(ended));
		}
		boolean cleared = store.clearKeptKey(key, id);
		if (cleared && gate != null && period != null) {
			gate.clearPeriod(period);
		}
		return cleared;
	}

	// ---- Gates that come and go

	/**
	 * For a new gate, if the store has no queue: what the last gate of the key has left,
	 * if that was a moment ago.
	 */
	PollPace pace(LockKey key) {
		int slot = slot(key);
		PollPace kept = this.paces.get(slot);
		long now = now();
		if (kept != null && kept.key().equals(key.id()) && this.paces.compareAndSet(slot, kept, null)
				&& kept.isFresh(now)) {
			return kept;
		}
		return new PollPace(key.id(), Math.min(this.recheck, this.context.handoff().time()), now);
	}

	/** The gate ends, and the next one of the key may go on with its pace. */
	void keepPace(LockKey key, PollPace pace) {
		pace.rest(now());
		this.paces.set(slot(key), pace);
	}

	void remove(Gate gate) {
		this.gates.remove(gate.key.id(), gate);
	}

	void remove(GateId id, KeyGate gate) {
		this.sideGates.remove(id, gate);
	}

	/** Signals about this attempt are for this gate. */
	void register(AttemptId attempt, KeyGate gate) {
		this.attempts.put(attempt, gate);
	}

	void unregister(AttemptId attempt) {
		this.attempts.remove(attempt);
	}

	// ---- Signals

	@Override
	public void reserved(String keyId, AttemptId attempt) {
		Gate gate = this.gates.get(keyId);
		if (gate != null) {
			gate.signalled(attempt);
		}
		KeyGate side = this.attempts.get(attempt);
		if (side != null) {
			side.signalled(attempt);
		}
	}

	@Override
	public void revoked(String keyId, AttemptId attempt) {
		revoked(keyId, attempt, LossReason.FORCE_RELEASED);
	}

	private void revoked(String keyId, AttemptId attempt, LossReason reason) {
		Gate gate = this.gates.get(keyId);
		if (gate != null) {
			gate.revoked(attempt, reason);
		}
		KeyGate side = this.attempts.get(attempt);
		if (side != null) {
			side.revoked(attempt, reason);
		}
	}

	@Override
	public void cleared(String keyId) {
		// A late signal may end a later period here, but the store still enforces it.
		Gate gate = find(keyId);
		KeptPeriod period = (gate != null) ? gate.currentPeriod() : null;
		if (gate != null && period != null) {
			gate.clearPeriod(period);
		}
	}

	@Override
	public void resumed() {
		for (KeyGate gate : all()) {
			gate.signalled(null);
		}
	}

}
