package io.distributedlock.spring.async;

import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;

import io.distributedlock.LockContext;
import io.distributedlock.LockException;
import io.distributedlock.LockLostException;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.concurrent.Futures;
import io.distributedlock.hook.CancellableMinHold;
import io.distributedlock.hook.Internals;
import io.distributedlock.spring.async.CallerTenant.Propagation;
import io.distributedlock.spring.held.HeldLocks;
import io.distributedlock.spring.held.Losses;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.spring.method.LockedCall;
import io.distributedlock.spring.method.SkippedCalls;
import io.distributedlock.spring.transaction.TransactionRule;
import org.jspecify.annotations.Nullable;

/**
 * One call of an annotated method that returns a future.
 * <p>
 * The caller has the {@link #result} at once. Then, each step caused by the one before:
 * the lock (or the several of {@code lockAll}) is granted or not; the method begins, on a
 * thread of the executor; it returns the future of its work; that one completes; the lock
 * is released; the result completes. So there is never more than one thread in here, but
 * for two cases:
 * <ul>
 * <li>Anybody may complete the result at any moment, by cancelling it or by a time limit.
 * While the call waits, that cancels the acquisition. It is the engine that decides
 * whether the grant or the cancellation was first; a grant that was first arrives here,
 * finds the result complete, and is released. Once the method has begun it changes
 * nothing: a future that is cancelled is complete, but its work goes on, and the lock is
 * held until that is over. So the method's own future is never touched.</li>
 * <li>Advice between lock and method, such as a time limit, may give a result while the
 * work goes on. Then the caller gets it at once, and {@link OwnFutures} tell when the
 * lock can be released.</li>
 * </ul>
 * The thread of an {@code @Async} method waits for the result anyway. It therefore runs
 * the method itself, so that outer advice observes its duration and its exception.
 */
public final class FutureCall {

	private final LockOperation operation;

	private final LockedCall call;

	private final CallerTenant tenant;

	private final MethodThreads threads;

	// For the method or what answers instead of it.
	private final CallerContext beginning;

	// For what the caller does with the result. Made when the method begins.
	private volatile @Nullable CallerContext ending;

	private final LockOwner owner;

	private final CallerScope caller = CallerScope.capture();

	private final CompletableFuture<@Nullable Object> result = new CompletableFuture<>();

	private final OwnFutures work;

	private final TransactionRule transactions;

	// The outcome of the transactions on the method's thread; null if there were none.
	private volatile @Nullable Boolean committed;

	// The exception of the acquisition, or one that was thrown instead of a future.
	private volatile @Nullable Throwable startFailure;

	public FutureCall(LockOperation operation, LockedCall call, CallerTenant tenant, MethodThreads threads,
			TransactionRule transactions) {
		this.transactions = transactions;
		this.operation = operation;
		this.call = call;
		this.tenant = tenant;
		this.threads = threads;
		this.beginning = threads.callerContext();
		this.owner = Internals.ACCESS.forCall(LockContext.owner(), operation.location());
		this.work = new OwnFutures(threads);
	}

	/**
	 * Begins the call.
	 * @return what the method returns to its caller
	 */
	public CompletableFuture<@Nullable Object> start(LockTemplate locks, List<LockRequest> requests) throws Throwable {
		boolean awaited = this.call.isAwaited();
		// An executor may use the caller's thread. The method must not join a transaction
		// there, because that would commit after the release.
		CompletableFuture<Runnable> handoff = (awaited && !this.transactions.isBoundToThread())
				? new CompletableFuture<>() : null;
		Acquisition acquiring = this.operation.locksSeveral() ? Acquisition.all(locks, requests, this.owner)
				: Acquisition.one(locks, requests.get(0), this.owner);
		this.result.whenComplete((value, thrown) -> acquiring.cancel());
		acquiring.whenComplete((held, thrown) -> {
			if (held != null) {
				dispatch(handoff, () -> run(held), (ex) -> {
					held.leases().forEach(CancellableMinHold::cancel);
					held.releaseAsync();
					this.result.completeExceptionally(ex);
				});
			}
			else if (thrown != null && !this.result.isDone()) {
				dispatch(handoff, () -> this.caller.run(() -> refused(this.operation.forCaller(thrown))),
						(ex) -> this.result.completeExceptionally(thrown));
			}
		});
		if (handoff != null) {
			await(handoff).run();
		}
		if (awaited && (handoff == null || this.startFailure != null)) {
			// The result completes after the release, so a retry finds the lock free.
			Futures.join(this.result.handle((value, thrown) -> true));
			Throwable failure = this.startFailure;
			if (failure != null) {
				throw failure;
			}
		}
		return this.result;
	}

	private Runnable await(CompletableFuture<Runnable> handoff) throws InterruptedException, ExecutionException {
		try {
			return Futures.get(handoff);
		}
		catch (InterruptedException ex) {
			this.result.cancel(false);
			// If the lock was acquired first, the step only releases it.
			handoff.thenAcceptAsync(Runnable::run, this.threads);
			Thread.currentThread().interrupt();
			throw ex;
		}
	}

	private void dispatch(@Nullable CompletableFuture<Runnable> handoff, Runnable step, Consumer<Throwable> otherwise) {
		if (handoff == null || !handoff.complete(step)) {
			execute(this.beginning, step, otherwise);
		}
	}

	private void run(HeldLocks held) {
		if (this.result.isDone()) {
			held.leases().forEach(CancellableMinHold::cancel);
			held.releaseAsync();
			return;
		}
		CompletionStage<?> stage;
		try {
			this.tenant.requireOnCurrentThread(this.operation.location(), Propagation.TASK_DECORATOR);
			// Without the owner, which is for the work only.
			this.ending = this.threads.callerContext();
			stage = this.operation.keeps() ? this.transactions.observe(this.operation.method(), held.leases(),
					this::begin, (outcome) -> this.committed = outcome) : begin();
		}
		catch (Throwable ex) {
			if (this.ending == null) {
				held.leases().forEach(CancellableMinHold::cancel);
			}
			this.startFailure = ex;
			ended(held, null, ex);
			return;
		}
		stage.whenComplete((value, thrown) -> ended(held, value, thrown));
	}

	private CompletionStage<?> begin() throws Throwable {
		LockOwner body = Internals.ACCESS.forBody(this.owner);
		// Bound twice, because advice may call the method on another thread.
		return stage(callAs(body, () -> this.call.proceed(this.call.arguments(),
				(method) -> this.work.call(() -> callAs(body, method)))));
	}

	private static @Nullable Object callAs(LockOwner owner, LockedCall.Body body) throws Throwable {
		LockContext.Scope scope = LockContext.bind(owner);
		try {
			return body.call();
		}
		finally {
			scope.close();
		}
	}

	private void ended(HeldLocks held, @Nullable Object value, @Nullable Throwable thrown) {
		if (thrown != null && this.ending != null) {
			SkippedCalls.failed(this.operation, this.call.invocation(), cause(thrown));
		}
		Runnable finish = () -> this.caller.run(() -> finished(held, value, thrown));
		if (this.work.areOver()) {
			release(held, thrown == null, finish);
		}
		else {
			// The advice has lost its patience with the method.
			this.work.whenOver(() -> release(held, this.work.haveSucceeded(), () -> reportLoss(held)));
			finish.run();
		}
	}

	private void release(HeldLocks held, boolean succeeded, Runnable afterwards) {
		Boolean outcome = this.committed;
		if (((outcome != null) ? outcome : succeeded) && this.operation.keeps()) {
			held.keepIfHeld(!succeeded);
		}
		CompletableFuture<Boolean> released = held.releaseAsync().toCompletableFuture();
		if (released.isDone()) {
			afterwards.run();
		}
		else {
			// What the caller does with the result must not run on the engine's threads.
			released.whenComplete((done, unexpected) -> execute(this.ending, afterwards, (ex) -> afterwards.run()));
		}
	}

	private void finished(HeldLocks held, @Nullable Object value, @Nullable Throwable thrown) {
		LockLostException lost = held.loss();
		if (thrown != null) {
			if (lost != null) {
				Losses.suppress(lost, cause(thrown));
			}
			fail(thrown);
		}
		else if (lost != null) {
			fail(lost);
		}
		else {
			this.result.complete(value);
		}
	}

	private void reportLoss(HeldLocks held) {
		LockLostException lost = held.loss();
		if (lost != null) {
			fail(lost);
		}
	}

	private void fail(Throwable thrown) {
		if (!this.result.completeExceptionally(thrown)) {
			AbandonedWork.failed(this.owner, thrown);
		}
	}

	private void refused(Throwable failure) {
		try {
			if (failure instanceof LockException refusal && this.operation.fallback().answers(refusal)) {
				this.tenant.requireOnCurrentThread("The fallback of " + this.operation.location(),
						Propagation.TASK_DECORATOR);
				stage(this.call.answer(this.operation.fallback(), this.call.arguments(), refusal))
					.whenComplete((value, thrown) -> Futures.complete(this.result, value, thrown));
			}
			else if (this.operation.skips(failure)) {
				this.result.complete(SkippedCalls.skip(this.operation, this.call.invocation(), failure));
			}
			else {
				throw failure;
			}
		}
		catch (Throwable ex) {
			this.startFailure = ex;
			this.result.completeExceptionally(ex);
		}
	}

	// A method that returns no future has nothing left to do.
	private static CompletionStage<?> stage(@Nullable Object returned) {
		return (returned != null) ? (CompletionStage<?>) returned : CompletableFuture.completedFuture(null);
	}

	private void execute(@Nullable CallerContext context, Runnable task, Consumer<Throwable> otherwise) {
		try {
			this.threads.execute((context != null) ? context.around(task, otherwise) : task);
		}
		catch (RejectedExecutionException ex) {
			otherwise.accept(ex);
		}
	}

	private static Throwable cause(Throwable thrown) {
		Throwable cause = thrown.getCause();
		return (thrown instanceof CompletionException && cause != null && !(cause instanceof CancellationException))
				? cause : thrown;
	}

}
