package io.distributedlock.spring.reactive;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

import io.distributedlock.Lease;
import io.distributedlock.LockLostException;
import io.distributedlock.LockOwner;
import io.distributedlock.spring.held.HeldLocks;
import io.distributedlock.spring.method.LockedCall;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.context.ContextView;

/**
 * The work of one subscription, as far as its lock has to know it: whether it was
 * cancelled, and when it has stopped after that, which no signal tells.
 */
final class ReactiveWork {

	private final LockOwner owner;

	private final SourceThreads threads = new SourceThreads();

	private final OwnMonos monos = new OwnMonos(this);

	private final OwnTransactions transactions;

	private volatile @Nullable HeldLocks held;

	private volatile @Nullable Coroutine coroutine;

	// Calls of the method that have not returned.
	private final AtomicInteger calls = new AtomicInteger();

	private volatile boolean closed;

	// Whether a Flux or a coroutine was cancelled before its end.
	private volatile boolean cutShort;

	// Whether a Flux or a coroutine has come to its normal end.
	private volatile boolean completed;

	/**
	 * Makes the work of a subscription that has not begun.
	 * @param context the context of the subscription
	 */
	ReactiveWork(LockOwner owner, ContextView context) {
		this.owner = owner;
		this.transactions = new OwnTransactions(this, context);
	}

	LockOwner owner() {
		return this.owner;
	}

	SourceThreads threads() {
		return this.threads;
	}

	/**
	 * Says which locks it has. It begins now.
	 */
	void isUnder(HeldLocks locks) {
		ScheduleHook.install();
		this.held = locks;
	}

	/**
	 * Says that it is a coroutine.
	 */
	void runs(Coroutine work) {
		this.coroutine = work;
	}

	boolean isCoroutine() {
		return this.coroutine != null;
	}

	/**
	 * Asks the coroutine to end, which it then tells like any other end.
	 * @return false if it has not begun
	 */
	boolean cancelCoroutine() {
		Coroutine work = this.coroutine;
		return work != null && work.cancel();
	}

	/**
	 * Calls the method, whose body is work as well: advice may have begun to count its
	 * time before.
	 */
	@Nullable Object call(LockedCall.Body method) throws Throwable {
		this.calls.incrementAndGet();
		try {
			// Counted before, so that who closes either finds this call or refuses it.
			return this.threads.call(() -> {
				if (this.closed) {
					throw tooLate();
				}
				return method.call();
			});
		}
		finally {
			this.calls.decrementAndGet();
		}
	}

	private IllegalStateException tooLate() {
		return new IllegalStateException("The locked method of " + this.owner
				+ " was not run, because advice inside the lock invoked it after the call"
				+ " had ended and the lock had been released. If the call timed out, no action"
				+ " is needed. Otherwise, use @Order to place that advice outside the lock.");
	}

	/**
	 * Watches what the method itself has returned.
	 */
	<T> Publisher<T> watched(Publisher<T> own) {
		AtomicBoolean over = new AtomicBoolean();
		Runnable end = () -> over.set(true);
		Runnable cancelled = () -> this.cutShort |= !over.get();
		if (own instanceof Mono<T> mono) {
			Mono<T> admitted = Mono.deferContextual((context) -> {
				admit(context);
				return mono;
			});
			return isCoroutine()
					? admitted.doOnSuccess((value) -> this.completed = true).doOnTerminate(end).doOnCancel(cancelled)
					: this.monos.follow(admitted);
		}
		// Something comes first in any case, so that a cancellation is heard also while
		// the source is being subscribed to. Not by thenMany, which may lose a request or
		// a cancellation that comes while it changes to the source.
		return admission().thenReturn(true)
			.flatMapMany((ready) -> Flux.from(own).hide())
			.doOnComplete(() -> this.completed = true)
			.doOnTerminate(end)
			.doOnCancel(cancelled);
	}

	/**
	 * Returns what must be subscribed to before the method's result, in its context.
	 */
	Mono<Void> admission() {
		return Mono.deferContextual((context) -> {
			admit(context);
			return Mono.empty();
		});
	}

	private void admit(ContextView context) {
		// A cache may have kept the result, and subscribe to it under a later lock.
		if (this.closed && !context.hasKey(ReactiveSection.OWNER)) {
			throw tooLate();
		}
		this.transactions.join(context);
	}

	/**
	 * Says that the call is over: from now on the method is not started any more.
	 */
	void close() {
		this.closed = true;
	}

	/**
	 * Tells whether work of the method has succeeded before it was given up.
	 */
	boolean hasSucceeded() {
		return this.completed || this.monos.haveSucceeded();
	}

	/**
	 * Tells whether the method, what it has returned, or its transaction was given up
	 * before its end, by advice behind the lock or since the lock was lost. Then it may
	 * be at work still.
	 */
	boolean isCutShort() {
		return this.calls.get() > 0 || this.cutShort || this.monos.areCutShort() || !this.transactions.areOver();
	}

	boolean hasCommitted() {
		return this.transactions.hasCommitted();
	}

	boolean isLost() {
		HeldLocks locks = this.held;
		return locks != null && locks.loss() != null;
	}

	/**
	 * Does nothing unless a lock was lost.
	 * @throws LockLostException the loss
	 */
	void requireHeld() {
		HeldLocks locks = this.held;
		LockLostException loss = (locks != null) ? locks.loss() : null;
		if (loss != null) {
			throw loss;
		}
	}

	List<Lease> leases() {
		HeldLocks locks = this.held;
		return (locks != null) ? locks.leases() : List.of();
	}

	/**
	 * Runs an action after the time for which the locks are held already.
	 */
	Disposable afterTtl(Runnable action) {
		HeldLocks locks = this.held;
		long remaining = (locks != null)
				? locks.leases().stream().mapToLong((lease) -> lease.remaining().toMillis()).max().orElse(0) : 0;
		return Schedulers.parallel().schedule(action, remaining, TimeUnit.MILLISECONDS);
	}

	/**
	 * Runs an action when it has stopped after a cancellation, as far as that is known:
	 * its transaction is over, no thread is at work for it, its coroutine has ended.
	 */
	void whenStopped(Runnable action) {
		Coroutine work = this.coroutine;
		Runnable left = (work != null) ? () -> work.whenEnded(action) : action;
		this.monos.whenOver(() -> this.transactions.whenOver(() -> this.threads.whenLeft(left)));
	}

	/**
	 * Work that can be asked to end, and tells when it has.
	 */
	interface Coroutine {

		/**
		 * Asks it to end.
		 * @return false if it has not begun
		 */
		boolean cancel();

		/**
		 * Runs an action when it has ended, or at once if it never began.
		 */
		void whenEnded(Runnable action);

	}

}
