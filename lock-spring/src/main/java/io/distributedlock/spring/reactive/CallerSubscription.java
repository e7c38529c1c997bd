package io.distributedlock.spring.reactive;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

import io.distributedlock.spring.async.AbandonedWork;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.core.Disposable;
import reactor.core.publisher.Operators;
import reactor.util.context.Context;

/**
 * Stands between a caller and the work under its lock, so that a caller who loses its
 * patience ends its wait, and not the work.
 * <p>
 * A cancelled source gives no signal any more, so one cannot learn when it has stopped,
 * and many do not stop: blocking code, the future behind {@code Mono.fromFuture}. So a
 * cancellation reaches the source only when that is harmless:
 * <ul>
 * <li>While the lock is not there yet, it gives up.</li>
 * <li>A {@code Mono} is one piece of work, and runs to its end, whatever the caller does.
 * The lock is released then.</li>
 * <li>To cancel a {@code Flux} is the normal way to have had enough of it. If the source
 * has nothing under way, since it is just giving a value or was asked for none, it is
 * cancelled at once. Else it may be at work on the next value, and is cancelled when it
 * gives that one, which is discarded; or after a time, since an idle stream may have
 * none.</li>
 * <li>A coroutine says when it has ended. It is cancelled, and its end awaited.</li>
 * </ul>
 * All transitions are atomic steps of {@link #state}. Signals come one after the other, a
 * cancellation may come beside them; whoever sets {@link State#OVER} while the source is
 * subscribed cancels it.
 *
 * @param <T> what the work gives
 */
final class CallerSubscription<T> implements CoreSubscriber<T>, Subscription {

	private final CoreSubscriber<? super T> caller;

	private final ReactiveSection section;

	private final boolean single;

	private final AtomicReference<State> state = new AtomicReference<>(State.OPEN);

	// Values that the caller has asked for and not got.
	private final AtomicLong demand = new AtomicLong();

	private volatile @Nullable Subscription source;

	private volatile @Nullable Disposable limit;

	private enum State {

		/** The caller waits for the next signal. */
		OPEN,

		/** The caller is getting a value. */
		GIVING,

		/** The caller has gone; the next value ends the work. */
		LEFT,

		/** The caller has gone; the work goes on to its end. */
		LEFT_TO_ITS_END,

		/** There is nothing more to come. */
		OVER

	}

	CallerSubscription(CoreSubscriber<? super T> caller, ReactiveSection section, boolean single) {
		this.caller = caller;
		this.section = section;
		this.single = single;
	}

	@Override
	public Context currentContext() {
		return this.caller.currentContext();
	}

	@Override
	public void onSubscribe(Subscription subscription) {
		if (Operators.validate(this.source, subscription)) {
			this.source = subscription;
			this.caller.onSubscribe(this);
		}
	}

	@Override
	public void request(long count) {
		if (Operators.validate(count)) {
			this.demand.accumulateAndGet(count, Operators::addCap);
			this.section.work().threads().run(() -> source().request(count));
		}
	}

	@Override
	public void onNext(T value) {
		if (this.state.compareAndSet(State.OPEN, State.GIVING)) {
			give(value);
			this.state.compareAndSet(State.GIVING, State.OPEN);
			return;
		}
		if (this.state.get() == State.GIVING) {
			// The caller has asked for more while it got a value, and was answered there.
			give(value);
			return;
		}
		Operators.onDiscard(value, currentContext());
		if (this.state.compareAndSet(State.LEFT, State.OVER)) {
			cancelSource();
		}
	}

	private void give(T value) {
		this.demand.updateAndGet((asked) -> (asked != Long.MAX_VALUE) ? asked - 1 : asked);
		this.section.signal(() -> this.caller.onNext(value));
	}

	@Override
	public void onError(Throwable failure) {
		if (end()) {
			this.section.signal(() -> this.caller.onError(failure));
		}
		else {
			AbandonedWork.failed(this.section.owner(), failure);
		}
	}

	@Override
	public void onComplete() {
		if (end()) {
			this.section.signal(this.caller::onComplete);
		}
	}

	// Tells whether the caller is still there.
	private boolean end() {
		State before = this.state.getAndSet(State.OVER);
		stopLimit();
		return before == State.OPEN || before == State.GIVING;
	}

	@Override
	public void cancel() {
		if (this.section.giveUp()) {
			if (this.state.getAndSet(State.OVER) != State.OVER) {
				source().cancel();
			}
			return;
		}
		State before = this.state.get();
		while (before == State.OPEN || before == State.GIVING) {
			State after = afterCancellation(before);
			if (this.state.compareAndSet(before, after)) {
				leave(after);
				return;
			}
			before = this.state.get();
		}
	}

	private State afterCancellation(State before) {
		if (this.single || this.section.work().isCoroutine()) {
			return State.LEFT_TO_ITS_END;
		}
		return (before == State.GIVING || this.demand.get() == 0) ? State.OVER : State.LEFT;
	}

	private void leave(State left) {
		if (left == State.OVER) {
			source().cancel();
		}
		else if (left == State.LEFT) {
			this.limit = this.section.work().afterTtl(() -> {
				if (this.state.compareAndSet(State.LEFT, State.OVER)) {
					source().cancel();
				}
			});
			if (this.state.get() == State.OVER) {
				stopLimit();
			}
		}
		else if (this.section.work().isCoroutine()) {
			if (!this.section.work().cancelCoroutine()) {
				this.state.set(State.OVER);
				source().cancel();
			}
		}
		else if (this.demand.get() == 0) {
			// Work that begins when it is asked for its value would never end.
			this.section.work().threads().run(() -> source().request(Long.MAX_VALUE));
		}
	}

	private void cancelSource() {
		stopLimit();
		source().cancel();
	}

	private void stopLimit() {
		Disposable running = this.limit;
		if (running != null) {
			running.dispose();
		}
	}

	private Subscription source() {
		Subscription subscription = this.source;
		if (subscription == null) {
			throw new IllegalStateException("There is no subscription yet");
		}
		return subscription;
	}

}
