package io.distributedlock.spring.reactive;

import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.spring.async.AbandonedWork;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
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
 * made. So an attempt is known first, then listens for its cancellation, and starts the
 * work last: who ends the lock either finds it and waits, or has cancelled it before its
 * work could begin. Attempts run one after the other, so when the last one has come to
 * its own end, all have. Every change of a state is a {@link #move}; no code of others
 * runs under the monitor.
 */
final class OwnMonos {

	private final ReactiveWork whole;

	// The states that any attempt has moved to.
	private final Set<State> reached = EnumSet.noneOf(State.class);

	private @Nullable Attempt<?> last;

	OwnMonos(ReactiveWork whole) {
		this.whole = whole;
	}

	<T> Mono<T> follow(Mono<T> own) {
		return Mono.deferContextual((context) -> {
			Attempt<T> attempt = new Attempt<>(own, context);
			CompletableFuture<Void> before = append(attempt);
			return Mono.<Signal<T>>create((sink) -> {
				sink.onCancel(attempt::giveUp);
				before.thenRun(() -> attempt.run(sink));
			}).<T>dematerialize();
		});
	}

	// Returns the end of the attempts before it.
	private synchronized CompletableFuture<Void> append(Attempt<?> attempt) {
		Attempt<?> before = this.last;
		this.last = attempt;
		return (before != null) ? before.end : CompletableFuture.completedFuture(null);
	}

	private synchronized boolean move(Attempt<?> attempt, State from, State to) {
		if (attempt.state != from) {
			return false;
		}
		attempt.state = to;
		this.reached.add(to);
		return true;
	}

	synchronized boolean haveSucceeded() {
		return this.reached.contains(State.SUCCEEDED);
	}

	/**
	 * Tells whether some work may not have ended, or the last one was given up.
	 */
	synchronized boolean areCutShort() {
		Attempt<?> attempt = this.last;
		return this.reached.contains(State.CANCELLED)
				|| (attempt != null && attempt.state != State.SUCCEEDED && attempt.state != State.FAILED);
	}

	/**
	 * Runs an action when all work is over.
	 */
	void whenOver(Runnable action) {
		Attempt<?> attempt = last();
		if (attempt == null) {
			action.run();
			return;
		}
		attempt.end.thenRun(() -> {
			if (last() == attempt) {
				action.run();
			}
			else {
				whenOver(action);
			}
		});
	}

	private synchronized @Nullable Attempt<?> last() {
		return this.last;
	}

	/**
	 * Of one attempt. All but the first two are final.
	 */
	private enum State {

		/** It waits for the attempts before it. */
		WAITING,

		/** Its work has begun, and advice waits for it. */
		RUNNING,

		/** It was given up while it waited; its work never begins. */
		SKIPPED,

		/** It was given up while it ran; its work goes on to its end. */
		ABANDONED,

		/** Its work was cancelled. The threads of that may go on. */
		CANCELLED,

		/** Its work has ended normally while advice waited. */
		SUCCEEDED,

		/** Its work has failed while advice waited. */
		FAILED

	}

	/**
	 * One subscription of advice to a {@code Mono} of the method. It is there before the
	 * work is subscribed to, so a cancellation also reaches work that blocks in that.
	 */
	private final class Attempt<T> extends BaseSubscriber<Signal<T>> {

		private final Mono<T> work;

		private final ContextView context;

		private final CompletableFuture<Signal<T>> result = new CompletableFuture<>();

		// Completes when this attempt and all before it are over.
		private final CompletableFuture<Void> end = new CompletableFuture<>();

		private State state = State.WAITING;

		Attempt(Mono<T> work, ContextView context) {
			this.work = work;
			this.context = context;
		}

		void run(MonoSink<Signal<T>> advice) {
			if (!move(this, State.WAITING, State.RUNNING)) {
				this.end.complete(null);
				return;
			}
			try {
				this.work.materialize().contextWrite(this.context).subscribe(this);
			}
			catch (Throwable ex) {
				// Reactor throws what it takes for fatal, such as a LinkageError, and
				// gives no signal. The lock would wait for one for ever.
				this.result.complete(Signal.error(ex));
			}
			// Only now: work that blocks in its subscription is not over before that.
			this.result.thenAccept((signal) -> finish(signal, advice));
		}

		@Override
		protected void hookOnNext(Signal<T> signal) {
			this.result.complete(signal);
		}

		@Override
		protected void hookOnError(Throwable failure) {
			this.result.complete(Signal.error(failure));
		}

		private void finish(Signal<T> signal, MonoSink<Signal<T>> advice) {
			Throwable failure = signal.getThrowable();
			// First, so that who gets the result finds the work over.
			boolean awaited = move(this, State.RUNNING, (failure != null) ? State.FAILED : State.SUCCEEDED);
			if (!awaited && failure != null) {
				AbandonedWork.failed(OwnMonos.this.whole.owner(), failure);
			}
			// Before the result as well: a retry then finds nothing to wait for.
			this.end.complete(null);
			if (awaited) {
				advice.success(signal);
			}
		}

		void giveUp() {
			if (move(this, State.WAITING, State.SKIPPED)) {
				return;
			}
			boolean undoes = OwnMonos.this.whole.isLost() || OwnTransactions.isInTransaction(this.context);
			if (move(this, State.RUNNING, undoes ? State.CANCELLED : State.ABANDONED) && undoes) {
				cancel();
				this.result.complete(Signal.complete());
			}
		}

	}

}
