package io.distributedlock.boot.autoconfigure.transaction;

import io.distributedlock.boot.autoconfigure.DistributedLockTransactionAutoConfiguration;
import io.distributedlock.boot.autoconfigure.audit.AuditedApplications;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.DistributedLockAdvisor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests the messages about a transaction whose advice precedes the lock.
 */
@ExtendWith(OutputCaptureExtension.class)
class TransactionOrderTests {

	private static final String ORDER = "Remove the order of @EnableTransactionManagement";

	private static final String PLACEMENT = "put the same lock on the method";

	private static final String REJECT = "distributed-lock.transaction.on-active-transaction=reject";

	private final ApplicationContextRunner runner = AuditedApplications.runner()
		.withConfiguration(AutoConfigurations.of(DistributedLockTransactionAutoConfiguration.class))
		.withBean(Accounts.class)
		.withBean(JdbcTransactionManager.class,
				() -> new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));

	@Test
	void warningNamesTheOrderInsteadOfThePlacement(CapturedOutput output) {
		this.runner.withUserConfiguration(First.class).run((context) -> context.getBean(Accounts.class).deposit());
		assertThat(output).contains(ORDER).doesNotContain(PLACEMENT);
	}

	@Test
	void rejectionNamesTheOrder() {
		this.runner.withUserConfiguration(First.class)
			.withPropertyValues(REJECT)
			.run((context) -> assertThatExceptionOfType(IllegalTransactionStateException.class)
				.isThrownBy(context.getBean(Accounts.class)::deposit)
				.withMessageContaining(ORDER));
	}

	@Test
	void suggestedOrderWorksAndIsNotBlamed() {
		this.runner.withUserConfiguration(Suggested.class).withPropertyValues(REJECT).run((context) -> {
			context.getBean(Accounts.class).deposit();
			new TransactionTemplate(context.getBean(JdbcTransactionManager.class))
				.executeWithoutResult((status) -> assertThatExceptionOfType(IllegalTransactionStateException.class)
					.isThrownBy(context.getBean(Accounts.class)::deposit)
					.withMessageContaining(PLACEMENT)
					.withMessageNotContaining("EnableTransactionManagement"));
		});
	}

	@Configuration(proxyBeanMethods = false)
	@EnableTransactionManagement(order = 0)
	static class First {

	}

	@Configuration(proxyBeanMethods = false)
	@EnableTransactionManagement(order = DistributedLockAdvisor.ORDER + 1)
	static class Suggested {

	}

	static class Accounts {

		@Transactional
		@DistributedLock(name = "account")
		public void deposit() {
		}

	}

}
