package io.distributedlock.spring;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;
import java.util.function.Supplier;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.spring.aop.AspectSettings;
import io.distributedlock.spring.template.DefaultReactiveLockTemplate;
import io.distributedlock.spring.transaction.OnActiveTransaction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.core.task.support.ContextPropagatingTaskDecorator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests for the nestings that {@link NestedCallMatrixTests} does not generate.
 */
class NestedCallTests extends LockedProxies {

	private static final Duration PATIENCE = Duration.ofSeconds(10);

	private static final LockRequest STOCK = LockRequest.of("stock").withWaitTime(Duration.ZERO);

	private final Orders orders = proxy(new Orders());

	@AfterEach
	void disablePropagation() {
		Hooks.disableAutomaticContextPropagation();
	}

	@Test
	void taskDoesNotReenterALockThatItsCallerAcquiresAfterSubmittingIt() {
		SimpleAsyncTaskExecutor executor = new SimpleAsyncTaskExecutor();
		executor.setTaskDecorator(new ContextPropagatingTaskDecorator());
		CompletableFuture<Boolean> acquired = this.orders.future(() -> {
			CompletableFuture<Void> locked = new CompletableFuture<>();
			CompletableFuture<Boolean> task = executor.submitCompletable(() -> {
				locked.join();
				LockContext.assertHeld("order");
				return this.engine.tryAcquire(STOCK).map(Lease::release).isPresent();
			});
			return this.engine.execute(STOCK, (lease) -> {
				locked.complete(null);
				return CompletableFuture.completedFuture(task.join());
			});
		});
		assertThat(acquired).succeedsWithin(PATIENCE).isEqualTo(false);
	}

	@Test
	void operatorUnlocksWhatAnEarlierOperatorHasLocked() {
		Hooks.enableAutomaticContextPropagation();
		Lock lock = this.engine.asLock(STOCK);
		this.orders
			.mono(() -> Mono.fromCallable(lock::tryLock)
				.subscribeOn(Schedulers.boundedElastic())
				.delayElement(Duration.ofMillis(1))
				.doOnNext((locked) -> lock.unlock()))
			.block(PATIENCE);
		assertThat(held()).isZero();
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void chainOfPublishersReentersTheLockOfABlockingMethod(boolean automaticPropagation) {
		if (automaticPropagation) {
			Hooks.enableAutomaticContextPropagation();
		}
		Flux<Integer> chain = Flux.range(0, 3).concatMap((i) -> this.orders.mono(() -> Mono.just(i)));
		assertThat(this.orders.blocking(() -> chain.collectList().block(PATIENCE))).containsExactly(0, 1, 2);
	}

	@Test
	void parallelCallsInsideACallOfAnExplicitOwnerExcludeEachOther() {
		ReactiveLockTemplate locks = new DefaultReactiveLockTemplate(this.engine, new AspectSettings(true,
				LockSettings.DEFAULTS, (name) -> LockSettings.NONE, OnActiveTransaction.DEFER, true, null));
		LockOwner explicit = LockOwner.create("import");
		Mono<Lease> twice = Mono.usingWhen(locks.acquire(STOCK), (first) -> locks.acquire(STOCK),
				(first) -> Mono.fromCompletionStage(first.releaseAsync()));
		Mono<Lease> call = locks.execute(LockRequest.of("order").withOwner(explicit), (lease) -> {
			assertThat(lease.owner()).isSameAs(explicit);
			assertThat(LockContext.current()).contains(lease);
			return twice;
		});
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> call.block(PATIENCE));
	}

	@Test
	void callsUnderAnExplicitOwnerInTheContextShareIt() {
		LockOwner explicit = LockOwner.create("import");
		try (Lease lease = this.engine.acquire(LockRequest.of("order").withOwner(explicit))) {
			Lease seen = this.orders.mono(() -> Mono.justOrEmpty(LockContext.current()))
				.contextWrite((context) -> context.put(LockOwner.class, explicit))
				.block(PATIENCE);
			assertThat(seen.owner()).isSameAs(lease.owner());
		}
	}

	static class Orders {

		@DistributedLock(name = "order", waitTime = "1s")
		public <T> T blocking(Supplier<T> work) {
			return work.get();
		}

		@DistributedLock(name = "order", waitTime = "1s")
		public <T> CompletableFuture<T> future(Supplier<CompletableFuture<T>> work) {
			return work.get();
		}

		@DistributedLock(name = "order", waitTime = "1s")
		public <T> Mono<T> mono(Supplier<Mono<T>> work) {
			return work.get();
		}

	}

}
