package io.distributedlock.store.redis.replica;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import io.distributedlock.spi.RenewCommand;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.distributedlock.Lease;
import io.distributedlock.LockInspector.WaitedLock;
import io.distributedlock.LockKey;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.LockStoreException;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ExtendReply;
import io.distributedlock.spi.QueueingLockStore.Successor;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.server.RedisGroup;
import io.distributedlock.store.redis.server.RedisServerProcess;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.awaitility.Awaitility.await;

/**
 * Grants that replicas have to have: what happens when one is silent or gone.
 */
@Tag("gate")
class RedisReplicasTests {

	private static final Pattern WAITS = Pattern.compile("cmdstat_wait:calls=(\\d+)");

	/** The replica timeout of tests that wait for it. */
	private static final Duration SHORT = Duration.ofMillis(300);

	private static RedisGroup redis;

	private static RedisServerProcess primary;

	private static RedisServerProcess replica;

	private final LockKey key = LockKey.of("stock", UUID.randomUUID());

	private final AttemptId a = AttemptId.random();

	private final AttemptId b = AttemptId.random();

	@BeforeAll
	static void start() {
		redis = RedisGroup.start(2);
		primary = redis.servers().get(0);
		replica = redis.servers().get(1);
	}

	@AfterEach
	void repair() {
		replica.thaw();
		for (RedisServerProcess server : redis.servers().subList(1, 3)) {
			server.command("REPLICAOF", "127.0.0.1", String.valueOf(primary.port()));
		}
		RedisGroup.awaitFollowers(primary, 2);
		primary.command("CONFIG", "RESETSTAT");
	}

	@AfterAll
	static void stop() {
		redis.close();
	}

	private StoreFixture connect(String client, UnaryOperator<RedisLockStore.Builder> settings) {
		return new StoreFixture(
				settings.apply(StoreFixture.builder(redis.standalone(client)).replicaTimeout(Duration.ofSeconds(5)))
					.build());
	}

	private static AcquireCommand patient(LockKey key) {
		return new AcquireCommand(key, AttemptId.random(), StoreFixture.TTL, 1, false, Duration.ofSeconds(10));
	}

	private int waits() {
		Matcher waits = WAITS.matcher(primary.command("INFO", "commandstats"));
		return waits.find() ? Integer.parseInt(waits.group(1)) : 0;
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void aGrantThatAReplicaDoesNotHaveIsRefusedAndCanBeTakenBack(String client) {
		try (StoreFixture one = connect(client, (store) -> store.waitReplicas(2).replicaTimeout(SHORT));
				StoreFixture other = connect(client, UnaryOperator.identity())) {
			StoreFixture.acquireEventually(one.store(), this.key, this.a);
			one.release(this.key, this.a);
			replica.freeze();
			assertThatExceptionOfType(StoreException.class).isThrownBy(() -> one.acquire(this.key, this.b))
				.withMessageContaining("Only 1 of 2")
				.withMessageContaining("INFO replication")
				.withMessageContaining("wait-replicas=2")
				.matches((ex) -> ex.isRetryable() && ex.mayHaveExecuted());
			one.abandon(this.key, this.b);
			assertThat(other.acquire(this.key, this.a)).isInstanceOf(Granted.class);
			assertThat(other.release(this.key, this.a)).isEqualTo(new ReleaseReply.Released(false));
			replica.thaw();
			StoreFixture.acquireEventually(one.store(), this.key, this.b);
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void neitherRenewalNorFurtherTokensNorASuccessorCountWithoutTheReplicas(String client) {
		try (StoreFixture one = connect(client, (store) -> store.waitReplicas(2).replicaTimeout(SHORT))) {
			StoreFixture.acquireEventually(one.store(), this.key, this.a);
			await().until(() -> one.renew(this.key, this.a) == RenewReply.RENEWED);
			await().ignoreExceptions().until(() -> one.extend(this.key, this.a, 4) instanceof ExtendReply.Extended);
			replica.freeze();
			assertThat(one.renew(this.key, this.a)).isInstanceOfSatisfying(RenewReply.Failed.class,
					(failed) -> assertThat(failed.cause()).hasMessageContaining("Only 1 of 2"));
			assertThatExceptionOfType(StoreException.class).isThrownBy(() -> one.extend(this.key, this.a, 4))
				.withMessageContaining("Only 1 of 2");
			assertThat(one.releaseAndEnqueue(this.key, this.a, this.b, 4)).isEqualTo(new ReleaseReply.Queued(false));
			assertThat(one.renew(this.key, this.a)).isEqualTo(RenewReply.NOT_OWNER);
			assertThatExceptionOfType(StoreException.class).isThrownBy(() -> one.acquireAgain(this.key, this.b))
				.withMessageContaining("Only 1 of 2");
			replica.thaw();
			StoreFixture.acquireEventually(one.store(), this.key, this.b);
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	@Tag("long")
	void refusalsAndReleasesDoNotWaitForReplicas(String client) {
		Duration timeout = Duration.ofSeconds(4);
		try (StoreFixture one = connect(client,
				(store) -> store.waitReplicas(2).replicaTimeout(timeout).commandTimeout(Duration.ofSeconds(10)));
				StoreFixture other = connect(client, UnaryOperator.identity())) {
			one.acquire(this.key, this.a);
			replica.freeze();
			List<CompletionStage<AcquireReply>> stuck = new ArrayList<>();
			for (int i = 0; i < 20; i++) {
				stuck.add(one.store().acquire(patient(LockKey.of("stuck", UUID.randomUUID()))));
			}
			assertThat(StoreFixture
				.get(one.store().release(new ReleaseCommand(this.key, this.a, Duration.ZERO, Duration.ofSeconds(10)))))
				.isEqualTo(new ReleaseReply.Released(false));
			assertThat(stuck).as("the replicas are still waited for")
				.noneMatch((stage) -> stage.toCompletableFuture().isDone());
			other.acquire(this.key, this.b);
			await().atMost(Duration.ofSeconds(30))
				.until(() -> stuck.stream().allMatch((stage) -> stage.toCompletableFuture().isDone()));
			assertThat(stuck).allMatch((stage) -> stage.toCompletableFuture().isCompletedExceptionally());
			long start = System.nanoTime();
			assertThat(StoreFixture.get(one.store().acquire(patient(this.key)))).isInstanceOf(Refused.class);
			if (client.equals("lettuce")) {
				assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(timeout.minusMillis(500));
			}
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	@Tag("long")
	void renewalsDoNotStandInLineBehindCallsThatWantGrants(String client) {
		// Too short for a renewal that waits for an earlier call.
		Duration timeout = Duration.ofMillis(3700);
		try (StoreFixture one = connect(client,
				(store) -> store.waitReplicas(2).replicaTimeout(Duration.ofSeconds(2)))) {
			StoreFixture.acquireEventually(one.store(), this.key, this.a);
			List<AttemptId> holders = new ArrayList<>();
			List<CompletionStage<AcquireReply>> grants = new ArrayList<>();
			for (int i = 0; i < 40; i++) {
				holders.add(AttemptId.random());
				grants.add(one.store().acquire(StoreFixture.command(LockKey.of("line", i), holders.get(i), 1, false)));
			}
			grants.forEach(StoreFixture::get);
			replica.freeze();
			for (int i = 0; i < 40; i++) {
				one.store()
					.releaseAndEnqueue(
							new ReleaseCommand(LockKey.of("line", i), holders.get(i), Duration.ZERO, timeout),
							new Successor(AttemptId.random(), StoreFixture.TTL, 1));
			}
			assertThat(StoreFixture
				.get(one.store().renew(List.of(new RenewCommand(this.key, this.a, StoreFixture.TTL, timeout))))
				.get(0)).isInstanceOfSatisfying(RenewReply.Failed.class,
						(failed) -> assertThat(failed.cause()).hasMessageContaining("Only 1 of 2"));
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void noRequiredReplicaMayBeMissing(String client) {
		try (StoreFixture one = connect(client, (store) -> store.waitReplicas(2).replicaTimeout(SHORT))) {
			await().untilAsserted(() -> assertThat(one.store().check()).isEmpty());
			StoreFixture.acquireEventually(one.store(), this.key, this.a);
			replica.kill();
			RedisGroup.awaitFollowers(primary, 1);
			assertThat(one.renew(this.key, this.a)).isInstanceOf(RenewReply.Failed.class);
			assertThat(one.store().check()).singleElement()
				.asString()
				.contains("Only 1 of 2", "Locks cannot currently be acquired");
			replica.restart();
			RedisGroup.awaitFollowers(primary, 2);
			// A replica that has just synchronized can need more than the replica
			// timeout.
			await().untilAsserted(() -> assertThat(one.renew(this.key, this.a)).isEqualTo(RenewReply.RENEWED));
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void aPrimaryThatAllHaveLeftGrantsNothing(String client) {
		redis.servers().subList(1, 3).forEach((server) -> server.command("REPLICAOF", "NO", "ONE"));
		RedisGroup.awaitFollowers(primary, 0);
		try (StoreFixture one = connect(client, (store) -> store.waitReplicas(2).replicaTimeout(SHORT))) {
			assertThatExceptionOfType(StoreException.class).isThrownBy(() -> one.acquire(this.key, this.a))
				.withMessageContaining("Only 0 of 2");
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void aConnectionThatBreaksBetweenScriptAndReplicasGrantsNothing(String client) {
		try (StoreFixture one = connect(client, (store) -> store.waitReplicas(2))) {
			assertThat(one.acquire(this.key, this.a)).isInstanceOf(Granted.class);
			LockKey other = LockKey.of("stock", UUID.randomUUID());
			replica.freeze();
			CompletableFuture<AcquireReply> pending = one.store()
				.acquire(StoreFixture.command(other, this.b, 1, false))
				.toCompletableFuture();
			await().until(() -> primary.command("INFO", "clients").contains("blocked_clients:1"));
			primary.command("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes");
			replica.thaw();
			assertThatExceptionOfType(StoreException.class).isThrownBy(() -> StoreFixture.get(pending))
				.matches(StoreException::mayHaveExecuted)
				.withMessageContaining("is treated as failed");
			StoreFixture.acquireEventually(one.store(), other, this.b);
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	@Tag("long")
	void scriptsThatTheServerForgotAreSentAgain(String client) {
		try (StoreFixture one = connect(client, (store) -> store.waitReplicas(2))) {
			for (int i = 0; i < 5; i++) {
				primary.command("SCRIPT", "FLUSH");
				assertThat(one.acquire(this.key, this.a)).isInstanceOf(Granted.class);
				primary.command("SCRIPT", "FLUSH");
				assertThat(one.renew(this.key, this.a)).isEqualTo(RenewReply.RENEWED);
				assertThat(one.release(this.key, this.a)).isEqualTo(new ReleaseReply.Released(false));
			}
		}
	}

	@Test
	@Tag("long")
	void locksThatDemandNoReplicasNeverWait() {
		try (StoreFixture one = connect("lettuce", (store) -> store.waitReplicas(0))) {
			one.acquire(this.key, this.a);
			one.renew(this.key, this.a);
			one.release(this.key, this.a);
			assertThat(waits()).isZero();
		}
	}

	@Test
	@Tag("long")
	void manyGrantsShareAWait() {
		try (StoreFixture one = connect("lettuce", (store) -> store.waitReplicas(2))) {
			List<CompletionStage<AcquireReply>> replies = new ArrayList<>();
			// So that they meet however fast Redis is.
			primary.command("CLIENT", "PAUSE", "60000", "WRITE");
			for (int i = 0; i < 640; i++) {
				replies.add(one.store().acquire(patient(LockKey.of("many", i))));
			}
			primary.command("CLIENT", "UNPAUSE");
			assertThat(replies).allMatch((reply) -> StoreFixture.get(reply) instanceof Granted);
			assertThat(waits()).isBetween(1, 640 / 4);
		}
	}

	@Test
	@Tag("long")
	void anEngineRefusesTheCallerAndLeavesNothingBehind() {
		LockRequest request = LockRequest.of(this.key, LockSettings.NONE).withWaitTime(Duration.ZERO);
		try (LockEngine engine = LockEngine.builder()
			.commandTimeout(StoreFixture.TIMEOUT)
			.store(StoreFixture.builder(redis.standalone("lettuce"))
				.waitReplicas(2)
				.replicaTimeout(Duration.ofSeconds(2))
				.build())
			.build(); StoreFixture other = connect("lettuce", UnaryOperator.identity())) {
			engine.acquire(request).release();
			replica.freeze();
			assertThatExceptionOfType(LockStoreException.class).isThrownBy(() -> engine.acquire(request))
				.withMessageContaining("the lock is not held")
				.withMessageContaining("Only 1 of 2");
			await().until(() -> other.acquire(this.key, this.a) instanceof Granted);
		}
	}

	@Test
	void aHandoffWithinTheJvmNeedsNoReplicas() throws InterruptedException {
		LockRequest request = LockRequest.of(this.key, LockSettings.NONE).withWaitTime(Duration.ofSeconds(10));
		AtomicInteger holders = new AtomicInteger();
		Semaphore mayEnd = new Semaphore(0);
		List<Thread> callers = new ArrayList<>();
		try (LockEngine engine = LockEngine.builder()
			.commandTimeout(StoreFixture.TIMEOUT)
			.store(StoreFixture.builder(redis.standalone("lettuce"))
				.waitReplicas(2)
				.replicaTimeout(Duration.ofSeconds(2))
				.build())
			.handoff(64, Duration.ofSeconds(30))
			.build()) {
			Lease first = engine.acquire(request);
			for (int i = 0; i < 3; i++) {
				callers.add(new Thread(() -> engine.execute(request, (lease) -> {
					holders.incrementAndGet();
					mayEnd.acquireUninterruptibly();
					return null;
				})));
			}
			callers.forEach(Thread::start);
			await().until(() -> engine.waiting().stream().mapToInt(WaitedLock::waiters).sum() == 3);
			first.release();
			await().until(() -> holders.get() == 1);
			replica.freeze();
			// With a replica frozen the store grants nothing: this one comes from the
			// other
			// caller.
			mayEnd.release();
			await().until(() -> holders.get() == 2);
			replica.thaw();
			mayEnd.release(2);
			for (Thread caller : callers) {
				caller.join(Duration.ofSeconds(10).toMillis());
			}
			assertThat(holders).hasValue(3);
		}
	}

	@Test
	void aReplicaTimeoutThatTheCommandTimeoutDoesNotCoverIsRefused() {
		RedisLockStore.Builder builder = RedisLockStore.builder(redis.standalone("lettuce"))
			.waitReplicas(1)
			.commandTimeout(Duration.ofMillis(400));
		assertThatIllegalArgumentException().isThrownBy(builder::build)
			.withMessageContaining("replica-timeout")
			.withMessageContaining("command-timeout");
		assertThatIllegalArgumentException().isThrownBy(() -> builder.waitReplicas(-1));
	}

}
