package io.distributedlock.application.oncall;

import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.store.redis.server.RedisGroup;
import io.distributedlock.store.redis.server.RedisServerProcess;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Makes the situation of each rule on real servers. Those that come with an outage, a
 * leak or a loss are in {@link IncidentTests} and {@link BreachTests}.
 */
@Tag("all")
class AdvisorTests {

	private static final String LOCKS = "distributed-lock.locks.";

	private static RedisServerProcess redis;

	private static Instance shop;

	@BeforeAll
	static void start() {
		redis = RedisServerProcess.start();
		shop = new Instance(redis.port(), LOCKS + "hourly.min-hold=61m", LOCKS + "hourly.max-hold=2h",
				LOCKS + "often.min-hold=15m", LOCKS + "often.needs.survive=restart",
				LOCKS + "money.needs.critical=true", LOCKS + "money.needs.survive=restart,failover",
				LOCKS + "money.needs.max-wait=200ms", LOCKS + "money.on-outage=local", LOCKS + "money.renew=false",
				LOCKS + "mail.needs.survive=outage", "distributed-lock.metrics.max-names=20");
	}

	@AfterAll
	static void stop() {
		shop.close();
		redis.close();
	}

	private static void callers(int threads, int calls, Runnable call) {
		IntStream.range(0, threads)
			.mapToObj((i) -> CompletableFuture.runAsync(() -> IntStream.range(0, calls).forEach((j) -> call.run()),
					(task) -> new Thread(task).start()))
			.toList()
			.forEach(CompletableFuture::join);
	}

	@Test
	@Tag("timing")
	void aHealthyApplicationGetsNoFinding() {
		try (RedisServerProcess durable = RedisServerProcess.start("--appendonly", "yes");
				Instance healthy = new Instance(durable.port(), LOCKS + "stock.needs.critical=true",
						LOCKS + "stock.needs.survive=restart", LOCKS + "stock.needs.max-wait=3s")) {
			callers(4, 25, () -> healthy.work(LockRequest.of("stock", 1), Duration.ofMillis(2)));
			callers(1, 100, () -> healthy.hold(LockRequest.of("cart", UUID.randomUUID())).close());
			assertThat(healthy.get("locks/advice").body()).contains("\"findings\":[]", "\"unchecked\":[]");
		}
	}

	@Test
	@Tag("timing")
	void aKeyWithMoreDemandThanItCanServeIsNotAdvisedToWaitLonger() {
		callers(12, 25,
				() -> shop.work(LockRequest.of("hot", 1).withWaitTime(Duration.ofMillis(60)), Duration.ofMillis(80)));
		assertThat(shop.findings("DEMAND_ABOVE_CAPACITY")).contains("hot:1", "finer-grained key", "hot.shed=true");
		assertThat(shop.findings("WAIT_BELOW_HOLD")).doesNotContain("hot");
	}

	@Test
	@Tag("timing")
	void aWaitTimeBelowTheUsualHoldIsFound() {
		LockRequest hasty = LockRequest.of("hasty").withWaitTime(Duration.ofMillis(10));
		callers(1, 5, () -> shop.work(hasty, Duration.ofMillis(100)));
		assertThat(shop.findings("WAIT_BELOW_HOLD")).as("while nobody is refused").doesNotContain("hasty");
		Lease held = shop.hold(hasty);
		shop.work(hasty, Duration.ZERO);
		held.close();
		assertThat(shop.findings("WAIT_BELOW_HOLD")).contains("withWaitTime(Duration.of")
			.doesNotContain("hasty.wait-time=");
	}

	@Test
	void aMinHoldAboveTheScheduleIsFoundForCronAndForRates() {
		assertThat(shop.findings("MIN_HOLD_ABOVE_SCHEDULE")).contains("hourly.min-hold=3240s", "often.min-hold=540s");
	}

	@Test
	@Tag("timing")
	void aTtlThatWorkWithoutRenewalNearlyUsesUpIsFound() {
		shop.work(LockRequest.of("tight").withRenew(false).withTtl(Duration.ofSeconds(2)), Duration.ofMillis(1700));
		await().untilAsserted(() -> assertThat(shop.findings("TTL_BELOW_HOLD")).contains("tight", "withRenew(true)"));
	}

	@Test
	@Tag("timing")
	void workThatOutlivesItsTtlIsReportedWithItsOwnDuration() {
		Lease lease = shop.hold(LockRequest.of("overrun").withRenew(false).withTtl(Duration.ofSeconds(1)));
		await().untilAsserted(() -> assertThat(shop.json("locks/advice", "findings[?(@.subject == 'overrun')].seen"))
			.containsPattern("ran for at least ([3-9]\\d{3}ms|\\d\\ds)"));
		lease.release();
		assertThat(shop.json("locks", "breaches[?(@.id == 'overrun')].explanation")).contains("Renewal is disabled");
	}

	@Test
	@Tag("timing")
	void aLongJobIsNotHeldAgainstTheTtlOfAShortOneOfTheSameName() {
		shop.work(LockRequest.of("jobs", "long").withRenew(false), Duration.ofSeconds(2));
		shop.work(LockRequest.of("jobs", "short").withRenew(false).withTtl(Duration.ofSeconds(2)), Duration.ZERO);
		assertThat(shop.findings("TTL_BELOW_HOLD")).doesNotContain("jobs");
	}

	@Test
	@Tag("timing")
	void aTtlNearAPauseOfTheJvmAndNearTheCommandTimeoutIsFound() throws Exception {
		shop.locks().check(LockRequest.of("brief").withTtl(Duration.ofSeconds(2)));
		new ProcessBuilder("sh", "-c", "kill -STOP $0; sleep 1; kill -CONT $0",
				String.valueOf(ProcessHandle.current().pid()))
			.start()
			.waitFor();
		await().untilAsserted(() -> assertThat(shop.findings("TTL_NEAR_PAUSE")).contains("brief", "withTtl("));
		assertThat(shop.findings("TTL_NEAR_COMMAND_TIMEOUT")).contains("brief", "withTtl(Duration.ofSeconds(6))");
	}

	@Test
	void aServerWithoutPersistenceAndNeedsThatAreNotMetAreFound() {
		shop.hold(LockRequest.of("money")).close();
		shop.hold(LockRequest.of("mail")).close();
		assertThat(shop.findings("NO_PERSISTENCE")).contains("appendonly yes");
		assertThat(shop.findings("NEED_NOT_MET")).contains("money.on-outage=fail", "money.renew=true",
				"money.wait-time=200ms", "survive a failover", "mail.on-outage=local");
	}

	@Test
	void onlyAKeptKeyNeedsPersistenceToSurviveARestart() {
		shop.hold(LockRequest.of("money")).close();
		assertThat(shop.json("locks/advice", "findings[?(@.subject == 'money')].seen")).contains("survive a failover")
			.doesNotContain("survive a restart");
		assertThat(shop.json("locks/advice", "findings[?(@.subject == 'often')].seen")).contains("survive a restart");
	}

	@Test
	void settingThatIsInEffectIsNotAdvisedIfWaitIsForbidden() {
		try (RedisGroup group = RedisGroup.start(1)) {
			RedisServerProcess primary = group.servers().get(0);
			primary.command("ACL", "SETUSER", "default", "-wait");
			try (Instance bank = new Instance(primary.port(), LOCKS + "hourly.needs.critical=true")) {
				assertThat(bank.findings("REPLICAS_NOT_AWAITED")).contains("permits WAIT")
					.doesNotContain("wait-replicas");
			}
		}
	}

	@ParameterizedTest
	@CsvSource({ "0, true", "1, false", "online, false" })
	void replicasMustBeAwaitedWhereALockIsCritical(String awaited, boolean found) {
		try (RedisGroup group = RedisGroup.start(1);
				Instance bank = new Instance(group.servers().get(0).port(), LOCKS + "hourly.needs.critical=true",
						"distributed-lock.redis.wait-replicas=" + awaited)) {
			assertThat(bank.findings("REPLICAS_NOT_AWAITED").contains("hourly")).isEqualTo(found);
			assertThat(bank.findings("REPLICAS_NOT_AWAITED")).doesNotContain("often");
			assertThat(bank.findings("REPLICAS_NOT_AWAITED").contains("wait-replicas=online")).isEqualTo(found);
		}
	}

	@Test
	@Tag("timing")
	void aSlowStoreIsFound() {
		try (Instance fresh = new Instance(redis.port())) {
			callers(1, 3, () -> {
				redis.command("CLIENT", "PAUSE", "600");
				callers(10, 1, () -> fresh.hold(LockRequest.of("slow", UUID.randomUUID())).close());
			});
			assertThat(fresh.findings("SLOW_STORE")).contains("SLOWLOG");
		}
	}

	@Test
	void keysInNamesAreFound() {
		IntStream.range(0, 21).forEach((i) -> shop.hold(LockRequest.of("order-" + i)).close());
		assertThat(shop.findings("TOO_MANY_NAMES")).contains("20 have separate metrics");
	}

	@Test
	void aKeyThatDiffersForEachCallIsFound() {
		callers(20, 500, () -> shop.hold(LockRequest.of("request", UUID.randomUUID())).close());
		assertThat(shop.findings("NEVER_CONTENDED")).contains("acquired 10000");
	}

	@Test
	void waitersThatUseUpTheDatabasePoolAreFound() {
		LockRequest row = LockRequest.of("row").withWaitTime(Duration.ofSeconds(30));
		Lease held = shop.hold(row);
		CompletableFuture<Void> waiters = CompletableFuture
			.runAsync(() -> callers(3, 1, () -> shop.bean(TransactionTemplate.class)
				.executeWithoutResult((status) -> shop.work(row, Duration.ZERO))));
		await().untilAsserted(() -> assertThat(shop.findings("POOL_EXHAUSTED")).contains("All 3 connections",
				"release-idle-connection=true"));
		held.close();
		waiters.join();
	}

}
