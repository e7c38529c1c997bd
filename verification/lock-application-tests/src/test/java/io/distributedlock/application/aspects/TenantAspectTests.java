package io.distributedlock.application.aspects;

import io.distributedlock.LockContext;
import io.distributedlock.LockTenantResolver;
import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.DistributedLockAdvisor;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.annotation.Order;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * Tests what the manual states about an aspect that sets the tenant.
 */
@Tag("long")
class TenantAspectTests {

	private static final ThreadLocal<String> tenant = new ThreadLocal<>();

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(AopAutoConfiguration.class, MemoryLockStoreAutoConfiguration.class,
				DistributedLockAutoConfiguration.class, DistributedLockAspectAutoConfiguration.class))
		.withPropertyValues("distributed-lock.store=memory")
		.withBean(LockTenantResolver.class, () -> tenant::get)
		.withBean(Invoices.class);

	@Test
	void aspectWithoutOrderSetsTheTenantTooLate() {
		this.runner.withBean(TenantAspect.class).run((context) -> {
			Invoices invoices = context.getBean(Invoices.class);
			assertThatIllegalStateException().isThrownBy(() -> invoices.send(42)).withMessageContaining("tenant");
		});
	}

	@Test
	void orderedAspectSetsTheTenantOfTheLock() {
		this.runner.withBean(OrderedTenantAspect.class)
			.run((context) -> assertThat(context.getBean(Invoices.class).send(42)).contains("acme"));
	}

	static class Invoices {

		@DistributedLock(name = "invoice", key = "#id")
		public String send(long id) {
			return LockContext.current("invoice").orElseThrow().key().id();
		}

	}

	@Aspect
	static class TenantAspect {

		@Around("execution(* *..TenantAspectTests.Invoices.send(..))")
		public Object withTenant(ProceedingJoinPoint call) throws Throwable {
			tenant.set("acme");
			try {
				return call.proceed();
			}
			finally {
				tenant.remove();
			}
		}

	}

	@Aspect
	@Order(DistributedLockAdvisor.ORDER - 1)
	static class OrderedTenantAspect extends TenantAspect {

	}

}
