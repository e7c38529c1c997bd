package io.distributedlock.application.oncall;

import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.Lease;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.test.outage.Gateway;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Outages, holders that hang or die, and what health, log, meters and endpoint say.
 */
@Tag("all")
@ExtendWith(OutputCaptureExtension.class)
class IncidentTests {

	private static final Duration SOON = Duration.ofSeconds(5);

	private static RedisServerProcess redis;

	private static Gateway gateway;

	private static Instance here;

	private static Instance there;

	@BeforeAll
	static void start() {
		redis = RedisServerProcess.start();
		gateway = new Gateway(redis.port(), Duration.ofHours(1));
		here = new Instance(redis.port(), "distributed-lock.locks.export.leak-detection-threshold=1s",
				"distributed-lock.locks.stock.leak-detection-threshold=500ms");
		there = new Instance(gateway.port());
	}

	@AfterAll
	static void stop() {
		there.close();
		here.close();
		gateway.close();
		redis.close();
	}

	private static void healthBecomes(int status, String why) {
		Instance.shows("health " + status + ", " + why, SOON, () -> here.get("health/lock").statusCode() == status);
	}

	private static double meter(String path) {
		return Double.parseDouble(here.json("metrics/" + path, "measurements[0].value"));
	}

	@Test
	@Tag("timing")
	void anInstanceThatHoldsNothingIsDownWhileAcquiresFailAndUpAgainWithoutAnyCaller() {
		redis.freeze();
		try {
			CompletableFuture<Lease> failing = here.locks().acquireAsync(LockRequest.of("frozen"));
			healthBecomes(503, "acquires fail");
			assertThat(failing).failsWithin(Duration.ofSeconds(10));
			assertThat(here.findings("STORE_OUT")).contains("redis");
			assertThat(meter("lock.store.outage")).isGreaterThan(1);
		}
		finally {
			redis.thaw();
		}
		healthBecomes(200, "Redis is thawed");
		assertThat(meter("lock.store.outage")).isZero();
	}

	@Test
	@Tag("timing")
	void aFailedRenewalDoesNotKeepAnInstanceDownAfterTheOutage() {
		Lease lease = here.hold(LockRequest.of("renewed").withTtl(Duration.ofSeconds(3)));
		redis.freeze();
		try {
			healthBecomes(503, "renewals fail");
			await().until(() -> !lease.isHeld());
			lease.release();
		}
		finally {
			redis.thaw();
		}
		healthBecomes(200, "Redis is thawed after a loss");
		await().untilAsserted(() -> assertThat(here.json("locks", "breaches[0]")).contains("EXPIRED", "outage")
			.doesNotContain("pauses"));
	}

	@Test
	void aServerThatAnswersButGrantsNothingIsOut() {
		redis.command("CONFIG", "SET", "min-replicas-to-write", "1");
		try {
			assertThatExceptionOfType(LockStoreException.class)
				.isThrownBy(() -> here.hold(LockRequest.of("unwritten").withWaitTime(Duration.ZERO)));
			await().during(Duration.ofSeconds(2)).until(() -> here.get("health/lock").statusCode() == 503);
		}
		finally {
			redis.command("CONFIG", "SET", "min-replicas-to-write", "0");
		}
		healthBecomes(200, "Redis writes again");
	}

	@Test
	@Tag("timing")
	void aHolderThatHangsIsReportedWithBothStacksAndAgainWhenItComesBack(CapturedOutput log) {
		here.hold(LockRequest.of("export", "quick")).close();
		CompletableFuture<Void> partner = new CompletableFuture<>();
		new Thread(() -> {
			Lease lease = beginExport();
			callPartner(partner);
			lease.close();
		}, "exporter").start();
		try {
			Instance.shows("leak, threshold 1 s", SOON, () -> log.getOut().contains("beginExport"));
			assertThat(log.getOut())
				.containsSubsequence("Possible leak: lock 'export:7'", "'exporter' is WAITING", "callPartner",
						"The lock was acquired", "beginExport")
				.doesNotContain("export:quick");
			assertThat(meter("lock.held.longest?tag=lock.name:export")).isGreaterThanOrEqualTo(1);
			assertThat(here.findings("HOLDER_HANGS")).contains("export:7", "exporter");
		}
		finally {
			partner.complete(null);
		}
		await().until(() -> log.getOut().contains("reported as a possible leak, was released"));
		await().until(() -> meter("lock.held.longest?tag=lock.name:export") == 0);
	}

	private static Lease beginExport() {
		return here.locks().acquire(LockRequest.of("export", 7));
	}

	private static void callPartner(CompletableFuture<Void> partner) {
		partner.join();
	}

	@Test
	@Tag("timing")
	void waitersSeeWhoHoldsTheKeySinceWhenAndThatItRenewsNoLonger() {
		LockRequest stock = LockRequest.of("stock", 42)
			.withTtl(Duration.ofSeconds(8))
			.withWaitTime(Duration.ofSeconds(30));
		Instant before = Instant.now().minusMillis(10);
		Lease held = there.hold(stock);
		CompletableFuture<Lease> waiting = here.locks().acquireAsync(stock);
		String holder = "waiting[0].holders[0].";
		assertThat(here.json("locks", holder + "instance")).isEqualTo(there.id());
		assertThat(Instant.parse(here.json("locks", holder + "since"))).isBetween(before, Instant.now());
		assertThat(here.json("locks", holder + "overdue")).isEqualTo("false");
		await().until(() -> {
			here.work(stock.withWaitTime(Duration.ofMillis(200)), Duration.ZERO);
			return here.findings("NOBODY_SERVED").contains("stock:42");
		});
		gateway.cut();
		Instance.shows("dead holder, ttl 8 s", Duration.ofSeconds(8),
				() -> here.json("locks", holder + "overdue").equals("true"));
		waiting.cancel(false);
		held.release();
	}

	@Test
	void theIdOfAnInstanceIsInItsLogItsInfoAndItsMeters(CapturedOutput log) {
		assertThat(log.getOut()).contains("holds locks as '" + here.id());
		assertThat(here.json("info", "lock.instance")).isEqualTo(here.id());
		assertThat(here.get("metrics/lock.instance").body()).contains(here.id());
	}

	@Test
	void statisticsAreLimitedToTheNamesThatMatterAndShowTheirSettings() {
		try (Instance fresh = new Instance(redis.port())) {
			LockRequest wanted = LockRequest.of("wanted").withWaitTime(Duration.ofMillis(20));
			fresh.hold(LockRequest.of("advice")).close();
			Lease lease = fresh.hold(wanted);
			fresh.work(wanted, Duration.ZERO);
			lease.close();
			assertThat(fresh.json("locks?limit=1", "statistics")).doesNotContain("advice")
				.contains("\"wanted\"", "\"waitTime\":\"PT0.02S\"", "\"ttl\":\"PT30S\"");
			assertThat(fresh.json("locks/advice", "name")).as("a lock keeps its path").isEqualTo("advice");
		}
	}

	@Test
	void thePageShowsNamesKeysAndOwnersAsTextAndHidesWhatIsSanitized() {
		Lease odd = here.locks()
			.acquire(LockRequest.of("page", "<img src=x>").withOwner(LockOwner.create("<script>库存")));
		Lease account = here.hold(LockRequest.of("account", "DE-4711"));
		HttpResponse<String> page = here.get("locks/index.html");
		odd.close();
		account.close();
		assertThat(page.headers().firstValue("Content-Type")).hasValue("text/html;charset=UTF-8");
		assertThat(page.body()).startsWith("<!DOCTYPE")
			.contains("&lt;script&gt;库存", "account:******", "NO_PERSISTENCE")
			.doesNotContain("<script", "<img", "DE-4711");
	}

}
