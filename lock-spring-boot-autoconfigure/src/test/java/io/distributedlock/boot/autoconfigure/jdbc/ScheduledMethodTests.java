package io.distributedlock.boot.autoconfigure.jdbc;

import io.distributedlock.LockStoreException;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.OnFailure;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.scheduling.annotation.Scheduled;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Tests that only scheduled methods retry while the connection pool is busy. */
@Tag("all")
class ScheduledMethodTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner().withBean(Reports.class);

	@Test
	void scheduledMethodWaitsForAConnection() {
		BusyPoolTests.withBusyPool(this.runner,
				(context) -> assertThat(context.getBean(Reports.class).nightly()).isEqualTo("done"));
	}

	@Test
	void otherMethodFails() {
		BusyPoolTests.withBusyPool(this.runner, (context) -> assertThatExceptionOfType(LockStoreException.class)
			.isThrownBy(context.getBean(Reports.class)::onRequest));
	}

	static class Reports {

		@Scheduled(cron = "0 0 2 * * *")
		@Scheduled(cron = "0 0 4 * * *")
		@DistributedLock(waitTime = "0s", minHold = "30s", renew = "Yes", onFailure = OnFailure.SKIP)
		public String nightly() {
			return "done";
		}

		@DistributedLock(waitTime = "0s")
		public void onRequest() {
		}

	}

}
