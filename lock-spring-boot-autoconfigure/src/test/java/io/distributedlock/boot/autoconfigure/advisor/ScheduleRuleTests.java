package io.distributedlock.boot.autoconfigure.advisor;

import io.distributedlock.boot.autoconfigure.audit.AuditedApplications;
import io.distributedlock.spring.DistributedLock;
import org.junit.jupiter.api.Test;

import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link ScheduleRule}.
 */
class ScheduleRuleTests {

	@Test
	void minHoldThatEqualsTheIntervalIsReportedExceptForAFixedDelay() {
		AuditedApplications.runner().withBean(Jobs.class).run((context) -> {
			Findings findings = new Findings();
			ScheduleRule.check(context, findings);
			assertThat(findings.found()).extracting(Finding::subject)
				.containsExactlyInAnyOrder("cron", "rate", "short-delay");
		});
	}

	@EnableScheduling
	static class Jobs {

		@Scheduled(cron = "0 * * * * *")
		@DistributedLock(name = "cron", minHold = "1m")
		public void cron() {
		}

		@Scheduled(fixedRate = 60_000, initialDelay = 60_000)
		@DistributedLock(name = "rate", minHold = "1m")
		public void rate() {
		}

		@Scheduled(fixedRate = 61_000, initialDelay = 60_000)
		@DistributedLock(name = "slow-rate", minHold = "1m")
		public void slowRate() {
		}

		@Scheduled(fixedDelay = 60_000, initialDelay = 60_000)
		@DistributedLock(name = "delay", minHold = "1m")
		public void delay() {
		}

		@Scheduled(fixedDelay = 59_000, initialDelay = 60_000)
		@DistributedLock(name = "short-delay", minHold = "1m")
		public void shortDelay() {
		}

	}

}
