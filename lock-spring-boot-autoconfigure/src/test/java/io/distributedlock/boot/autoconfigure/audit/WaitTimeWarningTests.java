package io.distributedlock.boot.autoconfigure.audit;

import java.util.List;

import io.distributedlock.spring.DistributedLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests the warning about a wait time that a repeated annotation shortens.
 */
@ExtendWith(OutputCaptureExtension.class)
class WaitTimeWarningTests {

	@ParameterizedTest
	@CsvSource({ "unused=1, 20s for the lock 'company', lock 'account' has the default of 3s",
			"account.wait=500ms, 20s for the lock 'company', lock 'account' has a wait time of 500ms",
			"distributed-lock.locks.account.wait-time=1m, 1m for the lock 'account', lock 'company' has a wait time of 20s" })
	void warningNamesBothLocks(String property, String ineffective, String shortest, CapturedOutput output) {
		assertThat(warnings(output, Ledger.class, property)).singleElement()
			.asString()
			.contains("Ledger.book()", ineffective, shortest);
	}

	@ParameterizedTest
	@ValueSource(strings = { "account.wait=20s", "distributed-lock.locks.account.wait-time=20s",
			"distributed-lock.wait-time=1m" })
	void effectiveWaitTimeIsNotReported(String property, CapturedOutput output) {
		assertThat(warnings(output, Ledger.class, property)).isEmpty();
	}

	@Test
	void onlyLocksThatAreAlwaysAwaitedTogetherAreCompared(CapturedOutput output) {
		assertThat(warnings(output, Orders.class)).singleElement().asString().contains("sameCondition");
	}

	private static List<String> warnings(CapturedOutput output, Class<?> bean, String... properties) {
		AuditedApplications.runner()
			.withPropertyValues(properties)
			.withBean(bean)
			.run((context) -> assertThat(context).hasNotFailed());
		return output.getAll().lines().filter((line) -> line.contains("shortest wait time")).toList();
	}

	static class Ledger {

		@DistributedLock(name = "company", waitTime = "20s")
		@DistributedLock(name = "account", waitTime = "${account.wait:}")
		public void book() {
		}

	}

	static class Orders {

		@DistributedLock(name = "stock", waitTime = "20s")
		@DistributedLock(name = "order", key = "#id", waitTime = "0s", keepFor = "1m")
		public void duplicateCheck(String id) {
		}

		@DistributedLock(name = "stock", waitTime = "20s")
		@DistributedLock(name = "courier", condition = "#urgent")
		public void otherCondition(boolean urgent) {
		}

		@DistributedLock(name = "stock", waitTime = "20s", condition = "#urgent")
		@DistributedLock(name = "courier", condition = "#urgent")
		public void sameCondition(boolean urgent) {
		}

		@DistributedLock(name = "courier")
		public void otherMethod() {
		}

	}

}
