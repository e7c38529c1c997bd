package io.distributedlock.spring.reactive;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

import io.distributedlock.spring.held.AbandonedWork;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Signal;
import reactor.util.context.ContextView;

/**
 * The work of the {@code Mono}s that a locked method itself has returned, in one
 * subscription. What {@code OwnFutures} do for futures: advice between lock and method
 * that loses its patience, by a {@code timeout}, does not reach the work, and what it
 * tries then begins when the work before is over.
 * <p>
 * There are two exceptions, since both want to undo what was done: the lock is lost, and
 * a transaction between advice and method, which rolls back when it is cancelled. Then
 * the work is cancelled as well.
 * <p>
 * Advice may give up on another thread at any moment, also while a subscription is being
 * made. So a subscription is counted first, then listens for its cancellation, and starts
 * the work last: who ends the lock either finds it counted and waits, or has cancelled it
 * before its work could begin.
 */
final class OwnMonos {

	// By name, since it need not be there.
	private static final String TRANSACTION = "org.springframework.transaction.reactive.TransactionContext";

	private final ReactiveWork whole;

	// Completes when all work so far is over.
	private final AtomicReference<CompletableFuture<Void>> last = new AtomicReference<>(
			CompletableFuture.completedFuture(null));

	// Subscriptions whose work has neither ended nor been cancelled.
	private final AtomicInteger unfinished = new AtomicInteger();

	// Whether the last subscription was given up.
	private volatile AtomicBoolean lastLeft = new AtomicBoolean();

	// Whether work was cancelled that had begun. Its threads may go on.
	private volatile boolean cancelled;

	private volatile boolean succeeded;

	OwnMonos(ReactiveWork whole) {
		this.whole = whole;
	}

	<T> Mono<T> follow(Mono<T> own) {
		return Mono.deferContextual((context) -> begin(own, context));
	}

	private <T> Mono<T> begin(Mono<T> own, ContextView context) {
		CompletableFuture<Void> end = new CompletableFuture<>();
		CompletableFuture<Void> before = this.last.getAndSet(end);
		AtomicBoolean left = new AtomicBoolean();
		this.lastLeft = left;
		this.unfinished.incrementAndGet();
		return Mono.<Signal<T>>create((sink) -> {
			// Who is first: the work, or advice that gives up before.
			AtomicBoolean entered = new AtomicBoolean();
			CompletableFuture<Void> stop = new CompletableFuture<>();
			sink.onCancel(() -> {
				left.set(true);
				if (entered.compareAndSet(false, true)) {
					stop.complete(null);
				}
				else if (this.whole.isLost() || isInTransaction(context)) {
					this.cancelled = true;
					stop.complete(null);
				}
			});
			Mono<T> first = Mono.defer(() -> entered.compareAndSet(false, true) ? own : Mono.empty());
			Mono<T> next = before.isDone() ? first : Mono.fromFuture(before, true).then(first);
			CompletableFuture<Signal<T>> work = start(next, context);
			stop.thenRun(() -> work.cancel(true));
			// First, so that who gets the result finds the work over.
			CompletableFuture<Signal<T>> over = work.whenComplete((signal, thrown) -> {
				if (!left.get() && signal != null && !signal.isOnError()) {
					this.succeeded = true;
				}
				this.unfinished.decrementAndGet();
			});
			over.whenComplete((signal, thrown) -> {
				if (left.get() && signal != null && signal.getThrowable() != null) {
					AbandonedWork.failed(this.whole.owner(), signal.getThrowable());
				}
				before.whenComplete((none, never) -> end.complete(null));
			});
			// It is cancelled here only, when nobody waits for it.
			over.whenComplete((signal, thrown) -> sink.success(signal));
		}).dematerialize();
	}

	private static <T> CompletableFuture<Signal<T>> start(Mono<T> work, ContextView context) {
		try {
			return work.materialize().contextWrite(context).toFuture();
		}
		catch (Throwable ex) {
			// Reactor throws what it takes for fatal, such as a LinkageError, and gives
			// no signal. The lock would wait for one for ever.
			return CompletableFuture.completedFuture(Signal.error(ex));
		}
	}

	boolean haveSucceeded() {
		return this.succeeded;
	}

	/**
	 * Tells whether some work may not have ended, or the last one was given up.
	 */
	boolean areCutShort() {
		return this.unfinished.get() > 0 || this.cancelled || this.lastLeft.get();
	}

	/**
	 * Tells whether a subscription has a transaction of Spring around it.
	 */
	static boolean isInTransaction(ContextView context) {
		return context.stream()
			.anyMatch((entry) -> entry.getKey() instanceof Class<?> type && type.getName().equals(TRANSACTION));
	}

	/**
	 * Runs an action when all work is over.
	 */
	void whenOver(Runnable action) {
		CompletableFuture<Void> end = this.last.get();
		end.whenComplete((none, never) -> {
			if (this.last.get() == end) {
				action.run();
			}
			else {
				whenOver(action);
			}
		});
	}

}
