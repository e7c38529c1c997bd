package io.distributedlock;

import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.hook.EngineLease;
import io.distributedlock.text.Printable;
import org.jspecify.annotations.Nullable;

/**
 * On whose behalf locks are held. Locks are re-entrant per owner. An owner is compared by
 * identity and means nothing outside its JVM. There are three kinds of owner:
 * <ul>
 * <li>Each thread has one. If a servlet request leaves leases open, their owner becomes
 * an explicit owner, and the thread receives a new one.</li>
 * <li>An application {@linkplain #create creates} an explicit owner, which all code that
 * is given this owner shares.</li>
 * <li>The library creates a nested owner for each asynchronous locked call, and for each
 * task that such a call starts. A nested owner may also re-enter the locks of its
 * {@linkplain #enclosingLeases enclosing leases}. Nested owners exclude each other: if
 * several re-enter the same lock, they do so one at a time.</li>
 * </ul>
 * <p>
 * Safe for use by many threads.
 */
public final class LockOwner {

	private static final AtomicLong SEQUENCE = new AtomicLong();

	private final String description;

	/** Only that thread clears it, in {@link #leaveThread}. */
	private volatile @Nullable WeakReference<Thread> thread;

	/** The thread whose end stops the renewal of this owner's leases. */
	private volatile @Nullable WeakReference<Thread> lifetime;

	private volatile boolean leftThread;

	/** Whether the thread is serving a request. Only that thread writes it. */
	volatile boolean inRequest;

	/** Null if none is known, and always for the owner of a thread. */
	private volatile @Nullable Thread actingThread;

	private final ReentrantLock mutex = new ReentrantLock();

	// Guarded by mutex, since a lease may be closed on another thread than it was opened
	// on.
	private final OpenLeases open = new OpenLeases();

	/**
	 * The owner of the asynchronous call that a nested owner belongs to, which may be
	 * this one. Null for the other kinds.
	 */
	private final @Nullable LockOwner call;

	/** Outermost first. Fixed at creation, so later leases of the parent are excluded. */
	private final List<EnclosingLease> enclosing;

	/** Shared by the owners of one call, or inherited in {@link #leaveThread}. */
	private final List<Lease> keptInCall;

	/**
	 * Whether this owner or an enclosing one has ever opened a lease with a scoped key.
	 */
	private volatile boolean scoped;

	private LockOwner(String description, @Nullable Thread thread, List<EnclosingLease> enclosing, List<Lease> kept) {
		this.description = description;
		this.thread = (thread != null) ? new WeakReference<>(thread) : null;
		this.lifetime = this.thread;
		this.call = null;
		this.enclosing = enclosing;
		this.keptInCall = kept;
	}

	private LockOwner(String description, @Nullable LockOwner call, List<EnclosingLease> enclosing) {
		this.description = description;
		this.thread = null;
		this.call = (call != null) ? call : this;
		this.enclosing = enclosing;
		this.keptInCall = (call != null) ? call.keptInCall : new CopyOnWriteArrayList<>();
	}

	/**
	 * Makes an owner that is tied to no thread.
	 * @param description for logs and the endpoint
	 * @return a new owner
	 */
	public static LockOwner create(String description) {
		return new LockOwner(description + "#" + SEQUENCE.incrementAndGet(), null, List.of(), List.of());
	}

	static LockOwner ofThread(Thread thread) {
		String name = thread.getName();
		return new LockOwner(name.isEmpty() ? "thread-" + SEQUENCE.incrementAndGet() : name, thread, List.of(),
				List.of());
	}

	/**
	 * Makes the owner of the calling thread an explicit owner. No lease changes its
	 * owner, so the engine treats the thread's next owner like any other caller.
	 * @param outer the leases that the thread can still re-enter and unlock
	 * @return the thread's next owner
	 */
	LockOwner leaveThread(List<Lease> outer) {
		List<EnclosingLease> scope = new ArrayList<>(this.enclosing);
		List<Lease> kept = new ArrayList<>(this.keptInCall);
		this.mutex.lock();
		try {
			scope.addAll(this.open.enclosing(outer));
			kept.addAll(this.open.kept());
		}
		finally {
			this.mutex.unlock();
		}
		scope.removeIf(EnclosingLease::hasEnded);
		Map<Boolean, List<Lease>> byOuter = kept.stream()
			.filter((lease) -> lease.owner().leases(lease.key()).contains(lease))
			.collect(Collectors.partitioningBy((lease) -> lease.owner() != this || outer.contains(lease)));
		LockOwner next = new LockOwner(this.description, Thread.currentThread(), scope, byOuter.get(true));
		next.scoped = this.scoped;
		this.leftThread = true;
		this.thread = null;
		// No code can unlock these locks any more, and they have no maxHold.
		byOuter.get(false).forEach(LockOwner::warnOfMissingUnlock);
		if (byOuter.get(false).isEmpty()) {
			this.lifetime = null;
		}
		return next;
	}

	private static void warnOfMissingUnlock(Lease lease) {
		if (lease instanceof EngineLease reporter) {
			reporter.warnOfMissingUnlock();
		}
	}

	/**
	 * Returns the owner of an asynchronous locked call that starts on behalf of this
	 * owner.
	 * @return a new nested owner, or this owner if the application supplied it
	 */
	LockOwner forCall(String description) {
		return isExplicit() ? this : nested(description + "#" + SEQUENCE.incrementAndGet(), null);
	}

	/**
	 * Returns the owner of a task that may run in parallel with the code of this owner.
	 * @return a new nested owner, or this owner if the application supplied it
	 */
	LockOwner forTask() {
		return isExplicit() ? this : nested(this.description, this.call);
	}

	/**
	 * Returns the owner of the body of an asynchronous call whose locks this owner has
	 * acquired.
	 * @return this owner if it is nested, or else a new owner that is nested in it
	 */
	LockOwner forBody() {
		return (this.call != null) ? this : nested(this.description, null);
	}

	private LockOwner nested(String description, @Nullable LockOwner call) {
		LockOwner nested = new LockOwner(description, call, scope());
		if (this.scoped) {
			nested.scoped = true;
		}
		return nested;
	}

	/** The owner of a thread is explicit on other threads, which must have bound it. */
	private boolean isExplicit() {
		return this.call == null && !isThread(Thread.currentThread());
	}

	/** Returns the leases that work is nested in if this owner starts it now. */
	private List<EnclosingLease> scope() {
		List<EnclosingLease> scope = query((leases, owner) -> leases.enclosing(), this);
		scope.addAll(0, this.enclosing);
		scope.removeIf(EnclosingLease::hasEnded);
		return scope;
	}

	/**
	 * Returns the owner that a thread binds to run a task of this owner.
	 * @param current the thread's owner, which is retained if it belongs to the same call
	 * and may re-enter the same locks
	 */
	LockOwner resumedFrom(@Nullable LockOwner current) {
		if (this.call == null || current == this) {
			return this;
		}
		boolean covered = current != null && current.call == this.call
				&& new HashSet<>(current.scope()).containsAll(scope());
		return covered ? current : forTask();
	}

	/**
	 * Returns the leases of other owners that this owner is nested in: those of the calls
	 * that were running when they started this owner's work, and that have not ended.
	 * @param key the key to look for, or null for all keys
	 * @return a snapshot, outermost first; always empty unless this is a nested owner
	 */
	public List<Lease> enclosingLeases(@Nullable LockKey key) {
		if (this.enclosing.isEmpty()) {
			return List.of();
		}
		return this.enclosing.stream().map((each) -> each.lease(key)).filter(Objects::nonNull).toList();
	}

	/** Returns the enclosing leases, followed by this owner's leases. */
	List<Lease> leasesInScope(@Nullable LockKey key) {
		List<Lease> own = (key != null) ? leases(key) : leases();
		return this.enclosing.isEmpty() ? own : Stream.concat(enclosingLeases(key).stream(), own.stream()).toList();
	}

	/** Returns the key, or its scoped form if this owner runs under such a lease. */
	LockKey heldKey(LockKey key) {
		LockKey held = this.scoped ? TenantKeys.find(key, leasesInScope(null)) : null;
		return (held != null) ? held : key;
	}

	/**
	 * Returns the key or its scoped form, whichever has the innermost lease. Among leases
	 * that were acquired together, the exact key takes precedence.
	 */
	LockKey innermostKey(LockKey key) {
		if (!this.scoped || innermost(key.name()).stream().anyMatch((lease) -> TenantKeys.isExact(key, lease))) {
			return key;
		}
		return TenantKeys.innermost(key, leasesInScope(null));
	}

	/**
	 * Returns whether this is the owner of a thread.
	 * @return false for explicit and nested owners
	 */
	public boolean isThread() {
		return this.thread != null;
	}

	/** Tells whether this is a thread's own owner. */
	boolean isThread(Thread candidate) {
		WeakReference<Thread> own = this.thread;
		return own != null && own.get() == candidate;
	}

	/**
	 * Returns whether this owner has the leases that a request left open.
	 * @return true if this was the owner of a thread
	 */
	boolean hasLeftThread() {
		return this.leftThread;
	}

	/**
	 * Returns whether a lease has been passed from the thread that acquired it to the
	 * calling thread, although the first thread can re-enter the lock.
	 * @return false if a request or a transaction ends the thread's use of the lease
	 */
	boolean isPassedOn(Lease lease) {
		// The end of a request clears the thread first, so the flag is read first.
		if (this.inRequest || !isThread() || isThread(Thread.currentThread())) {
			return false;
		}
		return query(OpenLeases::isConfined, lease);
	}

	/**
	 * Returns whether this owner's thread has acquired a lease that neither a running
	 * call nor a transaction releases.
	 * @return true if the application decides when the lease ends
	 */
	boolean holdsOutsideCall(Lease lease) {
		return query(OpenLeases::isOutsideCall, lease);
	}

	/**
	 * Says which thread acts for this owner from now on. Of several that do at once, the
	 * last one is known, or none.
	 * @param acting the thread, or null if it does so no more
	 */
	void actingThread(@Nullable Thread acting) {
		if (this.thread == null) {
			this.actingThread = acting;
		}
		if (this.call != null) {
			this.call.actingThread = acting;
		}
	}

	/**
	 * Returns the thread that runs on behalf of this owner.
	 * @return the thread that this is the owner of, or that is
	 * {@linkplain LockContext#bind bound} to this owner; null if none is known
	 */
	public @Nullable Thread thread() {
		WeakReference<Thread> own = this.thread;
		return (own != null) ? own.get() : this.actingThread;
	}

	/**
	 * Returns the leases that this owner has opened and not closed yet, outermost first.
	 * A lost lease stays until it is closed, or until no code has it any more that could
	 * close it.
	 * @return a snapshot
	 */
	public List<Lease> leases() {
		return query((leases, owner) -> leases.all(), this);
	}

	/**
	 * Returns the leases of one key among the {@link #leases()} of this owner, outermost
	 * first. They may be of several stores.
	 * @param key what is locked
	 * @return a snapshot
	 */
	public List<Lease> leases(LockKey key) {
		return query(OpenLeases::of, key);
	}

	/**
	 * Tells whether this owner can no longer release anything itself: it was a thread,
	 * and that thread has ended.
	 * @return true if the owning thread has ended; always false for an owner that is tied
	 * to no thread
	 */
	public boolean isGone() {
		WeakReference<Thread> own = this.lifetime;
		if (own == null) {
			return false;
		}
		Thread owningThread = own.get();
		return owningThread == null || !owningThread.isAlive();
	}

	/**
	 * Adds a lease to those that this owner holds.
	 * @param work whether it was requested {@linkplain LockRequest#asWork() for work}. Of
	 * a thread's leases, only these enclose the asynchronous calls that the thread starts
	 */
	void opened(Lease lease, boolean work) {
		if (lease.key().isScoped()) {
			this.scoped = true;
		}
		this.mutex.lock();
		try {
			this.open.add(lease, work || !isThread(), isThread(Thread.currentThread()));
		}
		finally {
			this.mutex.unlock();
		}
	}

	/**
	 * Records that the call that acquired a lease has returned while the lease stays
	 * open, for example until a transaction completes. This owner can still re-enter the
	 * lock, but nested owners wait for its release.
	 */
	void callReturned(Lease lease) {
		update(OpenLeases::stopEnclosing, lease);
	}

	/**
	 * Says that leases, opened before, were taken together, so that none of them is the
	 * innermost.
	 * @param together leases of this owner
	 */
	void grouped(List<? extends Lease> together) {
		if (together.size() < 2) {
			return;
		}
		update(OpenLeases::group, together);
	}

	/**
	 * Returns the innermost lease of a name, and before it those that were taken together
	 * with it and have that name too.
	 */
	List<Lease> innermost(String name) {
		List<Lease> own = query(OpenLeases::innermost, name);
		return own.isEmpty() ? EnclosingLease.innermost(this.enclosing, name) : own;
	}

	/**
	 * Says that a lease was lost, and that it is closed, if ever, by code that has it in
	 * hand. When there is no such code any more, this owner forgets the lease.
	 */
	void lost(Lease lease) {
		update(OpenLeases::lost, lease);
	}

	/**
	 * Stops retaining a lease whose engine is closed. Code that still has the lease or
	 * the engine can close it as before.
	 */
	void engineClosed(Lease lease) {
		update(OpenLeases::engineClosed, lease);
	}

	/**
	 * Says that a lease is closed through this owner, if ever, since no code keeps it in
	 * hand. So it is never forgotten, also if it is lost already.
	 */
	void kept(Lease lease) {
		update(OpenLeases::keep, lease);
		if (this.call != null) {
			this.keptInCall.add(lease);
		}
	}

	/**
	 * Returns the leases that any task of this owner's asynchronous call has
	 * {@linkplain #kept kept}, so that one task can unlock what another has locked.
	 * @return a snapshot, oldest first; always empty unless this is a nested owner
	 */
	List<Lease> keptInCall() {
		return List.copyOf(this.keptInCall);
	}

	/**
	 * Takes a lease away from those that this owner holds.
	 */
	void closed(Lease lease) {
		update(OpenLeases::remove, lease);
		if (this.call != null) {
			this.keptInCall.remove(lease);
		}
	}

	private <A, R> R query(BiFunction<OpenLeases, A, R> query, A argument) {
		this.mutex.lock();
		try {
			return query.apply(this.open, argument);
		}
		finally {
			this.mutex.unlock();
		}
	}

	/** The argument is passed separately, so that no call allocates a lambda. */
	private <T> void update(BiConsumer<OpenLeases, T> change, T argument) {
		this.mutex.lock();
		try {
			change.accept(this.open, argument);
		}
		finally {
			this.mutex.unlock();
		}
	}

	/**
	 * Returns a text for logs, with control characters escaped.
	 */
	@Override
	public String toString() {
		return Printable.of(this.description);
	}

}
