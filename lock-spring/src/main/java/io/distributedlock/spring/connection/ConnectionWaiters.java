package io.distributedlock.spring.connection;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

import io.distributedlock.Lease;
import io.distributedlock.hook.CancellableMinHold;
import io.distributedlock.hook.Internals;

/**
 * The callers that wait with a connection for the locks of one name, and the holders that
 * wait for a connection.
 * <p>
 * The monitor guards all state, and nothing blocks under it. A timer runs whenever both
 * kinds of caller exist. Either the timer or the holder removes that holder from the set,
 * so its locks are never released after its critical section has begun.
 */
final class ConnectionWaiters {

	/** A pool with a free connection responds much sooner. */
	private static final Duration STARVATION = Duration.ofMillis(50);

	private final Set<Holder> holders = new HashSet<>();

	private int waiting;

	/** The waiting callers that have used their connection. */
	private int readers;

	/** Whether a holder has had to release its lock since there last was no reader. */
	private boolean starving;

	synchronized boolean areWaiting() {
		return this.waiting > 0;
	}

	synchronized boolean starveHolders() {
		return this.starving;
	}

	/** Runs the acquisition of a caller that has a connection. */
	<T> T await(boolean reader, Supplier<T> acquisition) {
		count(reader, 1);
		try {
			return acquisition.get();
		}
		finally {
			count(reader, -1);
		}
	}

	private synchronized void count(boolean reader, int change) {
		this.waiting += change;
		if (reader) {
			this.readers += change;
			this.starving &= this.readers > 0;
		}
		this.holders.forEach(this::watch);
	}

	/**
	 * Lets a holder take its connection.
	 * @return false if its leases were released in the meantime
	 */
	boolean holdsWhile(List<Lease> leases, Runnable take) {
		Holder holder = new Holder(leases);
		synchronized (this) {
			this.holders.add(holder);
			watch(holder);
		}
		take.run();
		synchronized (this) {
			if (this.holders.remove(holder)) {
				return true;
			}
		}
		// The command timeout of the store limits this wait.
		holder.released.join();
		return false;
	}

	private void watch(Holder holder) {
		if (this.waiting > 0 && !holder.watched) {
			holder.watched = true;
			CompletableFuture
				.delayedExecutor(this.starving ? 0 : STARVATION.toNanos(), TimeUnit.NANOSECONDS, Runnable::run)
				.execute(() -> releaseIfStarved(holder));
		}
	}

	private void releaseIfStarved(Holder holder) {
		synchronized (this) {
			holder.watched = false;
			if (this.waiting == 0 || !this.holders.remove(holder)) {
				return;
			}
			this.starving = this.readers > 0;
		}
		releaseAll(holder.leases).whenComplete((done, failure) -> holder.released.complete(true));
	}

	/** Releases leases whose critical section has not begun. */
	static CompletableFuture<Void> releaseAll(List<Lease> unused) {
		return CompletableFuture.completedFuture(unused)
			.thenCompose((leases) -> CompletableFuture
				.allOf(leases.stream().map(ConnectionWaiters::release).toArray(CompletableFuture<?>[]::new)));
	}

	private static CompletableFuture<Boolean> release(Lease unused) {
		CancellableMinHold.cancel(unused);
		Internals.ACCESS.callReturned(unused.owner(), unused);
		return unused.releaseAsync().toCompletableFuture();
	}

	private static final class Holder {

		private final List<Lease> leases;

		private final CompletableFuture<Boolean> released = new CompletableFuture<>();

		private boolean watched;

		Holder(List<Lease> leases) {
			this.leases = leases;
		}

	}

}
