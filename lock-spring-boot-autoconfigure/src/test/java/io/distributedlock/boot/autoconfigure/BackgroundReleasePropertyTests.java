package io.distributedlock.boot.autoconfigure;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.metrics.LockMetricsAutoConfiguration;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import io.distributedlock.test.FaultyLockStore;
import io.distributedlock.test.HeldRequest;
import io.distributedlock.test.InMemoryLockServer;
import io.distributedlock.test.ManualTicker;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import reactor.core.publisher.Mono;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.task.TaskDecorator;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for the property {@code background-release}. The store executes a release only
 * when the test delivers it.
 */
@ExtendWith(OutputCaptureExtension.class)
class BackgroundReleasePropertyTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	private final ManualTicker storeClock = new ManualTicker();

	private final FaultyLockStore store = FaultyLockStore
		.around(InMemoryLockServer.builder().ticker(this.storeClock).build().connect("test"))
		.otherwise((kind) -> (kind == CommandKind.RELEASE) ? Fault.holdBack() : Fault.none());

	private final MeterRegistry registry = new SimpleMeterRegistry();

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DistributedLockAutoConfiguration.class,
				DistributedLockAspectAutoConfiguration.class, LockMetricsAutoConfiguration.class))
		.withPropertyValues("distributed-lock.ttl=10m", "distributed-lock.command-timeout=30s")
		.withBean(LockStore.class, this.store::store)
		.withBean(MeterRegistry.class, () -> this.registry)
		.withBean("lockTaskDecorator", TaskDecorator.class, () -> (task) -> task)
		.withBean(Orders.class);

	@Test
	void propertyOfANameAppliesToEveryStyleOfCall() {
		this.runner.withPropertyValues("distributed-lock.locks.order.background-release=true").run((context) -> {
			Orders orders = context.getBean(Orders.class);
			assertThat(orders.blocking(1)).isEqualTo("done");
			assertThat(orders.future(2)).succeedsWithin(TIMEOUT);
			assertThat(orders.reactive(3).block(TIMEOUT)).isEqualTo("done");
			orders.several(List.of(4, 5));
			context.getBean(LockTemplate.class).execute(LockRequest.of("order", 6), (lease) -> "done");
			callInTransaction(orders);
			assertThat(this.store.heldBack()).hasSize(7);
			assertThat(holds("released")).isZero();
			this.store.heldBack().forEach(HeldRequest::deliver);
			Awaitility.await().until(() -> holds("released") == 7);
			assertThat(this.registry.get("lock.held").tag("lock.name", "order").gauge().value()).isZero();
		});
	}

	private void callInTransaction(Orders orders) {
		int before = this.store.heldBack().size();
		new TransactionTemplate(new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")))
			.executeWithoutResult((status) -> {
				orders.blocking(7);
				TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

					@Override
					public void beforeCommit(boolean readOnly) {
						assertThat(BackgroundReleasePropertyTests.this.store.heldBack()).hasSize(before);
					}

				});
			});
	}

	@Test
	void lossThatOnlyTheReleaseRevealsIsLoggedAndCounted(CapturedOutput output) {
		this.runner.withPropertyValues("distributed-lock.background-release=true").run((context) -> {
			assertThat(context.getBean(Orders.class).blocking(1)).isEqualTo("done");
			this.storeClock.advance(Duration.ofDays(1));
			this.store.heldBack().forEach(HeldRequest::deliver);
			Awaitility.await().until(() -> holds("lost") == 1);
			assertThat(output).contains("order:1").contains("The caller received no exception");
			assertThat(holds("released")).isZero();
		});
	}

	private long holds(String outcome) {
		return this.registry.get("lock.hold").tags("lock.name", "order", "outcome", outcome).timer().count();
	}

	static class Orders {

		@DistributedLock(name = "order", key = "#id")
		String blocking(int id) {
			return "done";
		}

		@DistributedLock(name = "order", key = "#id")
		CompletableFuture<String> future(int id) {
			return CompletableFuture.completedFuture("done");
		}

		@DistributedLock(name = "order", key = "#id")
		Mono<String> reactive(int id) {
			return Mono.just("done");
		}

		@DistributedLock(name = "order", lockAll = "#ids")
		void several(List<Integer> ids) {
		}

	}

}
