package io.distributedlock.boot.autoconfigure.engine;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;

import io.distributedlock.Lease;
import io.distributedlock.LockInspector;
import io.distributedlock.LockKey;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.engine.Servers.Store;
import io.distributedlock.testsupport.TestTimes;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.SmartLifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * A context that is stopped and started again, as for a checkpoint of the JVM.
 */
@Timeout(60)
@Tag("all")
class StopAndStartTests {

	private static final Servers servers = new Servers();

	private static final LockRequest STOCK = LockRequest.of("stock").withWaitTime(Duration.ofSeconds(20));

	@AfterAll
	static void stopServers() {
		servers.close();
	}

	@ParameterizedTest
	@EnumSource(names = { "LETTUCE", "JEDIS", "REDLOCK" })
	void connectionsAreClosedOnStopAndReopenedOnStart(Store store) {
		servers.application(store).run((context) -> {
			LockTemplate locks = context.getBean(LockTemplate.class);
			try (Warnings warnings = new Warnings()) {
				for (int round = 0; round < 2; round++) {
					locks.acquire(STOCK).close();
					context.stop();
					awaitNoConnection();
					context.start();
					assertThat(servers.redisConnections()).isPositive();
				}
				assertThat(locks.acquire(STOCK).release()).isTrue();
				assertThat(warnings.messages()).isEmpty();
			}
		});
	}

	@Test
	void redlockServerIsNotReportedAsFailingIfStopCancelsItsCommands() {
		servers.application(Store.REDLOCK).run((context) -> {
			servers.redis(2).freeze();
			try (Warnings warnings = new Warnings()) {
				assertThat(context.getBean(LockTemplate.class).acquire(LockRequest.of("cancelled")).release()).isTrue();
				context.stop();
				assertThat(warnings.messages()).isEmpty();
			}
			finally {
				servers.redis(2).thaw();
			}
		});
	}

	@ParameterizedTest
	@EnumSource(names = { "LETTUCE", "JEDIS" })
	void waitingCallersAreSignalledAfterStart(Store store) {
		// Polling is too slow for this test.
		ApplicationContextRunner application = servers.application(store)
			.withPropertyValues("distributed-lock.recheck=15s", "distributed-lock.reservation=30s");
		application.run((context) -> {
			context.stop();
			context.start();
			assertThat(servers.redisSubscriptions()).isOne();
			application.run((other) -> {
				Lease held = other.getBean(LockTemplate.class).acquire(STOCK);
				CompletableFuture<Lease> waiting = context.getBean(LockTemplate.class)
					.acquireAsync(STOCK.withWaitTime(TestTimes.TTL));
				LockInspector inspector = other.getBean(LockInspector.class);
				await().until(() -> !inspector.find(STOCK.key(), null).orElseThrow().queue().isEmpty());
				held.close();
				assertThat(waiting).succeedsWithin(TestTimes.TIMEOUT).matches(Lease::release);
			});
		});
	}

	@ParameterizedTest
	@EnumSource(names = { "LETTUCE", "JEDIS", "REDLOCK" })
	@Tag("timing")
	void leaseIsRenewedAndReleasedOnTemporaryConnectionsWhileStopped(Store store) {
		servers.application(store).withPropertyValues("distributed-lock.shutdown.timeout=0s").run((context) -> {
			Lease lease = context.getBean(LockTemplate.class)
				.acquireAsync(LockRequest.of("leader").withTtl(Duration.ofSeconds(3)))
				.join();
			context.stop();
			awaitNoConnection();
			awaitRenewal(lease);
			awaitNoConnection();
			assertThat(lease.release()).isTrue();
			awaitNoConnection();
			context.start();
			assertThat(context.getBean(LockInspector.class).find(LockKey.of("leader"), null)).isEmpty();
		});
	}

	@Test
	void diagnosticsDoNotReconnectWhileStopped() {
		servers.application(Store.LETTUCE).run((context) -> {
			context.stop();
			assertThatExceptionOfType(LockStoreException.class)
				.isThrownBy(() -> context.getBean(LockInspector.class).servers("redis", null));
			awaitNoConnection();
		});
	}

	@ParameterizedTest
	@EnumSource(names = { "LETTUCE", "JEDIS" })
	void locksWorkOnceRedisIsBackIfItWasDownOnStart(Store store) {
		servers.application(store).run((context) -> {
			context.stop();
			servers.redis(0).kill();
			try (Warnings warnings = new Warnings()) {
				context.start();
				assertThat(warnings.messages()).anyMatch((message) -> message.contains("Could not reconnect"));
			}
			finally {
				servers.redis(0).restart();
			}
			assertThat(context.getBean(LockTemplate.class).acquire(STOCK).release()).isTrue();
			await().until(() -> servers.redisSubscriptions() == 1);
		});
	}

	@ParameterizedTest
	@EnumSource(names = { "LETTUCE", "JDBC" })
	void lifecycleBeanOfAnEarlyPhaseAcquiresLocksInStopAndStart(Store store) {
		servers.application(store).withBean(EarlyPhase.class).run((context) -> {
			context.stop();
			context.start();
			assertThat(context.getBean(EarlyPhase.class).locked).containsExactly("start", "stop", "start");
		});
	}

	private static void awaitRenewal(Lease lease) {
		AtomicReference<Duration> previous = new AtomicReference<>(lease.remaining());
		await().until(() -> {
			Duration remaining = lease.remaining();
			return remaining.compareTo(previous.getAndSet(remaining)) > 0;
		});
	}

	private static void awaitNoConnection() {
		await().pollDelay(Duration.ZERO).untilAsserted(() -> assertThat(servers.redisConnections()).isZero());
	}

	static final class EarlyPhase implements SmartLifecycle {

		private final ObjectProvider<LockTemplate> locks;

		private final List<String> locked = new CopyOnWriteArrayList<>();

		EarlyPhase(ObjectProvider<LockTemplate> locks) {
			this.locks = locks;
		}

		@Override
		public void start() {
			this.locks.getObject().execute(STOCK, (lease) -> this.locked.add("start"));
		}

		@Override
		public void stop() {
			this.locks.getObject().execute(STOCK, (lease) -> this.locked.add("stop"));
		}

		@Override
		public boolean isRunning() {
			return this.locked.size() % 2 == 1;
		}

		@Override
		public int getPhase() {
			return -1000;
		}

	}

}
