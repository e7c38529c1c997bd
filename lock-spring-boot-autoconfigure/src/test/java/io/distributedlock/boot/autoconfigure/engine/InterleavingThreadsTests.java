package io.distributedlock.boot.autoconfigure.engine;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockMode;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import io.distributedlock.spring.DistributedLock;
import io.netty.util.concurrent.FastThreadLocalThread;
import kotlinx.coroutines.Dispatchers;
import kotlinx.coroutines.ExecutorsKt;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * Tests re-entry on a thread that several requests share.
 */
class InterleavingThreadsTests {

	private static final LockRequest STOCK = LockRequest.of("stock", 42).withWaitTime(Duration.ZERO);

	@ParameterizedTest
	@EnumSource
	void leaseThatTheApplicationHoldsCannotBeReentered(Threads threads) {
		run(threads.executor, (context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			Lock view = locks.asLock(STOCK);
			view.lock();
			assertThatReentryIsRejected(context);
			view.unlock();
			for (Supplier<Lease> first : List.<Supplier<Lease>>of(() -> locks.acquire(STOCK),
					() -> locks.tryAcquire(STOCK).orElseThrow(), () -> locks.acquireAll(List.of(STOCK)).leases().get(0),
					() -> locks.execute(STOCK, (outer) -> locks.acquire(STOCK)))) {
				Lease lease = first.get();
				assertThatReentryIsRejected(context);
				assertThat(lease.release()).isTrue();
			}
		});
	}

	private static void assertThatReentryIsRejected(ApplicationContext context) {
		LockTemplate locks = context.getBean(LockTemplate.class);
		List<ThrowingCallable> calls = List.of(() -> locks.acquire(STOCK), () -> locks.tryAcquire(STOCK),
				() -> locks.acquire(STOCK.withMode(LockMode.READ)), () -> locks.asLock(STOCK).tryLock(),
				() -> locks.acquireAll(List.of(STOCK)), () -> locks.tryAcquireEach(List.of(STOCK)),
				() -> locks.execute(STOCK, (lease) -> "sold"), () -> context.getBean(Shop.class).buy(() -> true));
		calls.forEach((call) -> assertThatIllegalStateException().isThrownBy(call)
			.withMessageContainingAll("'stock:42' cannot be re-entered", "acquireAsync(request).await().use { ... }"));
	}

	@ParameterizedTest
	@EnumSource
	void runningCallsReadersAndExplicitOwnersReenter(Threads threads) {
		run(threads.executor, (context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			Shop shop = context.getBean(Shop.class);
			assertThat(
					locks.<Boolean, RuntimeException>execute(STOCK, (lease) -> shop.buy(() -> reenter(locks, STOCK))))
				.isTrue();
			assertThat(reenter(locks, STOCK.withMode(LockMode.READ))).isTrue();
			assertThat(reenter(locks, STOCK.withOwner(LockOwner.create("request")))).isTrue();
			LockContext.Scope scope = LockContext.bind(LockOwner.create("request"));
			try {
				assertThat(reenter(locks, STOCK)).isTrue();
			}
			finally {
				scope.close();
			}
		});
	}

	@Test
	void asynchronousAcquisitionsExcludeEachOther() {
		run(Threads.NETTY.executor, (context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			Lease first = locks.acquireAsync(STOCK).join();
			assertThatException().isThrownBy(locks.acquireAsync(STOCK)::join)
				.withCauseInstanceOf(LockNotAcquiredException.class);
			first.release();
		});
	}

	@Test
	void reactiveMethodReentersItsLock() {
		run(Runnable::run,
				(context) -> assertThat(context.getBean(Shop.class)
					.buyLater(() -> reenter(context.getBean(LockTemplate.class), STOCK))
					.block(Duration.ofSeconds(20))).isTrue());
	}

	@Test
	void threadThatRunsOneTaskAtATimeReenters() {
		run(Schedulers.boundedElastic()::schedule,
				(context) -> assertThat(reenter(context.getBean(LockTemplate.class), STOCK)).isTrue());
	}

	private static boolean reenter(LockTemplate locks, LockRequest request) {
		try (Lease outer = locks.acquire(request)) {
			return locks.acquire(request).release() && outer.isHeld();
		}
	}

	private static void run(Executor executor, Consumer<ApplicationContext> calls) {
		new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(MemoryLockStoreAutoConfiguration.class,
					DistributedLockAutoConfiguration.class, DistributedLockAspectAutoConfiguration.class))
			.withPropertyValues("distributed-lock.store=memory")
			.withBean(Shop.class)
			.run((context) -> CompletableFuture.runAsync(() -> calls.accept(context), executor)
				.get(30, TimeUnit.SECONDS));
	}

	enum Threads {

		REACTOR((task) -> Schedulers.parallel().schedule(task)),

		NETTY((task) -> new FastThreadLocalThread(task).start()),

		KOTLIN_DEFAULT(ExecutorsKt.asExecutor(Dispatchers.getDefault())),

		KOTLIN_IO(ExecutorsKt.asExecutor(Dispatchers.getIO()));

		private final Executor executor;

		Threads(Executor executor) {
			this.executor = executor;
		}

	}

	static class Shop {

		@DistributedLock(name = "stock", key = "'42'")
		boolean buy(BooleanSupplier body) {
			return body.getAsBoolean();
		}

		@DistributedLock(name = "stock", key = "'42'")
		Mono<Boolean> buyLater(BooleanSupplier body) {
			return Mono.just(body.getAsBoolean());
		}

	}

}
