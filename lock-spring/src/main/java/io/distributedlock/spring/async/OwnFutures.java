package io.distributedlock.spring.async;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;

import io.distributedlock.concurrent.Futures;
import io.distributedlock.spring.method.LockedCall;
import org.jspecify.annotations.Nullable;

/**
 * The futures that a locked method itself has returned. They alone say when its work is
 * over.
 * <p>
 * Whoever has a future can complete it, and a time limit does: the work runs on. So
 * nobody gets the method's own; the advice between lock and method gets one that follows
 * it. And advice may call the method again after it has lost its patience, as a retry
 * behind a time limit does. Such a call begins when the one before is over, so that the
 * lock keeps its promise there as well.
 * <p>
 * Each call puts its end into {@link #last} and waits for the one that it finds there, so
 * the end of the last call is the end of all.
 */
final class OwnFutures {

	private final MethodThreads threads;

	// Completes, with whether the work succeeded, when the last call is over.
	private final AtomicReference<CompletableFuture<Boolean>> last = new AtomicReference<>(
			CompletableFuture.completedFuture(false));

	OwnFutures(MethodThreads threads) {
		this.threads = threads;
	}

	/**
	 * Calls the method, immediately or when the previous call has ended.
	 */
	@Nullable Object call(LockedCall.Body method) throws Throwable {
		CompletableFuture<Boolean> end = new CompletableFuture<>();
		CompletableFuture<Boolean> before = this.last.getAndSet(end);
		if (before.isDone()) {
			return begin(method, end);
		}
		CompletableFuture<@Nullable Object> later = new CompletableFuture<>();
		Runnable task;
		try {
			task = this.threads.callerContext().around(() -> beginLate(method, end, later), (ex) -> {
				end.complete(false);
				later.completeExceptionally(ex);
			});
		}
		catch (Throwable ex) {
			// Whoever has a place among the calls has to end.
			before.whenComplete((succeeded, thrown) -> end.complete(false));
			throw ex;
		}
		before.whenComplete((succeeded, thrown) -> execute(task));
		return later;
	}

	private @Nullable CompletableFuture<@Nullable Object> begin(LockedCall.Body method, CompletableFuture<Boolean> end)
			throws Throwable {
		CompletionStage<?> own;
		try {
			own = (CompletionStage<?>) method.call();
		}
		catch (Throwable ex) {
			end.complete(false);
			throw ex;
		}
		if (own == null) {
			end.complete(true);
			return null;
		}
		CompletableFuture<@Nullable Object> follower = new CompletableFuture<>();
		own.whenComplete((value, thrown) -> {
			// First, so that who gets the result finds the work over.
			end.complete(thrown == null);
			Futures.complete(follower, value, thrown);
		});
		return follower;
	}

	private void beginLate(LockedCall.Body method, CompletableFuture<Boolean> end,
			CompletableFuture<@Nullable Object> later) {
		if (later.isDone()) {
			// Nobody waits for this call any more, and it has done nothing yet.
			end.complete(false);
			return;
		}
		try {
			CompletableFuture<@Nullable Object> begun = begin(method, end);
			if (begun == null) {
				later.complete(null);
			}
			else {
				begun.whenComplete((value, thrown) -> Futures.complete(later, value, thrown));
			}
		}
		catch (Throwable ex) {
			later.completeExceptionally(ex);
		}
	}

	private void execute(Runnable task) {
		try {
			this.threads.execute(task);
		}
		catch (RejectedExecutionException ex) {
			task.run();
		}
	}

	boolean areOver() {
		return this.last.get().isDone();
	}

	/**
	 * Tells whether the last call succeeded.
	 */
	boolean haveSucceeded() {
		return this.last.get().getNow(false);
	}

	/**
	 * Runs an action when all work is over.
	 */
	void whenOver(Runnable action) {
		CompletableFuture<Boolean> end = this.last.get();
		end.whenComplete((succeeded, thrown) -> {
			if (this.last.get() == end) {
				action.run();
			}
			else {
				whenOver(action);
			}
		});
	}

}
