package io.distributedlock.spring.reactive;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

import io.distributedlock.LockContext;
import io.distributedlock.LockLostException;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.hook.CancellableMinHold;
import io.distributedlock.hook.Internals;
import io.distributedlock.spring.async.Acquisition;
import io.distributedlock.spring.async.CallerScope;
import io.distributedlock.spring.held.HeldLocks;
import io.distributedlock.spring.held.Losses;
import io.distributedlock.spring.transaction.TransactionRule;
import io.distributedlock.spring.transaction.TransactionRule.ReactiveCall;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.CorePublisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Operators;
import reactor.core.scheduler.Schedulers;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * The lock, or the several that count as one, of one subscription.
 * <p>
 * Acquisition begins when this object is made. From then on it is ended exactly once, by
 * {@link #completed}, {@link #failed} or {@link #cancelled}, whatever the acquisition has
 * come to. That no lease is left over rests on {@link Acquisition#end}, which has two
 * outcomes only: the engine gives up, or the leases are there to be released here.
 * Whether they have reached a subscriber as a signal does not matter.
 * <p>
 * Signals that follow from the engine go on with a thread of
 * {@link Schedulers#parallel()}, so that no operator runs on the engine's own few
 * threads.
 */
public final class ReactiveSection {

	/** Under this key a Reactor context has the owner of what runs in it. */
	static final Object OWNER = LockOwner.class;

	/** For locks that are given back after normal completion as well. */
	static final BiConsumer<HeldLocks, Boolean> KEEPS_NOTHING = (held, failed) -> {
	};

	/**
	 * The owner of the locks, and from the moment the work begins the owner of its body.
	 */
	private volatile LockOwner owner;

	private final CallerScope caller;

	private final BiConsumer<HeldLocks, Boolean> keep;

	private final Acquisition acquiring;

	private final ReactiveWork work;

	private final AtomicReference<Entrance> entrance = new AtomicReference<>(Entrance.OPEN);

	private volatile boolean ended;

	private volatile @Nullable Consumer<Throwable> failureListener;

	// Set when the work has ended normally.
	private volatile @Nullable LockLostException loss;

	private ReactiveSection(LockOwner owner, ContextView context, BiConsumer<HeldLocks, Boolean> keep,
			Acquisition acquiring) {
		this.owner = owner;
		this.caller = context.hasKey(OWNER) ? CallerScope.NONE : CallerScope.capture();
		this.work = new ReactiveWork(owner, context);
		this.keep = keep;
		this.acquiring = acquiring;
	}

	/**
	 * Begins to acquire a lock.
	 * @param request what to lock
	 * @param keep keeps the key taken, if that is wanted, after normal completion
	 * @param context the context of the subscription, for its owner
	 * @param description how an owner is called that has to be made
	 */
	public static ReactiveSection begin(LockTemplate locks, LockRequest request, BiConsumer<HeldLocks, Boolean> keep,
			ContextView context, String description) {
		LockOwner owner = owner(request, context, description);
		return new ReactiveSection(owner, context, keep, Acquisition.one(locks, request, owner));
	}

	/**
	 * Begins to acquire several locks, all or none, like {@link #begin}.
	 * @param requests what to lock, at least one; the owner is that of the first one
	 */
	public static ReactiveSection beginAll(LockTemplate locks, List<LockRequest> requests,
			BiConsumer<HeldLocks, Boolean> keep, ContextView context, String description) {
		LockOwner owner = owner(requests.get(0), context, description);
		return new ReactiveSection(owner, context, keep, Acquisition.all(locks, requests, owner));
	}

	/**
	 * Applies the transaction rule to a subscription inside a reactive transaction,
	 * unless an enclosing call holds the locks.
	 */
	public static void checkTransaction(TransactionRule rule, ReactiveCall call, ContextView context) {
		if (OwnTransactions.nameOfTransaction(context) == null) {
			return;
		}
		LockOwner enclosing = context.getOrDefault(OWNER, null);
		if (enclosing == null || !call.requests()
			.stream()
			.allMatch((request) -> !enclosing.leases(request.key()).isEmpty()
					|| !enclosing.enclosingLeases(request.key()).isEmpty())) {
			rule.checkReactive(call, ReactiveTransactionGuard.writes(context));
		}
	}

	private static LockOwner owner(LockRequest request, ContextView context, String description) {
		if (request.owner() != null) {
			return request.owner();
		}
		// The thread may have acquired further locks for the call that the context names.
		LockContext.Scope scope = Internals.ACCESS.resume(context.getOrDefault(OWNER, LockContext.owner()));
		try {
			return Internals.ACCESS.forCall(LockContext.owner(), description);
		}
		finally {
			scope.close();
		}
	}

	/**
	 * Runs work that gives at most one value, once per subscription.
	 * @param begin begins the section
	 * @param work what to run when the lock is there
	 * @param refused what to run when it is not
	 */
	public static <T> Mono<T> one(Supplier<ReactiveSection> begin,
			BiFunction<ReactiveSection, HeldLocks, Publisher<T>> work, Function<Throwable, Publisher<T>> refused) {
		return Mono.defer(() -> {
			ReactiveSection section = begin.get();
			Mono<Mono<T>> next = section.held()
				.map((held) -> Mono.fromDirect(section.entering(held,
						Mono.defer(() -> Mono.fromDirect(work.apply(section, held)))
							.takeUntilOther(lossOf(held))
							.contextWrite(section::within))));
			Mono<T> whole = next.onErrorResume((ex) -> Mono.just(Mono.fromDirect(refused.apply(ex))))
				.flatMap(Function.identity());
			Mono<T> locked = Mono
				.usingWhen(Mono.just(section), (same) -> whole, ReactiveSection::completed, ReactiveSection::failed,
						ReactiveSection::cancelled)
				.onErrorMap(section::isWrapped, (wrapped) -> section.loss);
			return Mono.fromDirect(section.forCaller(locked, true));
		});
	}

	/**
	 * Runs work that gives any number of values, like {@link #one}.
	 */
	public static <T> Flux<T> many(Supplier<ReactiveSection> begin,
			BiFunction<ReactiveSection, HeldLocks, Publisher<T>> work, Function<Throwable, Publisher<T>> refused) {
		return Flux.defer(() -> {
			ReactiveSection section = begin.get();
			Mono<Flux<T>> next = section.held()
				.map((held) -> Flux.from(section.entering(held,
						Flux.defer(() -> work.apply(section, held))
							.takeUntilOther(lossOf(held))
							.contextWrite(section::within))));
			Flux<T> whole = next.onErrorResume((ex) -> Mono.just(Flux.from(refused.apply(ex))))
				.flatMapMany(Function.identity());
			Flux<T> locked = Flux
				.usingWhen(Mono.just(section), (same) -> whole, ReactiveSection::completed, ReactiveSection::failed,
						ReactiveSection::cancelled)
				.onErrorMap(section::isWrapped, (wrapped) -> section.loss);
			return Flux.from(section.forCaller(locked, false));
		});
	}

	private <T> Publisher<T> forCaller(CorePublisher<T> locked, boolean single) {
		return (subscriber) -> locked
			.subscribe(new CallerSubscription<>(Operators.toCoreSubscriber(subscriber), this, single));
	}

	/**
	 * Lets work begin, unless its caller has given up before.
	 */
	private <T> Publisher<T> entering(HeldLocks held, Publisher<T> publisher) {
		return (subscriber) -> {
			this.owner = Internals.ACCESS.forBody(this.owner);
			this.work.isUnder(held);
			if (this.entrance.compareAndSet(Entrance.OPEN, Entrance.PASSED)) {
				this.work.threads().run(() -> publisher.subscribe(subscriber));
			}
			else {
				Operators.complete(subscriber);
			}
		};
	}

	/**
	 * Keeps work from beginning.
	 * @return false if it has begun
	 */
	boolean giveUp() {
		return this.entrance.compareAndSet(Entrance.OPEN, Entrance.CLOSED) || this.entrance.get() == Entrance.CLOSED;
	}

	// What is reported at the end of the work arrives wrapped.
	private boolean isWrapped(Throwable failure) {
		return this.loss != null && failure.getCause() == this.loss;
	}

	void onFailure(Consumer<Throwable> listener) {
		this.failureListener = listener;
	}

	LockOwner owner() {
		return this.owner;
	}

	/**
	 * Delivers a signal to the subscriber.
	 */
	void signal(Runnable signal) {
		this.work.threads().signal(() -> this.caller.run(signal));
	}

	ReactiveWork work() {
		return this.work;
	}

	/**
	 * Makes the work, for the owner of its locks, and watches it.
	 * @param <T> what the work gives
	 * @param making makes it
	 * @return the work
	 */
	public <T> Publisher<T> bound(Supplier<? extends Publisher<T>> making) {
		LockContext.Scope scope = LockContext.bind(this.owner);
		try {
			return this.work.watched(making.get());
		}
		finally {
			scope.close();
		}
	}

	private Context within(Context context) {
		return context.put(OWNER, this.owner);
	}

	/**
	 * Gives the locks to somebody who releases them. Cancelling gives up until they have
	 * been delivered; the sink decides which of the two was first.
	 */
	public Mono<HeldLocks> heldForGood() {
		return Mono.create((sink) -> {
			sink.onCancel(() -> {
				HeldLocks held = end();
				if (held != null) {
					held.releaseAsync();
				}
			});
			held().subscribe(sink::success, sink::error);
		});
	}

	private Mono<HeldLocks> held() {
		return Mono.create((sink) -> this.acquiring.whenComplete((held, thrown) -> {
			if (!this.ended) {
				Schedulers.parallel().schedule(() -> {
					if (held != null) {
						sink.success(held);
					}
					else if (thrown != null && !this.ended) {
						sink.error(thrown);
					}
				});
			}
		}));
	}

	/**
	 * Completes when a lease is lost. The work is then cancelled and counts as ended, and
	 * its end finds the loss; an error would end the subscription but not the work.
	 */
	private static Mono<Void> lossOf(HeldLocks held) {
		return Mono.create((sink) -> held.onLost((loss) -> Schedulers.parallel().schedule(sink::success)));
	}

	/**
	 * Releases the lock after work that ended normally.
	 * @return empty, or a {@link LockLostException}
	 */
	private Mono<Void> completed() {
		return ended(this.keep, false).flatMap((lost) -> {
			this.loss = lost;
			return Mono.error(lost);
		});
	}

	/**
	 * Releases the lock after work that failed, and adds to its failure that the lock was
	 * lost.
	 */
	private Mono<Void> failed(Throwable failure) {
		Consumer<Throwable> listener = this.failureListener;
		if (listener != null) {
			listener.accept(failure);
		}
		return ended(this.work.hasCommitted() ? this.keep : KEEPS_NOTHING, true)
			.doOnNext((loss) -> Losses.suppress(loss, failure))
			.then();
	}

	/**
	 * Gives up, or releases the lock when the work is over.
	 */
	private Mono<Void> cancelled() {
		return Mono.fromRunnable(() -> {
			HeldLocks held = end();
			if (held != null) {
				this.work.close();
				releaseWhenStopped(held);
			}
		});
	}

	/** A commit that has begun can succeed after the work was cancelled. */
	private void releaseWhenStopped(HeldLocks held) {
		this.work.whenStopped(() -> {
			if (this.work.hasCommitted()) {
				this.keep.accept(held, false);
			}
			held.releaseAsync();
		});
	}

	// Null if the lock was not had. The acquisition is over in every case.
	private @Nullable HeldLocks end() {
		this.ended = true;
		HeldLocks held = this.acquiring.end();
		if (held != null && giveUp()) {
			held.leases().forEach(CancellableMinHold::cancel);
		}
		return held;
	}

	private Mono<LockLostException> ended(BiConsumer<HeldLocks, Boolean> before, boolean failed) {
		return Mono.defer(() -> {
			HeldLocks held = end();
			if (held == null) {
				return Mono.empty();
			}
			this.work.close();
			if (this.work.isCutShort()) {
				if (this.work.hasSucceeded()) {
					before.accept(held, failed);
				}
				releaseWhenStopped(held);
				return Mono.justOrEmpty(held.loss());
			}
			before.accept(held, failed);
			CompletableFuture<Boolean> released = held.releaseAsync().toCompletableFuture();
			Mono<LockLostException> loss = Mono.fromSupplier(held::loss);
			// Cancelling the future would keep the lease from being told that it is over.
			return (released.isDone() && !wouldResumeOutsideCallerScope()) ? loss
					: Mono.fromFuture(released, true).publishOn(Schedulers.parallel()).then(loss);
		});
	}

	/**
	 * Spring runs a suspend function in an unconfined coroutine. While that coroutine is
	 * on the stack, Kotlin postpones the resumption of an unconfined caller, which would
	 * then continue after its scope was closed. The result must come from another thread.
	 */
	private boolean wouldResumeOutsideCallerScope() {
		return this.caller != CallerScope.NONE && this.work.isCoroutine();
	}

	private enum Entrance {

		/** The work may begin. */
		OPEN,

		/** The work has begun. */
		PASSED,

		/** The caller has given up before. */
		CLOSED

	}

}
