package io.distributedlock.spring;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;

import io.distributedlock.LockNotAcquiredException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.reactivestreams.Publisher;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.DefaultTransactionDefinition;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A time limit between the lock and a reactive transaction: the lock stays until every
 * transaction is over, and work that is being undone takes no further step.
 */
class ImpatientAdviceAroundTransactionTests extends LockedProxies {

	private static final Duration SOON = Duration.ofSeconds(10);

	private final CompletableFuture<String> patience = new CompletableFuture<>();

	private final SlowTransactions transactions = new SlowTransactions();

	private final Shop target = new Shop();

	@AfterEach
	void endWork() {
		this.target.firstStep.complete("read");
		this.transactions.firstEnd.complete(null);
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void theLockStaysUntilACommitThatAdviceHasGivenUpIsOver(boolean single) {
		Shop shop = shopWith(this::timeLimit);
		CompletableFuture<?> result = (single ? shop.buy() : shop.buyMany().collectList()).toFuture();
		eventually().until(() -> this.transactions.ending.contains("commit"));
		this.patience.complete("over");
		assertThat(result).failsWithin(SOON).withThrowableThat().withCauseInstanceOf(TimeoutException.class);
		staysHeld();
		this.transactions.firstEnd.complete(null);
		eventually().until(() -> held() == 0);
	}

	@Test
	void theLockStaysUntilTheTransactionOfAnEarlierTryIsOver() {
		Shop shop = shopWith((transaction) -> transaction.timeout(patience(), (value) -> patience(), transaction));
		CompletableFuture<String> result = shop.hangAtFirst().toFuture();
		eventually().until(() -> this.target.steps.get() == 1);
		this.patience.complete("over");
		assertThat(result).succeedsWithin(SOON).isEqualTo("sold");
		assertThat(this.transactions.ending).containsExactly("rollback", "commit");
		staysHeld();
		this.transactions.firstEnd.complete(null);
		eventually().until(() -> held() == 0);
	}

	@Test
	void workThatBlocksWhileItIsStartedTakesNoFurtherStepWhenItsTransactionRollsBack() {
		this.transactions.firstEnd.complete(null);
		CompletableFuture<String> result = shopWith(this::timeLimit).twoSteps().toFuture();
		eventually().until(() -> this.target.steps.get() == 1);
		this.patience.complete("over");
		assertThat(result).failsWithin(SOON).withThrowableThat().withCauseInstanceOf(TimeoutException.class);
		assertThat(this.transactions.ending).containsExactly("rollback");
		assertThat(this.target.cancelled).as("cancellation of the work").isDone();
		staysHeld();
		this.target.firstStep.complete("read");
		eventually().until(() -> held() == 0);
		assertThat(this.target.steps).hasValue(1);
	}

	@Test
	void theLockStaysForItsOwnTransactionWithinOneOfTheCaller() {
		Shop shop = shopWith(this::timeLimit);
		CompletableFuture<Throwable> failure = new CompletableFuture<>();
		Mono<String> goingOn = shop.buy().doOnError(failure::complete).onErrorResume((late) -> Mono.never());
		Disposable caller = readOnlyCaller().transactional(goingOn).subscribe();
		eventually().until(() -> this.transactions.ending.contains("commit"));
		this.patience.complete("over");
		assertThat(failure).succeedsWithin(SOON).isInstanceOf(TimeoutException.class);
		staysHeld();
		this.transactions.firstEnd.complete(null);
		eventually().until(() -> held() == 0);
		caller.dispose();
	}

	@Test
	void theLockDoesNotWaitForTheTransactionOfTheCaller() {
		CompletableFuture<String> result = readOnlyCaller().transactional(proxy(this.target).buy()).toFuture();
		eventually().until(() -> this.transactions.ending.contains("commit"));
		assertThat(held()).isZero();
		this.transactions.firstEnd.complete(null);
		assertThat(result).succeedsWithin(SOON).isEqualTo("sold");
	}

	@Test
	void theLockStaysForATransactionThatWasSuspendedMeanwhile() {
		Shop shop = shopWith(this::timeLimit);
		DefaultTransactionDefinition none = new DefaultTransactionDefinition(
				TransactionDefinition.PROPAGATION_NOT_SUPPORTED);
		Mono<String> apart = TransactionalOperator.create(this.transactions, none).transactional(Mono.just("sold"));
		CompletableFuture<String> result = shop.run(apart.single()).toFuture();
		eventually().until(() -> this.transactions.ending.contains("commit"));
		this.patience.complete("over");
		assertThat(result).failsWithin(SOON).withThrowableThat().withCauseInstanceOf(TimeoutException.class);
		staysHeld();
	}

	@Test
	void theKeyOfAFluxIsKeptWhenAdviceAnswersDuringItsCommit() {
		Shop shop = shopWith(
				(transaction) -> transaction.timeout(patience(), (value) -> patience(), Flux.just("pending")));
		CompletableFuture<String> result = shop.buyOnce().last().toFuture();
		eventually().until(() -> this.transactions.ending.contains("commit"));
		this.patience.complete("over");
		assertThat(result).succeedsWithin(SOON).isEqualTo("pending");
		this.transactions.firstEnd.complete(null);
		eventually().until(() -> held() == 0);
		assertThat(this.target.steps).hasValue(1);
		assertThat(proxy(this.target).buyOnce().last().toFuture()).failsWithin(SOON)
			.withThrowableThat()
			.withCauseInstanceOf(LockNotAcquiredException.class);
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void theLockEndsWithACommitThatFailsWithoutACallback(boolean givenUp) {
		CompletableFuture<String> result = shopWith(this::timeLimit).buy().toFuture();
		eventually().until(() -> this.transactions.ending.contains("commit"));
		if (givenUp) {
			this.patience.complete("over");
			staysHeld();
		}
		this.transactions.firstEnd.completeExceptionally(new IOException("The database is gone"));
		assertThat(result).failsWithin(SOON).withThrowableThat().isInstanceOf(ExecutionException.class);
		eventually().until(() -> held() == 0);
	}

	@Test
	void theLockEndsWithTheCallWhenACallbackAfterTheCommitFails() {
		this.transactions.firstEnd.complete(null);
		Mono<String> work = TransactionSynchronizationManager.forCurrentTransaction()
			.doOnNext((transaction) -> transaction.registerSynchronization(new TransactionSynchronization() {

				@Override
				public Mono<Void> afterCommit() {
					return Mono.error(new IllegalStateException("The broker is gone"));
				}

			}))
			.thenReturn("sold");
		assertThat(shopWith(UnaryOperator.identity()).run(work).toFuture()).failsWithin(SOON)
			.withThrowableThat()
			.isInstanceOf(ExecutionException.class);
		assertThat(held()).isZero();
	}

	@Test
	void theLockEndsWithWorkThatHasGivenUpATransactionWithinItsOwn() {
		CompletableFuture<Void> begun = new CompletableFuture<>();
		Mono<String> audit = Mono.<String>never().doOnRequest((any) -> begun.complete(null));
		Mono<String> inner = operator("audit").transactional(audit).timeout(patience());
		CompletableFuture<String> result = shopWith(UnaryOperator.identity()).run(inner).toFuture();
		assertThat(begun).succeedsWithin(SOON);
		// The inner rollback hangs, so the outer transaction ends while it is suspended.
		this.patience.complete("over");
		assertThat(result).failsWithin(SOON).withThrowableThat().isInstanceOf(ExecutionException.class);
		eventually().until(() -> held() == 0);
	}

	// Longer than it takes to notice the end of a transaction that has no callback.
	private void staysHeld() {
		eventually().during(Duration.ofMillis(250)).until(() -> held() == 1);
	}

	private TransactionalOperator operator(String name) {
		DefaultTransactionDefinition own = new DefaultTransactionDefinition(
				TransactionDefinition.PROPAGATION_REQUIRES_NEW);
		own.setName(name);
		return TransactionalOperator.create(this.transactions, own);
	}

	// A lock inside a read-write transaction of the caller is rejected.
	private TransactionalOperator readOnlyCaller() {
		DefaultTransactionDefinition caller = new DefaultTransactionDefinition();
		caller.setName("caller");
		caller.setReadOnly(true);
		return TransactionalOperator.create(this.transactions, caller);
	}

	private Flux<Object> timeLimit(Flux<Object> transaction) {
		return transaction.timeout(patience(), (value) -> patience());
	}

	private Mono<String> patience() {
		return Mono.fromFuture(this.patience, true);
	}

	private Shop shopWith(UnaryOperator<Flux<Object>> limit) {
		TransactionalOperator operator = operator("shop");
		return exposedProxy(this.target, (call) -> {
			Flux<Object> limited = limit
				.apply(operator.transactional(Flux.<Object>from((Publisher<?>) call.proceed())));
			return (call.getMethod().getReturnType() == Mono.class) ? limited.singleOrEmpty() : limited;
		});
	}

	static class Shop {

		private final AtomicInteger steps = new AtomicInteger();

		private final CompletableFuture<String> firstStep = new CompletableFuture<>();

		private final CompletableFuture<Void> cancelled = new CompletableFuture<>();

		@DistributedLock(name = "stock")
		public Mono<String> buy() {
			return Mono.just("sold");
		}

		@DistributedLock(name = "stock")
		public Flux<String> buyMany() {
			return Flux.just("a", "b");
		}

		@DistributedLock(name = "order", keepFor = "1m", ttl = "1m", waitTime = "0s")
		public Flux<String> buyOnce() {
			return Flux.just("order " + this.steps.incrementAndGet());
		}

		@DistributedLock(name = "stock")
		public Mono<String> run(Mono<String> work) {
			return work;
		}

		@DistributedLock(name = "stock")
		public Mono<String> hangAtFirst() {
			return Mono.defer(() -> (this.steps.incrementAndGet() == 1) ? Mono.never() : Mono.just("sold"));
		}

		@DistributedLock(name = "stock")
		public Mono<String> twoSteps() {
			return Mono.fromCallable(() -> {
				this.steps.incrementAndGet();
				return this.firstStep.join();
			})
				.hide()
				.map((read) -> "step " + this.steps.incrementAndGet())
				.doOnCancel(() -> this.cancelled.complete(null));
		}

	}

}
