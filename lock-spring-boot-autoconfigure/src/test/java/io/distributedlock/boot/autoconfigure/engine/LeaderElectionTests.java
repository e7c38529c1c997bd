package io.distributedlock.boot.autoconfigure.engine;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

import io.distributedlock.LockInspector;
import io.distributedlock.LockSettings;
import io.distributedlock.LockStoreException;
import io.distributedlock.LockTemplate;
import io.distributedlock.LockTenantResolver;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.LockInstanceId;
import io.distributedlock.boot.autoconfigure.advisor.LockAdvisor;
import io.distributedlock.boot.autoconfigure.endpoint.LockAdvisorAutoConfiguration;
import io.distributedlock.boot.autoconfigure.engine.Servers.Store;
import io.distributedlock.boot.autoconfigure.metrics.LockMetricsAutoConfiguration;
import io.distributedlock.boot.autoconfigure.observation.LockObservationAutoConfiguration;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spring.leader.LeaderElection;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import io.distributedlock.test.FaultyLockStore;
import io.distributedlock.test.InMemoryLockServer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.tracing.Tracer;
import io.micrometer.tracing.test.simple.SimpleTracer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.EnumSource.Mode;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.support.DefaultLifecycleProcessor;
import org.springframework.context.support.GenericApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Tests {@link LeaderElection} beans in auto-configured applications.
 */
@Tag("gate")
@Timeout(60)
class LeaderElectionTests {

	private static final Servers servers = new Servers();

	private final List<Long> tokens = new CopyOnWriteArrayList<>();

	private final List<String> events = new CopyOnWriteArrayList<>();

	private final Semaphore stopMayReturn = new Semaphore(100);

	private final InMemoryLockServer server = InMemoryLockServer.create();

	private final FaultyLockStore store = FaultyLockStore.around(this.server.connect("first"));

	@AfterAll
	static void stopServers() {
		servers.close();
	}

	@ParameterizedTest
	@EnumSource(names = "JEDIS", mode = Mode.EXCLUDE)
	@Tag("long")
	void followerTakesOverOnStopAndOnClose(Store kind) {
		ApplicationContextRunner application = withElection(servers.application(kind));
		application.run((first) -> {
			awaitTerms(1);
			application.run((second) -> {
				try (Warnings warnings = new Warnings()) {
					assertRoles(first, second);
					first.stop();
					awaitTerms(2);
					first.start();
					assertRoles(second, first);
					second.close();
					awaitTerms(3);
					first.getBean(LeaderElection.class).stop();
					assertThat(warnings.messages()).isEmpty();
				}
			});
			assertThat(first.getBean(LeaderElection.class).leader()).isEmpty();
		});
		assertThat(this.events).containsExactly("start", "stop", "start", "stop", "start", "stop");
		assertThat(this.tokens).isSorted().doesNotHaveDuplicates();
	}

	@Test
	@Tag("long")
	void takeoverDoesNotWaitForPoll() {
		ApplicationContextRunner application = withElection(servers.application(Store.LETTUCE)).withPropertyValues(
				"distributed-lock.recheck=60s", "distributed-lock.reservation=120s", "distributed-lock.ttl=5m");
		application.run((first) -> {
			awaitTerms(1);
			application.run((second) -> {
				assertRoles(first, second);
				first.close();
				awaitTerms(2);
			});
		});
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	@Tag("long")
	void causesNoWarningAdviceOrStreamOfSpans(boolean configured) {
		SimpleTracer tracer = new SimpleTracer();
		ApplicationContextRunner application = withElection(servers.application(Store.LETTUCE))
			.withConfiguration(AutoConfigurations.of(LockMetricsAutoConfiguration.class,
					LockObservationAutoConfiguration.class, LockAdvisorAutoConfiguration.class))
			.withBean(Tracer.class, () -> tracer)
			.withBean(SimpleMeterRegistry.class)
			.withPropertyValues("management.endpoints.web.exposure.include=locks");
		ApplicationContextRunner runner = configured ? withShortLimitsAndTenants(application) : application;
		try (Warnings warnings = new Warnings()) {
			runner.run((first) -> {
				awaitTerms(1);
				runner.run((second) -> {
					assertRoles(first, second);
					await().during(Duration.ofMillis(1500)).until(() -> tracer.getSpans().size() == 2);
					for (ApplicationContext context : List.of(first, second)) {
						assertThat(
								context.getBean(LockAdvisor.class).advise(context.getBean(LockInspector.class)).found())
							.allMatch((finding) -> finding.subject().equals("redis"));
						assertThat(context.getBean(SimpleMeterRegistry.class)
							.get("lock.leak.threshold")
							.timeGauge()
							.value(TimeUnit.DAYS)).isEqualTo(3650);
					}
					assertThat(first.getBean(LockInspector.class).settingsInForce().get("leader"))
						.returns(true, LockSettings::renew)
						.returns(LockSettings.MAX_DURATION, LockSettings::maxHold);
				});
			});
			assertThat(warnings.messages()).isEmpty();
		}
		assertThat(this.events).containsExactly("start", "stop");
	}

	@Test
	void localLeaseDoesNotLead() {
		this.store.otherwise((kind) -> Fault.failBefore(new StoreException("Connection refused", false, true, null)));
		inMemory("distributed-lock.locks.leader.on-outage=local").run((context) -> {
			await().until(() -> context.getBean(LockInspector.class)
				.statistics()
				.stream()
				.anyMatch((lock) -> lock.acquired() > 1));
			assertThat(this.events).isEmpty();
			assertThatExceptionOfType(LockStoreException.class)
				.isThrownBy(context.getBean(LeaderElection.class)::leader);
			this.store.heal();
			awaitTerms(1);
		});
	}

	@Test
	void usesTheStoreOfItsLockEvenIfLockingIsDisabled() {
		inMemory("distributed-lock.enabled=false", "distributed-lock.store=" + this.store.store().name(),
				"distributed-lock.locks.leader.store=other")
			.withBean("other", LockStore.class,
					() -> InMemoryLockServer.builder().storeName("other").build().connect("elsewhere"))
			.run((context) -> {
				awaitTerms(1);
				assertThat(context.getBean(LeaderElection.class).leader()).contains("elsewhere");
			});
	}

	@Test
	void blockedStopCallbackIsReportedAndKeepsTheLockButNotTheContext() {
		this.stopMayReturn.drainPermits();
		try (Warnings warnings = new Warnings()) {
			inMemory("distributed-lock.ttl=6s", "distributed-lock.shutdown.timeout=50ms").run((context) -> {
				awaitTerms(1);
				context.getBean(DefaultLifecycleProcessor.class).setTimeoutPerShutdownPhase(100);
			});
			await().untilAsserted(() -> assertThat(warnings.messages())
				.anyMatch((message) -> message.contains("'leader' is still stopping")));
			assertThat(this.store.count(CommandKind.RELEASE)).isZero();
		}
		finally {
			this.stopMayReturn.release();
		}
	}

	@Test
	void destructionWithoutStopEndsTheWork() {
		inMemory().run((context) -> {
			awaitTerms(1);
			((DefaultListableBeanFactory) context.getBeanFactory()).destroySingleton("election");
			await().until(() -> this.events.contains("stop"));
		});
	}

	private ApplicationContextRunner inMemory(String... properties) {
		return withElection(new ApplicationContextRunner())
			.withConfiguration(AutoConfigurations.of(DistributedLockAutoConfiguration.class))
			.withBean(LockStore.class, this.store::store)
			.withPropertyValues(properties);
	}

	private static ApplicationContextRunner withShortLimitsAndTenants(ApplicationContextRunner application) {
		return application.withBean(LockTenantResolver.class, () -> () -> null)
			.withInitializer(
					(context) -> context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
			.withPropertyValues("distributed-lock.leak-detection-threshold=1s", "distributed-lock.max-hold=1s",
					"distributed-lock.wait-time=100ms", "distributed-lock.renew=false",
					"distributed-lock.locks.leader.permits=2");
	}

	private ApplicationContextRunner withElection(ApplicationContextRunner application) {
		return application.withInitializer((context) -> ((GenericApplicationContext) context).registerBean("election",
				LeaderElection.class,
				() -> new LeaderElection(context.getBean(LockTemplate.class), "leader", this::start, this::stop)));
	}

	private void start(long token) {
		this.events.add("start");
		this.tokens.add(token);
	}

	private void stop() throws InterruptedException {
		this.stopMayReturn.acquire();
		this.events.add("stop");
	}

	private void awaitTerms(int count) {
		await().until(() -> this.tokens.size() == count);
	}

	private static void assertRoles(ApplicationContext leader, ApplicationContext follower) {
		await().until(() -> !follower.getBean(LockInspector.class).waiting().isEmpty());
		assertThat(leader.getBean(LeaderElection.class).isLeader()).isTrue();
		assertThat(follower.getBean(LeaderElection.class).isLeader()).isFalse();
		assertThat(follower.getBean(LeaderElection.class).leader())
			.contains(leader.getBean(LockInstanceId.class).value());
	}

}
