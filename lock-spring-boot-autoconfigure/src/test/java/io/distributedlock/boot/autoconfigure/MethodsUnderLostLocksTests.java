package io.distributedlock.boot.autoconfigure;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;

import io.distributedlock.LockContext;
import io.distributedlock.LockInspector;
import io.distributedlock.LockInspector.HeldLock;
import io.distributedlock.LockLostException;
import io.distributedlock.LossReason;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import io.distributedlock.spring.DistributedLock;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.task.TaskDecorator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Annotated methods that are called under a lock that is lost, and take the same one.
 */
class MethodsUnderLostLocksTests {

	private static void run(Consumer<Shop> test) {
		new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(MemoryLockStoreAutoConfiguration.class,
					DistributedLockAutoConfiguration.class, DistributedLockAspectAutoConfiguration.class))
			.withPropertyValues("distributed-lock.store=memory")
			.withBean("lockTaskDecorator", TaskDecorator.class, () -> (task) -> task)
			.withBean(Shop.class)
			.run((context) -> {
				Shop shop = context.getBean(Shop.class);
				LockInspector inspector = context.getBean(LockInspector.class);
				shop.loses(() -> {
					HeldLock held = inspector.held().get(0);
					assertThat(inspector.forceRelease(held.key(), null, held.fencingToken())).isTrue();
					Awaitility.await().until(() -> inspector.held().isEmpty());
				});
				test.accept(shop);
				assertThat(shop.inner()).as("ran without its lock").isZero();
				shop.loses(() -> {
				});
				assertThat(shop.blocking(() -> shop.blocking(() -> "done"))).isEqualTo("done");
				assertThat(LockContext.leases()).isEmpty();
			});
	}

	private static void isTheFirstLoss(LockLostException loss) {
		assertThat(loss.reason()).isEqualTo(LossReason.FORCE_RELEASED);
		assertThat(loss).hasMessageContaining("has not closed its lease yet");
	}

	@Test
	void doNotRun() {
		run((shop) -> assertThatExceptionOfType(LockLostException.class)
			.isThrownBy(() -> shop.blocking(() -> shop.blocking(shop::ran)))
			.satisfies(MethodsUnderLostLocksTests::isTheFirstLoss));
	}

	@Test
	void doNotRunIfTheyReturnFutures() {
		run((shop) -> assertThat(shop.future(() -> shop.future(() -> CompletableFuture.completedFuture(shop.ran()))))
			.failsWithin(Duration.ofSeconds(10))
			.withThrowableThat()
			.havingCause()
			.isInstanceOfSatisfying(LockLostException.class, MethodsUnderLostLocksTests::isTheFirstLoss));
	}

	@Test
	void doNotRunIfTheyAreReactive() {
		run((shop) -> assertThatExceptionOfType(LockLostException.class)
			.isThrownBy(() -> shop.reactive(() -> shop.reactive(() -> Mono.fromSupplier(shop::ran)))
				.block(Duration.ofSeconds(10))));
	}

	static class Shop {

		private final AtomicInteger inner = new AtomicInteger();

		private volatile Runnable lose = () -> {
		};

		public void loses(Runnable how) {
			this.lose = how;
		}

		public int inner() {
			return this.inner.get();
		}

		public String ran() {
			this.inner.incrementAndGet();
			return "ran";
		}

		@DistributedLock(name = "stock")
		public String blocking(Supplier<String> work) {
			this.lose.run();
			return work.get();
		}

		@DistributedLock(name = "stock")
		public CompletableFuture<String> future(Supplier<CompletableFuture<String>> work) {
			this.lose.run();
			return work.get();
		}

		@DistributedLock(name = "stock")
		public Mono<String> reactive(Supplier<Mono<String>> work) {
			return Mono.defer(() -> {
				this.lose.run();
				return work.get();
			});
		}

	}

}
