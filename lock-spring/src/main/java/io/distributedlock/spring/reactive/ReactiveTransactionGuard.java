package io.distributedlock.spring.reactive;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.Lease;
import io.distributedlock.spring.held.Confirmations;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.context.ContextView;

import org.springframework.core.Ordered;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;

/**
 * Takes part in a reactive transaction between a lock and its work. It lets none commit
 * whose lock is known to be lost (rule E15). And it tells when the transaction is over:
 * one that is given up ends later than its subscription, and the lock must stay until
 * then.
 * <p>
 * Spring does not call {@link #afterCompletion} when an {@code afterCommit} fails, or the
 * commit with a checked exception ({@code processCommit} of
 * {@code AbstractReactiveTransactionManager}). But it drops the synchronizations in every
 * case, so that is an end as well. So is a suspension that outlasts the work, which has
 * then given up an inner transaction: Spring may never resume the outer one.
 */
final class ReactiveTransactionGuard implements TransactionSynchronization, Ordered {

	// How often who waits for the end looks for one without a callback.
	private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

	private final ReactiveWork work;

	private final TransactionContext transaction;

	private final CompletableFuture<Void> end = new CompletableFuture<>();

	// The synchronizations of which this is one. A resumed transaction has new ones.
	private volatile @Nullable Set<TransactionSynchronization> registered;

	private volatile boolean committing;

	private ReactiveTransactionGuard(ReactiveWork work, TransactionContext transaction) {
		this.work = work;
		this.transaction = transaction;
		this.registered = transaction.getSynchronizations();
	}

	/**
	 * Returns the name of the transaction in a context, which is that of the method that
	 * has begun it, or empty; null if none is running that could be joined.
	 */
	static @Nullable String nameOfTransaction(ContextView context) {
		TransactionContext transaction = context.get(TransactionContext.class);
		return (transaction.getSynchronizations() != null)
				? Objects.requireNonNullElse(transaction.getCurrentTransactionName(), "") : null;
	}

	/**
	 * Returns whether a context has a read-write transaction that is not suspended.
	 */
	static boolean writes(ContextView context) {
		TransactionContext transaction = context.get(TransactionContext.class);
		return transaction.isActualTransactionActive() && !transaction.isCurrentTransactionReadOnly();
	}

	/**
	 * Joins the running transaction of a context.
	 */
	static ReactiveTransactionGuard join(ReactiveWork work, ContextView context) {
		TransactionContext transaction = context.get(TransactionContext.class);
		ReactiveTransactionGuard guard = new ReactiveTransactionGuard(work, transaction);
		new TransactionSynchronizationManager(transaction).registerSynchronization(guard);
		return guard;
	}

	/**
	 * Tells whether the transaction is over, once the work has ended or was cancelled.
	 */
	boolean isOver() {
		Set<TransactionSynchronization> own = this.registered;
		return this.end.isDone() || own == null || own != this.transaction.getSynchronizations();
	}

	boolean mayHaveCommitted() {
		return this.committing;
	}

	void whenOver(Runnable action) {
		Disposable polling = Flux.interval(POLL_INTERVAL)
			.filter((tick) -> isOver())
			.subscribe((tick) -> this.end.complete(null));
		this.end.thenRun(() -> {
			polling.dispose();
			action.run();
		});
	}

	// After all others, which may take long.
	@Override
	public int getOrder() {
		return LOWEST_PRECEDENCE;
	}

	@Override
	public Mono<Void> resume() {
		return Mono.fromRunnable(() -> this.registered = this.transaction.getSynchronizations());
	}

	@Override
	public Mono<Void> beforeCommit(boolean readOnly) {
		return readOnly ? Mono.empty() : Mono.defer(() -> {
			Confirmations.requirePeriods(this.work.leases());
			return confirmAndCheck(List.of(this.work), 0);
		});
	}

	private Mono<Void> confirmAndCheck(List<ReactiveWork> works, int round) {
		List<Lease> leases = works.stream().flatMap((each) -> each.leases().stream()).toList();
		CompletableFuture<?> pending = Confirmations.request(leases, round);
		if (pending == null) {
			works.forEach(ReactiveWork::requireHeld);
			Confirmations.beginCommit(leases);
			this.committing = true;
			return Mono.empty();
		}
		// The checks of other guards are outdated after a wait. The commit must not run
		// on a thread of the store.
		return Mono.fromFuture(pending)
			.publishOn(Schedulers.parallel())
			.then(Mono.defer(() -> confirmAndCheck(worksOfTransaction(), round + 1)));
	}

	private List<ReactiveWork> worksOfTransaction() {
		return Objects.requireNonNull(this.registered)
			.stream()
			.filter(ReactiveTransactionGuard.class::isInstance)
			.map((guard) -> ((ReactiveTransactionGuard) guard).work)
			.toList();
	}

	@Override
	public Mono<Void> afterCompletion(int status) {
		return Mono.fromRunnable(() -> {
			if (status == STATUS_ROLLED_BACK) {
				this.committing = false;
			}
			this.end.complete(null);
		});
	}

}
