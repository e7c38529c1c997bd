package io.distributedlock.spring.async;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

import io.distributedlock.Lease;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.MultiLease;
import io.distributedlock.concurrent.Futures;
import io.distributedlock.spring.held.HeldLocks;
import org.jspecify.annotations.Nullable;

/**
 * An acquisition of one lock or of several that count as one, which blocks no thread.
 * <p>
 * It keeps the engine's own future, since cancelling one that was derived from it would
 * not reach the engine. That future has two outcomes only when it is cancelled: it was
 * cancelled, then the engine withdraws the request and gives back what it granted; or it
 * had completed, then its leases are there for whoever ends the acquisition.
 */
public final class Acquisition {

	private final CompletableFuture<?> future;

	private final List<LockRequest> requests;

	private Acquisition(CompletableFuture<?> future, List<LockRequest> requests) {
		this.future = future;
		this.requests = requests;
	}

	/**
	 * Begins to acquire one lock.
	 */
	public static Acquisition one(LockTemplate locks, LockRequest request, LockOwner owner) {
		return new Acquisition(locks.acquireAsync(request.withOwner(owner)), List.of());
	}

	/**
	 * Begins to acquire several locks, all or none.
	 */
	public static Acquisition all(LockTemplate locks, List<LockRequest> requests, LockOwner owner) {
		return new Acquisition(
				locks.acquireAllAsync(requests.stream().map((request) -> request.withOwner(owner)).toList()), requests);
	}

	/**
	 * Says what to do with the locks, or with what kept the caller from having them.
	 */
	public void whenComplete(BiConsumer<? super @Nullable HeldLocks, ? super @Nullable Throwable> action) {
		this.future
			.whenComplete((had, thrown) -> action.accept(held(had), (thrown != null) ? Futures.cause(thrown) : null));
	}

	/**
	 * Gives up.
	 */
	public void cancel() {
		this.future.cancel(false);
	}

	/**
	 * Gives up, unless the locks are had already.
	 * @return the locks, for the caller to release, or null if they were not had
	 */
	public @Nullable HeldLocks end() {
		return (this.future.cancel(false) || this.future.isCompletedExceptionally()) ? null
				: held(this.future.getNow(null));
	}

	private @Nullable HeldLocks held(@Nullable Object had) {
		if (had instanceof MultiLease all) {
			return new HeldLocks.Several(all, this.requests);
		}
		return (had instanceof Lease lease) ? new HeldLocks.One(lease) : null;
	}

}
