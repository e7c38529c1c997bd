package io.distributedlock.boot.autoconfigure;

import io.distributedlock.boot.autoconfigure.audit.AuditedApplications;
import io.distributedlock.spring.DistributedLock;
import org.junit.jupiter.api.Test;

import org.springframework.transaction.annotation.Transactional;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for placeholders in the {@code @Transactional} annotation of a locked method.
 */
class TransactionPlaceholderTests {

	@Test
	void timeoutMayBeAPlaceholder() {
		AuditedApplications.runner()
			.withBean(Payments.class)
			.run((context) -> assertThat(context.getBean(Payments.class).pay()).isEqualTo("paid"));
	}

	static class Payments {

		@Transactional(timeoutString = "${payment.timeout:5}")
		@DistributedLock(name = "payment", keepFor = "5s")
		String pay() {
			return "paid";
		}

	}

}
