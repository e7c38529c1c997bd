package io.distributedlock.boot.autoconfigure.audit;

import java.util.List;
import java.util.concurrent.TimeUnit;

import io.distributedlock.LockMode;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.OnFailure;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.scheduling.annotation.Scheduled;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests the warning about a scheduled method with a plain lock.
 */
@ExtendWith(OutputCaptureExtension.class)
class ScheduledJobWarningTests {

	private final ApplicationContextRunner runner = AuditedApplications.runner();

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			cron=0 0 2 * * *    | minHold = "3240s"
			cron=0 */5 * * * *  | minHold = "270s"
			cron=*/10 * * * * * | minHold = "9s"
			rate=2              | minHold = "1800ms"
			rate=#{5 * 2}       | minHold = "9s"
			rate=PT2H           | minHold = "6480s", maxHold = "6480s"
			""")
	void warningSuggestsAttributesThatFitTheSchedule(String schedule, String period, CapturedOutput output) {
		this.runner.withBean(Plain.class).withPropertyValues("job." + schedule).run((context) -> {
			assertThat(context).hasNotFailed();
			assertThat(warnings(output)).singleElement()
				.asString()
				.contains("Plain.run()", "'job'", "waitTime = \"0s\", " + period + ", onFailure = OnFailure.SKIP.");
		});
	}

	@ParameterizedTest
	@CsvSource({ "cron=0 * * * * *, 1", "rate=60, 0" })
	void zeroWaitTimeIsReportedOnlyForACronJob(String schedule, int expected, CapturedOutput output) {
		this.runner.withBean(Plain.class)
			.withPropertyValues("job." + schedule, "distributed-lock.locks.job.wait-time=0s")
			.run((context) -> {
				assertThat(context).hasNotFailed();
				assertThat(warnings(output)).hasSize(expected).noneMatch((line) -> line.contains("LocalDate"));
			});
	}

	@Test
	void suggestedKeyOfADailyJobSkipsASecondRun(CapturedOutput output) {
		this.runner.withBean(Daily.class).run((context) -> {
			assertThat(warnings(output)).singleElement()
				.asString()
				.contains("key = \"" + Daily.KEY + "\", keepFor = \"36h\"");
			Daily job = context.getBean(Daily.class);
			assertThat(job.corrected()).matches("corrected:\\d{4}-\\d\\d-\\d\\d").isNotEqualTo(job.corrected());
		});
	}

	@Test
	void suggestedAttributesSkipASecondRun(CapturedOutput output) {
		this.runner.withBean(Corrected.class).run((context) -> {
			assertThat(context.getBean(Corrected.class).run()).isEqualTo("ran");
			assertThat(context.getBean(Corrected.class).run()).isNull();
			assertThat(warnings(output)).isEmpty();
		});
	}

	@ParameterizedTest
	@ValueSource(strings = { "job.cron=-", "job.cron=#{@missing.cron}", "distributed-lock.locks.job.wait-time=3s",
			"distributed-lock.locks.job.min-hold=5s", "distributed-lock.locks.job.keep=true",
			"distributed-lock.locks.job.keep-for=5s", "distributed-lock.min-hold=5s" })
	void propertyPreventsTheWarning(String property, CapturedOutput output) {
		this.runner.withBean(Plain.class).withPropertyValues("job.cron=0 * * * * *", property).run((context) -> {
			assertThat(context).hasNotFailed();
			assertThat(warnings(output)).isEmpty();
		});
	}

	@Test
	void attributePreventsTheWarning(CapturedOutput output) {
		this.runner.withBean(Deliberate.class).run((context) -> {
			assertThat(context).hasNotFailed();
			assertThat(warnings(output)).isEmpty();
		});
	}

	private static List<String> warnings(CapturedOutput output) {
		return output.getAll().lines().filter((line) -> line.contains("is scheduled on every instance")).toList();
	}

	static class Plain {

		@Scheduled(cron = "${job.cron:}", fixedRateString = "${job.rate:}", timeUnit = TimeUnit.SECONDS)
		@DistributedLock(name = "job")
		public void run() {
		}

	}

	static class Corrected {

		@Scheduled(fixedRateString = "PT2H")
		@DistributedLock(name = "job", waitTime = "0s", minHold = "6480s", maxHold = "6480s",
				onFailure = OnFailure.SKIP)
		public String run() {
			return "ran";
		}

	}

	static class Daily {

		static final String KEY = "T(java.time.LocalDate).now(T(java.time.ZoneId).of('Asia/Tokyo'))";

		@Scheduled(cron = "0 0 2 * * *", zone = "Asia/Tokyo")
		@DistributedLock(name = "plain", waitTime = "0s", onFailure = OnFailure.SKIP)
		public void plain() {
		}

		@Scheduled(cron = "0 0 2 * * *", zone = "Asia/Tokyo")
		@DistributedLock(name = "corrected", waitTime = "0s", key = KEY, keepFor = "36h", onFailure = OnFailure.SKIP)
		public String corrected() {
			return AuditedApplications.heldLocks().get(0);
		}

	}

	static class Deliberate {

		@Scheduled(fixedRate = 60_000)
		@DistributedLock(name = "waits", waitTime = "3s")
		public void waits() {
		}

		@Scheduled(fixedRate = 60_000)
		@DistributedLock(name = "reads", mode = LockMode.READ)
		public void reads() {
		}

		@Scheduled(fixedRate = 60_000)
		@DistributedLock(name = "permits", permits = "2")
		public void permits() {
		}

		@Scheduled(fixedRate = 60_000)
		@DistributedLock(name = "data")
		@DistributedLock(name = "job", minHold = "50s")
		public void several() {
		}

	}

}
