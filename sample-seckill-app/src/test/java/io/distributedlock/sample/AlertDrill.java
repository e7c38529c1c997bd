package io.distributedlock.sample;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;

import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.data.redis.core.StringRedisTemplate;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Incidents on two instances and a Redis, and the alerts that they fire in a Prometheus
 * that scrapes each 10 s and in one that scrapes each minute. Alerts wait for real time,
 * 20 minutes in all, so this runs by name only: {@code -Dtest=AlertDrill}.
 * <p>
 * Prometheus remembers, hence the order: what must fire nothing comes first, and the long
 * outage, which silences other alerts, last.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class AlertDrill {

	private static final Logger logger = LoggerFactory.getLogger(AlertDrill.class);

	private static final LockRequest JOB = LockRequest.of("nightly")
		.withWaitTime(Duration.ZERO)
		.withMinHold(Duration.ofMinutes(50));

	private static final Instances instances = new Instances();

	private static final Traffic traffic = new Traffic();

	private static final Map<Duration, PrometheusServer> byInterval = new TreeMap<>();

	@TempDir
	private static Path directory;

	private static ConfigurableApplicationContext one;

	private static ConfigurableApplicationContext two;

	private static Instant firstRefusal;

	@BeforeAll
	static void start() throws IOException {
		one = instance();
		two = instance();
		// An instance that is gone has run the job, with a min-hold that is too long.
		try (ConfigurableApplicationContext gone = instance()) {
			locks(gone).acquire(JOB).close();
		}
		firstRefusal = Instant.now();
		for (ConfigurableApplicationContext instance : List.of(one, two)) {
			Stream.of(JOB, LockRequest.of("order"), LockRequest.of("mail"))
				.forEach((request) -> traffic.add(locks(instance), request));
		}
		for (Duration interval : List.of(Duration.ofSeconds(10), Duration.ofMinutes(1))) {
			byInterval.put(interval, new PrometheusServer(directory.resolve("prometheus-" + interval), interval,
					Instances.client(one), Instances.client(two)));
		}
		eventually().untilAsserted(() -> assertThat(everywhere("up == 1")).hasSize(4));
	}

	@AfterAll
	static void stop() {
		traffic.close();
		byInterval.values().forEach(PrometheusServer::close);
		instances.close();
	}

	@Test
	@Order(1)
	void anOutageOfTwelveSecondsFiresNothing() throws IOException {
		try (Lease lease = locks(one).acquire(LockRequest.of("report"))) {
			whileRedisIsFrozen(() -> eventually().pollDelay(Duration.ofSeconds(12))
				.until(() -> Instances.client(one).get("/actuator/health/lock").status() == 503));
			String pending = "ALERTS{alertname=~'LockStore.*'}";
			eventually().until(() -> everywhere("count(" + pending + ")").size() == 2);
			eventually().until(() -> everywhere(pending).isEmpty());
			lease.assertHeld();
		}
		assertThat(everywhere("last_over_time(ALERTS{alertstate='firing'}[1h])")).isEmpty();
	}

	@Test
	@Order(2)
	void aThreadThatEndsWithItsLeaseAndALockThatRedisForgetsAreTold() {
		Instant start = Instant.now();
		new Thread(() -> locks(one).acquire(LockRequest.of("invoice"))).start();
		Lease forgotten = locks(two).acquire(LockRequest.of("ledger"));
		StringRedisTemplate redis = one.getBean(StringRedisTemplate.class);
		assertThat(redis.delete(redis.keys("*ledger"))).isOne();
		firesOnce("LockLeaseLost", "store='redis'", start);
		firesOnce("LockOwnerGone", "lock_name='invoice'", start);
		assertThat(forgotten.release()).isFalse();
	}

	@Test
	@Order(3)
	void aHolderThatHangsIsToldAndThenTheCallersThatStarve() {
		Instant start = Instant.now();
		LockRequest export = LockRequest.of("export").withWaitTime(Duration.ofSeconds(1));
		try (Lease lease = locks(one).acquire(export)) {
			traffic.add(locks(two), export);
			firesOnce("LockHolderHangs", "lock_name='export'", start);
			firesOnce("LockStarving", "lock_name='export'", start);
			lease.assertHeld();
		}
	}

	@Test
	@Order(4)
	void aJobThatIsAlwaysRefusedIsTold() {
		firesOnce("LockAlwaysRefused", "lock_name='nightly'", firstRefusal);
	}

	@Test
	@Order(5)
	void aLongOutageIsOnePageAndAWarningOfDegradedLocks() throws IOException {
		String pages = "ALERTS{severity='critical'}";
		eventually().until(() -> everywhere(pages).isEmpty());
		Instant start = Instant.now();
		whileRedisIsFrozen(() -> {
			firesOnce("LockStoreOut", "store='redis'", start);
			firesOnce("LockDegraded", "store='redis'", start);
			assertThat(everywhere(pages)).hasSize(byInterval.size());
		});
	}

	private static ConfigurableApplicationContext instance() throws IOException {
		return instances.start(new Class<?>[] { SeckillApplication.class }, directory.toRealPath().toString(),
				"distributed-lock.ttl=30s", "seckill.statistics-cron=-", "distributed-lock.locks.mail.on-outage=local",
				"distributed-lock.locks.report.leak-detection-threshold=30m",
				"distributed-lock.locks.export.leak-detection-threshold=1m");
	}

	private static LockTemplate locks(ConfigurableApplicationContext instance) {
		return instance.getBean(LockTemplate.class);
	}

	private static void whileRedisIsFrozen(Runnable meanwhile) throws IOException {
		Instances.whileFrozen(directory.toRealPath(), List.of("redis"), meanwhile);
	}

	/** Waits for an alert in each Prometheus, and logs when it first fired there. */
	private static void firesOnce(String alert, String label, Instant cause) {
		String first = "min_over_time(timestamp(ALERTS{alertstate='firing', alertname='%s', %s})[1h:1s])"
			.formatted(alert, label);
		byInterval.forEach((interval, prometheus) -> {
			List<JsonNode> fired = eventually().alias(alert)
				.until(() -> prometheus.now(first), (all) -> !all.isEmpty());
			assertThat(fired).hasSize(1);
			long seconds = Math.round(Double.parseDouble(fired.get(0).at("/value/1").asString()))
					- cause.getEpochSecond();
			assertThat(seconds).as("seconds from its cause to " + alert).isNotNegative();
			logger.info("{} fired after {} s, scraped each {} s", alert, seconds, interval.toSeconds());
		});
	}

	private static List<JsonNode> everywhere(String query) {
		return byInterval.values().stream().flatMap((prometheus) -> prometheus.now(query).stream()).toList();
	}

	private static ConditionFactory eventually() {
		return Awaitility.await().pollInterval(Duration.ofSeconds(2)).atMost(Duration.ofMinutes(20));
	}

}
