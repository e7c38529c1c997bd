package io.distributedlock.boot.autoconfigure.engine;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

import io.distributedlock.LockKey;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.monitoring.Elections;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spring.leader.LeaderElection;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import io.distributedlock.test.FaultyLockStore;
import io.distributedlock.test.InMemoryLockServer;
import io.distributedlock.testsupport.TestTimes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.Lifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Tests the creation and the start of {@link LeaderElection} beans.
 */
@Tag("all")
@Timeout(60)
class LeaderStartupTests {

	private final FaultyLockStore store = FaultyLockStore.around(InMemoryLockServer.create().connect("first"));

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(DistributedLockAutoConfiguration.class))
		.withBean(LockStore.class, this.store::store);

	@Test
	void onlyInstanceLeadsWhenItsStartupEnds() {
		this.store
			.otherwise((kind) -> (kind != CommandKind.ACQUIRE) ? Fault.none() : Fault.delay(Duration.ofMillis(200)));
		this.runner.withPropertyValues(TestTimes.TIMEOUT_PROPERTY)
			.withUserConfiguration(Election.class, Worker.class)
			.run((context) -> assertThat(context.getBean(LeaderElection.class).isLeader()).isTrue());
	}

	@Test
	void beanWithoutAnElectionIsSkipped() {
		this.runner.withBean(LeaderElection.class, () -> null)
			.run((context) -> assertThat(Elections.lockNames(context.getBeanFactory())).isEmpty());
	}

	@Test
	void storeThatDoesNotReplyDoesNotPreventStartup() {
		this.store.otherwise((kind) -> Fault.dropRequest());
		this.runner.withUserConfiguration(Election.class, Worker.class).run((context) -> {
			LeaderElection election = context.getBean(LeaderElection.class);
			assertThat(election.isRunning()).isTrue();
			assertThat(election.isLeader()).isFalse();
			this.store.heal();
			await().until(election::isLeader);
		});
	}

	@Test
	void workCanResignThroughALazyElection() {
		this.runner.withUserConfiguration(Election.class, Worker.class).run((context) -> {
			LeaderElection election = context.getBean(Worker.class).election;
			await().until(election::isLeader);
			election.stop(() -> {
			});
			assertThat(election.isLeader()).isFalse();
			await().until(() -> context.getBean(LockEngine.class).find(LockKey.of("leader"), null).isEmpty());
		});
	}

	@Test
	void lazyTemplateIsNotUsedBeforeTheStartAndFindsTheLeader() {
		this.runner.withUserConfiguration(LazyTemplate.class).run((context) -> {
			assertThat(context.getBean(LazyTemplate.class).engineExisted).isFalse();
			await().untilAsserted(() -> assertThat(context.getBean(LeaderElection.class).leader()).contains("first"));
		});
	}

	@Test
	void lifecycleBeanThatSpringStartsForTheElectionIsReported() {
		try (Warnings warnings = new Warnings()) {
			this.runner.withUserConfiguration(Election.class)
				.withBean("consumer", LifecycleWorker.class, () -> new LifecycleWorker())
				.run((context) -> assertThat(warnings.messages()).singleElement()
					.asString()
					.contains("Spring has started [consumer] regardless of the election 'leader'"));
		}
	}

	static class Election {

		@Bean
		LeaderElection election(LockTemplate locks, Worker worker) {
			return new LeaderElection(locks, "leader", (token) -> worker.start(), worker::stop);
		}

	}

	static class LazyTemplate {

		private boolean engineExisted;

		@Bean
		LeaderElection election(@Lazy LockTemplate locks, ConfigurableListableBeanFactory beans) {
			LeaderElection election = new LeaderElection(locks, "leader", (token) -> {
			}, () -> {
			});
			this.engineExisted = beans.containsSingleton("lockEngine");
			return election;
		}

	}

	static class Worker {

		final AtomicBoolean running = new AtomicBoolean();

		final LeaderElection election;

		Worker(@Lazy LeaderElection election) {
			this.election = election;
		}

		public void start() {
			this.running.set(true);
		}

		public void stop() {
			this.running.set(false);
		}

	}

	static class LifecycleWorker extends Worker implements Lifecycle {

		LifecycleWorker() {
			super(null);
		}

		@Override
		public boolean isRunning() {
			return this.running.get();
		}

	}

}
