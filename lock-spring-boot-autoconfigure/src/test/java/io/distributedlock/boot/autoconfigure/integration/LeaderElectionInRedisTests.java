package io.distributedlock.boot.autoconfigure.integration;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

import io.distributedlock.LockInspector;
import io.distributedlock.LockInspector.HeldLock;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.redis.RedisLockStoreAutoConfiguration;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.TestTimes;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.integration.leader.DefaultCandidate;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.integration.support.locks.LockRegistry;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Spring Integration elects a leader of two instances by the lock registry, over a real
 * Redis.
 */
@Tag("all")
class LeaderElectionInRedisTests {

	private static RedisServerProcess redis;

	@BeforeAll
	static void start() {
		redis = RedisServerProcess.start();
	}

	@AfterAll
	static void stop() {
		redis.close();
	}

	private static void electOfTwo(String role, Election election, String... properties) {
		ApplicationContextRunner runner = new ApplicationContextRunner()
			.withConfiguration(
					AutoConfigurations.of(DataRedisAutoConfiguration.class, RedisLockStoreAutoConfiguration.class,
							DistributedLockAutoConfiguration.class, IntegrationLockAutoConfiguration.class))
			.withUserConfiguration(Candidates.class)
			.withPropertyValues(TestTimes.TIMEOUT_PROPERTY, "spring.data.redis.host=127.0.0.1",
					"spring.data.redis.port=" + redis.port(), "role=" + role,
					"distributed-lock.locks.integration.ttl=2s")
			.withPropertyValues(properties);
		runner.run((first) -> runner.run((second) -> {
			try (Observer observer = new Observer(List.of(new Instance(first), new Instance(second)))) {
				observer.awaitLeader();
				election.run(observer);
			}
		}));
	}

	@Test
	void leaderLeadsForLongerThanTheMaxHoldOfAllLocks() {
		electOfTwo("steady", (observer) -> {
			Instance leader = observer.awaitLeader();
			long end = System.nanoTime() + Duration.ofSeconds(5).toNanos();
			while (System.nanoTime() < end) {
				assertThat(leader.leads()).isTrue();
				assertThat(leader.held()).hasSize(1);
			}
			assertThat(observer.changes()).isZero();
			assertThat(observer.longestWithTwo()).isZero();
		}, "distributed-lock.max-hold=1s");
	}

	@Test
	@Tag("gate")
	void leaderWhoseLockHasAMaxHoldOfItsOwnGivesItBackBeforeAnotherOneLeads() {
		electOfTwo("limited", (observer) -> {
			Awaitility.await().atMost(Duration.ofSeconds(30)).until(() -> observer.changes() >= 3);
			assertThat(observer.longestWithTwo()).isZero();
			assertThat(observer.longestWithoutLock()).isLessThan(Duration.ofMillis(200));
			assertThat(observer.longestWithNone()).isLessThan(Duration.ofSeconds(2));
		}, "distributed-lock.locks.integration.max-hold=1s");
	}

	@Test
	void afterAForcedReleaseTheLeaderStepsDownAndThereIsOneAgainSoon() {
		electOfTwo("forced", (observer) -> {
			for (int i = 0; i < 5; i++) {
				Instance leader = observer.awaitLeader();
				HeldLock held = leader.held().get(0);
				assertThat(leader.inspector().forceRelease(held.key(), null, held.fencingToken())).isTrue();
				// It may be the same one, elected anew.
				Awaitility.await()
					.atMost(Duration.ofSeconds(10))
					.until(() -> observer.awaitLeader()
						.held()
						.stream()
						.anyMatch((next) -> next.fencingToken() > held.fencingToken()));
			}
			// Both hear of it at the same time. The leader would look in up to 5 s.
			assertThat(observer.longestWithTwo()).isLessThan(Duration.ofMillis(500));
			assertThat(observer.longestWithoutLock()).isLessThan(Duration.ofMillis(500));
			assertThat(observer.longestWithNone()).isLessThan(Duration.ofSeconds(2));
		}, "heartbeat=5000");
	}

	@FunctionalInterface
	interface Election {

		void run(Observer observer);

	}

	private record Instance(ApplicationContext context) {

		boolean leads() {
			return this.context.getBean(LockRegistryLeaderInitiator.class).getContext().isLeader();
		}

		LockInspector inspector() {
			return this.context.getBean(LockInspector.class);
		}

		List<HeldLock> held() {
			return inspector().held();
		}

	}

	/**
	 * Looks all the time who leads.
	 */
	private static final class Observer implements AutoCloseable {

		private final List<Instance> instances;

		private final AtomicInteger changes = new AtomicInteger();

		private final Period withTwo = new Period();

		private final Period withNone = new Period();

		private final Period withoutLock = new Period();

		private final CompletableFuture<Void> end;

		private volatile Instance leader;

		private volatile boolean closed;

		Observer(List<Instance> instances) {
			this.instances = instances;
			this.end = CompletableFuture.runAsync(this::observe);
		}

		private void observe() {
			while (!this.closed) {
				List<Instance> leaders = this.instances.stream().filter(Instance::leads).toList();
				// Who led before the other one was looked at may lead no more.
				this.withTwo.now(leaders.size() == 2 && leaders.stream().allMatch(Instance::leads));
				this.withNone.now(leaders.isEmpty() && this.leader != null);
				this.withoutLock.now(leaders.stream().anyMatch((each) -> each.held().isEmpty() && each.leads()));
				if (leaders.size() == 1 && leaders.get(0) != this.leader) {
					if (this.leader != null) {
						this.changes.incrementAndGet();
					}
					this.leader = leaders.get(0);
				}
				Thread.onSpinWait();
			}
		}

		Instance awaitLeader() {
			return Awaitility.await()
				.atMost(Duration.ofSeconds(10))
				.until(() -> this.instances.stream().filter(Instance::leads).findFirst().orElse(null),
						(found) -> found != null && !found.held().isEmpty());
		}

		int changes() {
			return this.changes.get();
		}

		Duration longestWithTwo() {
			return this.withTwo.longest();
		}

		Duration longestWithNone() {
			return this.withNone.longest();
		}

		Duration longestWithoutLock() {
			return this.withoutLock.longest();
		}

		@Override
		public void close() {
			this.closed = true;
			this.end.join();
		}

	}

	/**
	 * For how long something was true without a break.
	 */
	private static final class Period {

		private long since;

		private volatile long longest;

		void now(boolean is) {
			long now = System.nanoTime();
			if (!is) {
				this.since = 0;
			}
			else if (this.since == 0) {
				this.since = now;
				this.longest = Math.max(this.longest, 1);
			}
			else {
				this.longest = Math.max(this.longest, now - this.since);
			}
		}

		Duration longest() {
			return Duration.ofNanos(this.longest);
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class Candidates {

		@Bean
		LockRegistryLeaderInitiator leader(LockRegistry<?> registry, Environment environment) {
			LockRegistryLeaderInitiator initiator = new LockRegistryLeaderInitiator(registry,
					new DefaultCandidate(null, environment.getRequiredProperty("role")));
			initiator.setHeartBeatMillis(environment.getProperty("heartbeat", Long.class,
					LockRegistryLeaderInitiator.DEFAULT_HEART_BEAT_TIME));
			return initiator;
		}

	}

}
