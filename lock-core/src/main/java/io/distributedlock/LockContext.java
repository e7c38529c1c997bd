package io.distributedlock;

import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

import io.distributedlock.concurrent.ForkJoinWaits;
import io.distributedlock.text.Printable;
import org.jspecify.annotations.Nullable;

/**
 * The leases around the running code. They follow the {@linkplain LockOwner owner}: the
 * calling thread, or the owner that was {@linkplain #bind(LockOwner) bound} to it. They
 * include the leases of the calls that this owner is
 * {@linkplain LockOwner#enclosingLeases nested in}.
 * <p>
 * Use it where code must run under a lock but did not take it itself:
 *
 * <pre>{@code
 * int readStock(long productId) {
 *     long token = LockContext.current("stock").orElseThrow().fencingToken();
 *     if (jdbc.update("UPDATE product SET fence = ? WHERE id = ? AND fence <= ?", token, productId, token) == 0) {
 *         throw new StaleLockException(productId);
 *     }
 *     return jdbc.queryForObject("SELECT stock FROM product WHERE id = ?", Integer.class, productId);
 * }
 * }</pre>
 *
 * In a transaction that writes the stock as well, nobody can come in between; see
 * {@link Lease#fencingToken()}.
 * <p>
 * Where several {@link LockTemplate}s are in use, for several servers perhaps, the leases
 * of all of them are here, and the innermost one counts, whichever it came from. Ask
 * {@link LockTemplate#current} for that of a certain one.
 */
public final class LockContext {

	private static final ThreadLocal<LockOwner> CURRENT = new ThreadLocal<>();

	private LockContext() {
	}

	/**
	 * Returns the owner of the running code: the bound one, or else the calling thread's
	 * own.
	 * @return the owner
	 */
	public static LockOwner owner() {
		LockOwner owner = CURRENT.get();
		if (owner == null) {
			owner = LockOwner.ofThread(Thread.currentThread());
			CURRENT.set(owner);
		}
		return owner;
	}

	/**
	 * Returns the owner that is bound to the calling thread.
	 * @return the owner that was given to {@link #bind}, or null if the code runs for the
	 * thread itself
	 */
	public static @Nullable LockOwner boundOwner() {
		LockOwner owner = CURRENT.get();
		return (owner != null && !owner.isThread(Thread.currentThread())) ? owner : null;
	}

	/**
	 * Makes the calling thread act for an owner until the scope is closed.
	 * @param owner the owner to act for
	 * @return the scope, to be closed on the same thread, innermost first
	 */
	public static Scope bind(LockOwner owner) {
		LockOwner previous = CURRENT.get();
		CURRENT.set(owner);
		owner.actingThread(Thread.currentThread());
		Runnable unbind = ForkJoinWaits.bind();
		return () -> {
			unbind.run();
			owner.actingThread(null);
			restore(previous);
		};
	}

	/**
	 * Makes the calling thread run a task of an owner that was propagated to it. Unlike
	 * {@link #bind}, this gives parallel tasks of an asynchronous call separate owners.
	 * An explicit owner is bound as it is.
	 * @param owner the owner that was propagated
	 * @return the scope, to be closed on the same thread, innermost first
	 */
	static Scope resume(LockOwner owner) {
		return bind(owner.resumedFrom(CURRENT.get()));
	}

	/**
	 * Marks the beginning of a request on a pooled thread. When the scope is closed, the
	 * leases that the request has left open no longer belong to the thread.
	 * @return the scope, to be closed on the same thread
	 */
	static Scope beginRequest() {
		LockOwner previous = CURRENT.get();
		LockOwner owner = owner();
		if (owner.inRequest || boundOwner() != null) {
			return () -> {
			};
		}
		List<Lease> outer = owner.leases();
		owner.inRequest = true;
		return () -> {
			List<Lease> open = owner.leases();
			boolean leftOpen = !open.isEmpty() && !new HashSet<>(outer).containsAll(open);
			LockOwner next = leftOpen ? owner.leaveThread(outer) : owner;
			owner.inRequest = false;
			restore((previous != null) ? next : null);
		};
	}

	private static void restore(@Nullable LockOwner previous) {
		if (previous != null) {
			CURRENT.set(previous);
			previous.actingThread(Thread.currentThread());
		}
		else {
			CURRENT.remove();
		}
	}

	/**
	 * Returns the leases around the running code, outermost first. Lost ones are among
	 * them until they are closed.
	 * @return a snapshot, empty if the code holds nothing
	 */
	public static List<Lease> leases() {
		LockOwner owner = CURRENT.get();
		return (owner != null) ? owner.leasesInScope(null) : List.of();
	}

	/**
	 * Returns the innermost lease around the running code.
	 * @return the lease, which may be lost; empty if the code holds nothing
	 */
	public static Optional<Lease> current() {
		List<Lease> leases = leases();
		return leases.isEmpty() ? Optional.empty() : Optional.of(leases.get(leases.size() - 1));
	}

	/**
	 * Returns the innermost lease of a name around the running code.
	 * @param name what the lock protects
	 * @return the lease, which may be lost; empty if the code holds none of that name
	 * @throws IllegalStateException if it is one of several of that name that were taken
	 * together: their tokens belong to different keys, so ask for
	 * {@link #current(LockKey) the one that is meant}
	 */
	public static Optional<Lease> current(String name) {
		List<Lease> innermost = innermost(name);
		if (innermost.size() > 1) {
			throw new IllegalStateException("This code holds multiple locks named '" + Printable.of(name)
					+ "' that were acquired together: "
					+ innermost.stream().map((lease) -> "'" + lease.key().toDisplayString() + "'").toList()
					+ ". Select one with LockContext.current(LockKey.of(\"" + Printable.of(name) + "\", ...)).");
		}
		return innermost.stream().findFirst();
	}

	private static List<Lease> innermost(String name) {
		LockOwner owner = CURRENT.get();
		return (owner != null) ? owner.innermost(name) : List.of();
	}

	/**
	 * Returns the innermost lease of a key around the running code. With a
	 * {@link LockTenantResolver}, a key without a tenant refers to the lock of the
	 * thread's tenant. If the thread has none, it refers to the lock that is held. If the
	 * global lock of that key is held as well, the innermost lease is returned.
	 * @param key what is locked
	 * @return the lease, which may be lost; empty if the code does not hold that key
	 */
	public static Optional<Lease> current(LockKey key) {
		LockOwner owner = CURRENT.get();
		List<Lease> leases = (owner != null) ? owner.leasesInScope(owner.innermostKey(key)) : List.of();
		return leases.isEmpty() ? Optional.empty() : Optional.of(leases.get(leases.size() - 1));
	}

	/**
	 * Does nothing if the running code holds a lock of this name. Otherwise it fails, so
	 * that a forgotten annotation or a call past the proxy is found. Of several that were
	 * taken together it demands all of that name.
	 * @param name what the lock protects
	 * @throws IllegalStateException if the running code has no lease of that name
	 * @throws LockLostException if it had one and lost it
	 */
	public static void assertHeld(String name) {
		List<Lease> innermost = innermost(name);
		if (innermost.isEmpty()) {
			throw missing(name, "name");
		}
		innermost.forEach((lease) -> assertHeld(lease, (outer) -> outer.name().equals(name)));
	}

	/**
	 * Does nothing if the running code holds the lock of this key. Otherwise it fails.
	 * @param key what is locked
	 * @throws IllegalStateException if the running code has no lease of that key
	 * @throws LockLostException if it had one and lost it
	 */
	public static void assertHeld(LockKey key) {
		Lease innermost = current(key).orElseThrow(() -> missing(key.toDisplayString(), "key"));
		assertHeld(innermost, innermost.key()::equals);
	}

	/** Checks the next matching lease if the innermost one is being closed. */
	private static void assertHeld(Lease innermost, Predicate<LockKey> matches) {
		if (innermost.isHeld()) {
			return;
		}
		if (innermost.state() != LeaseState.LOST) {
			List<Lease> leases = leases();
			for (int i = leases.size() - 1; i >= 0; i--) {
				Lease outer = leases.get(i);
				if (matches.test(outer.key()) && outer.isHeld()) {
					return;
				}
				if (matches.test(outer.key()) && outer.state() == LeaseState.LOST) {
					outer.assertHeld();
				}
			}
		}
		innermost.assertHeld();
	}

	private static IllegalStateException missing(String lock, String kind) {
		return new IllegalStateException("This code must run under the lock '" + Printable.of(lock) + "', but "
				+ owner() + " holds no lock with that " + kind + ". A subtask on another thread does not inherit the"
				+ " locks of the method that starts it. In that method, obtain the lease with LockContext.current("
				+ kind
				+ ").orElseThrow(), and call lease.assertHeld() in the subtask. If this code is not a subtask, check that"
				+ " it is called by an annotated method, and that no call from the same class bypasses the proxy.");
	}

	/**
	 * Undoes a {@link LockContext#bind}.
	 */
	@FunctionalInterface
	public interface Scope extends AutoCloseable {

		@Override
		void close();

	}

}
