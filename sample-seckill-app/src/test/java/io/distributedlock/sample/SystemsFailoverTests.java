package io.distributedlock.sample;

import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

import javax.sql.DataSource;

import io.distributedlock.LockInspector;
import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockKey;
import jakarta.servlet.Filter;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

/**
 * Each system over two instances, one of which is killed in the middle.
 * {@code -Dlock.test.store=jdbc} chooses another store, and {@code -Dlock.test.full=true}
 * the sizes of the figures in the docs.
 */
@Tag("all")
class SystemsFailoverTests {

	private static final boolean FULL = Boolean.getBoolean("lock.test.full");

	private static final Duration PATIENCE = Duration.ofMinutes(1);

	private static final String SERVERS = "target/test-cluster";

	private static final String[] PROPERTIES = {
			"distributed-lock.store=" + System.getProperty("lock.test.store", "redis"), "distributed-lock.ttl=3s",
			"seckill.statistics-cron=* * * * * *" };

	private static final Instances instances = new Instances();

	private static ConfigurableApplicationContext application;

	private static Client survivor;

	private static final AtomicInteger requestsUntilKill = new AtomicInteger();

	private static volatile InstanceProcess victim;

	@BeforeAll
	static void startSurvivor() {
		application = instances.start(new Class<?>[] { SeckillApplication.class, Trigger.class }, SERVERS, PROPERTIES);
		survivor = Instances.client(application);
	}

	@AfterAll
	static void stopSurvivor() {
		instances.close();
	}

	@AfterEach
	void killVictim() {
		if (victim != null) {
			victim.kill();
		}
	}

	@ParameterizedTest
	@MethodSource("stages")
	void theStockIsSoldToTheLastItemAlsoWhatTheDeadInstanceHadTaken(int stage) throws IOException {
		int stock = FULL ? 5000 : 1000;
		Proofs.Report report = killDuring("flash-sale/" + stage, stock, stock / 2);
		assertThat(report.figure("Orders")).isEqualTo(stock);
		assertThat(report.figure("Preallocated sales") > 0).isEqualTo(stage == 4);
	}

	static IntStream stages() {
		return FULL ? IntStream.of(3, 4, 3, 4, 3, 4) : IntStream.of(4);
	}

	@Test
	void sagasOfTheDeadInstanceAreLedToTheirEnd() throws IOException {
		int sagas = 500;
		long resumed = 0;
		for (int run = 0; run < (FULL ? 10 : 1); run++) {
			resumed += killDuring("saga/locked", sagas, sagas / 2).figure("Resumed by the recovery job");
		}
		assertThat(resumed).isPositive();
	}

	@Test
	void transfersConserveMoneyAndAreAllAudited() throws IOException {
		int transfers = FULL ? 10_000 : 400;
		assertThat(killDuring("transfer/locked", transfers, transfers / 2).figure("Audit rows")).isEqualTo(transfers);
	}

	@Test
	void formsThatGotNoAnswerAndAreSentAgainMakeOneOrder() throws IOException {
		assertThat(killDuring("double-submit/locked", 250, 250).figure("Orders")).isEqualTo(250);
	}

	@Test
	void whatTheDeadInstanceHasAdmittedStillCounts() throws IOException {
		assertThat(killDuring("rate-limit/locked", 1000, 500).figure("Accepted")).isEqualTo(100);
	}

	@Test
	void aDeathAmongPriceChangesLeavesNoOldPriceInTheCache() throws IOException {
		int callers = FULL ? 1000 : 500;
		assertThat(killDuring("cache/locked", callers, callers * 3 / 2).figure("Stale prices returned")).isZero();
	}

	@Test
	void theJobOfTheDeadInstanceIsTakenOver() throws IOException, SQLException {
		LockInspector locks = application.getBean(LockInspector.class);
		assumeThat(locks.stores().get(0)).as("store that can clear a kept key").isIn("redis", "jdbc");
		Client worker = startVictim();
		JdbcClient jdbc = application.getBean(JdbcClient.class);
		LocalDate day = LocalDate.now(ZoneOffset.UTC).minusDays(2);
		Callable<Integer> reports = () -> jdbc.sql("SELECT count(*) FROM daily_statistics WHERE day = ?")
			.param(day)
			.query(Integer.class)
			.single();
		ThreadPoolTaskScheduler scheduler = application.getBean(ThreadPoolTaskScheduler.class);
		// So that it is the victim that gets the job, and cannot finish it.
		CompletableFuture<Void> paused = new CompletableFuture<>();
		scheduler.stop(() -> paused.complete(null));
		paused.join();
		try (Connection blocker = application.getBean(DataSource.class).getConnection();
				Statement statement = blocker.createStatement()) {
			blocker.setAutoCommit(false);
			statement.execute("LOCK TABLE purchase");
			jdbc.sql("DELETE FROM daily_statistics WHERE day = ?").param(day).update();
			LockKey key = LockKey.of("daily-statistics", day);
			Awaitility.await().atMost(PATIENCE).until(() -> {
				locks.find(key, null).map(StoredLock::period).ifPresent((kept) -> locks.clearKeptKey(key, null, kept));
				return worker.get("/actuator/locks").as(200).get("held").toString().contains(day.toString());
			});
			victim.kill();
			blocker.rollback();
		}
		finally {
			scheduler.start();
		}
		assertThat(Awaitility.await().atMost(PATIENCE).until(reports, (count) -> count > 0)).isOne();
	}

	private Proofs.Report killDuring(String proof, int size, int afterRequests) throws IOException {
		startVictim();
		// Every other request comes to the survivor.
		requestsUntilKill.set(afterRequests / 2);
		Proofs.Report report = Proofs.run(survivor, proof, size).assertHoldsOverTwoInstances();
		assertThat(report.json().get("retries").has("no-answer")).as("the death has cut off requests").isTrue();
		return report;
	}

	private Client startVictim() throws IOException {
		requestsUntilKill.set(0);
		victim = new InstanceProcess(Instances.arguments(SERVERS, PROPERTIES));
		return victim.awaitJoining(survivor);
	}

	/** Kills from within a request, so that the proof cannot have ended before. */
	@Configuration(proxyBeanMethods = false)
	static class Trigger {

		@Bean
		Filter killingFilter() {
			return (request, response, chain) -> {
				if (requestsUntilKill.decrementAndGet() == 0) {
					victim.kill();
				}
				chain.doFilter(request, response);
			};
		}

	}

}
