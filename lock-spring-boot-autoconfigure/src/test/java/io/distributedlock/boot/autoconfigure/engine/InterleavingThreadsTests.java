package io.distributedlock.boot.autoconfigure.engine;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.function.Consumer;
import java.util.stream.IntStream;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.ReactiveLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.ReactiveLockTemplate;
import io.netty.util.concurrent.FastThreadLocalThread;
import kotlinx.coroutines.Dispatchers;
import kotlinx.coroutines.ExecutorsKt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests the warning about leases whose owner is a thread that several requests share.
 */
class InterleavingThreadsTests {

	private static final LockRequest STOCK = LockRequest.of("stock", 42);

	@ParameterizedTest
	@EnumSource
	void eachAcquisitionForTheThreadWarnsOnceForItsName(Threads threads) {
		List<String> warnings = warningsOf(threads.executor, (context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			for (int key = 1; key <= 2; key++) {
				locks.acquire(LockRequest.of("acquire", key)).close();
				locks.tryAcquire(LockRequest.of("try", key)).orElseThrow().close();
				Lock view = locks.asLock(LockRequest.of("view", key));
				view.lock();
				view.unlock();
				locks.acquireAll(List.of(LockRequest.of("from", key), LockRequest.of("to", key))).close();
				locks.tryAcquireEach(List.of(LockRequest.of("each", key))).get(0).lease().orElseThrow().close();
			}
		});
		assertThat(warnings).allMatch((warning) -> warning.contains("acquireAsync(request).await().use { ... }"))
			.map((warning) -> warning.split("'")[1])
			.containsExactly("acquire:1", "try:1", "view:1", "from:1", "to:1", "each:1");
	}

	@ParameterizedTest
	@EnumSource
	void correctFormsDoNotWarn(Threads threads) {
		assertThat(warningsOf(threads.executor, (context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			context.getBean(Shop.class).buy();
			locks.execute(STOCK, (lease) -> "sold");
			locks.executeAll(List.of(STOCK), (leases) -> "sold");
			locks.acquireAsync(STOCK).join().close();
			locks.acquire(STOCK.withOwner(LockOwner.create("request"))).close();
			LockContext.Scope scope = LockContext.bind(LockOwner.create("request"));
			locks.acquire(STOCK).close();
			scope.close();
		})).isEmpty();
	}

	@ParameterizedTest
	@EnumSource
	void reactiveFormsDoNotWarn(Threads threads) {
		assertThat(warningsOf(Runnable::run, (context) -> {
			ReactiveLockTemplate reactive = context.getBean(ReactiveLockTemplate.class);
			for (Mono<Boolean> call : List.of(context.getBean(Shop.class).buyLater(context.getBean(LockTemplate.class)),
					reactive.acquire(STOCK).map(Lease::release), reactive.execute(STOCK, (lease) -> Mono.just(true)))) {
				assertThat(call.subscribeOn(Schedulers.fromExecutor(threads.executor)).block(Duration.ofSeconds(10)))
					.isTrue();
			}
		})).isEmpty();
	}

	@Test
	void threadsThatRunOneTaskAtATimeDoNotWarn() {
		Consumer<ApplicationContext> acquisition = (
				context) -> context.getBean(LockTemplate.class).acquire(STOCK).close();
		assertThat(warningsOf(Runnable::run, acquisition)).isEmpty();
		assertThat(warningsOf(Schedulers.boundedElastic()::schedule, acquisition)).isEmpty();
	}

	@Test
	void generatedNamesCauseALimitedNumberOfWarnings() {
		assertThat(warningsOf(Threads.NETTY.executor, (context) -> IntStream.range(0, 10_000)
			.forEach((number) -> context.getBean(LockTemplate.class).acquire(LockRequest.of("name" + number)).close())))
			.hasSize(1000);
	}

	private static List<String> warningsOf(Executor executor, Consumer<ApplicationContext> calls) {
		try (Warnings warnings = new Warnings()) {
			new ApplicationContextRunner()
				.withConfiguration(AutoConfigurations.of(MemoryLockStoreAutoConfiguration.class,
						DistributedLockAutoConfiguration.class, DistributedLockAspectAutoConfiguration.class,
						ReactiveLockAutoConfiguration.class))
				.withPropertyValues("distributed-lock.store=memory")
				.withBean(Shop.class)
				.run((context) -> CompletableFuture.runAsync(() -> calls.accept(context), executor)
					.get(20, TimeUnit.SECONDS));
			return warnings.messages()
				.stream()
				.filter((warning) -> warning.contains("parts of several requests"))
				.toList();
		}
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

		@DistributedLock(name = "order")
		void buy() {
		}

		@DistributedLock(name = "order")
		Mono<Boolean> buyLater(LockTemplate locks) {
			return Mono.just(locks.acquire(STOCK).release());
		}

	}

}
