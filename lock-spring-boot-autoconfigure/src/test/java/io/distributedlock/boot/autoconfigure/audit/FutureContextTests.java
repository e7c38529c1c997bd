package io.distributedlock.boot.autoconfigure.audit;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import io.distributedlock.spring.DistributedLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.task.TaskDecorator;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.context.SecurityContextHolder;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests which values of the caller reach a locked method that returns a future.
 */
class FutureContextTests {

	private static final ThreadLocal<String> TENANT = new ThreadLocal<>();

	private static final ThreadLocal<String> TRACE = new ThreadLocal<>();

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(MemoryLockStoreAutoConfiguration.class, DistributedLockAutoConfiguration.class, DistributedLockAspectAutoConfiguration.class))
		.withPropertyValues("distributed-lock.store=memory")
		.withBean(Reports.class)
		.withBean("tracing", TaskDecorator.class, () -> copying(TRACE));

	@AfterEach
	void clear() {
		TENANT.remove();
		TRACE.remove();
		SecurityContextHolder.clearContext();
	}

	@Test
	void decoratorWithAnotherNameDoesNotSatisfyTheAudit() {
		this.runner.run((context) -> assertThat(AuditedApplications.errors(context)).contains("@Bean(defaultCandidate = false) TaskDecorator lockTaskDecorator()"));
	}

	@Test
	void methodReceivesTheValuesOfAllDecoratorsAndTheUser() {
		this.runner.withUserConfiguration(Remedy.class).run((context) -> {
			Reports reports = context.getBean(Reports.class);
			TENANT.set("red");
			TRACE.set("t1");
			SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken("ann", ""));
			assertThat(reports.caller().join()).containsExactly("red", "t1", "ann");
			clear();
			assertThat(reports.caller().join()).containsOnlyNulls();
		});
	}

	@Test
	void remedyLeavesTheDecoratorOfOtherExecutorsUnique() {
		this.runner.withUserConfiguration(Remedy.class).withBean(OtherExecutor.class)
			.run((context) -> assertThat(context.getBean(OtherExecutor.class).decorators().getIfUnique()).isSameAs(context.getBean("tracing")));
	}

	private static TaskDecorator copying(ThreadLocal<String> variable) {
		return (task) -> {
			String value = variable.get();
			return () -> {
				variable.set(value);
				try {
					task.run();
				}
				finally {
					variable.remove();
				}
			};
		};
	}

	record OtherExecutor(ObjectProvider<TaskDecorator> decorators) {
	}

	@Configuration(proxyBeanMethods = false)
	static class Remedy {

		@Bean(defaultCandidate = false)
		TaskDecorator lockTaskDecorator() {
			return copying(TENANT);
		}

	}

	static class Reports {

		@DistributedLock(name = "report")
		public CompletableFuture<List<String>> caller() {
			Authentication user = SecurityContextHolder.getContext().getAuthentication();
			return CompletableFuture.completedFuture(Arrays.asList(TENANT.get(), TRACE.get(), (user != null) ? user.getName() : null));
		}

	}

}
