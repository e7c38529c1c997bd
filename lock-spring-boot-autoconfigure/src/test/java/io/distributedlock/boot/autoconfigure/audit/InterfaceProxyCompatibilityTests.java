package io.distributedlock.boot.autoconfigure.audit;

import io.distributedlock.LockContext;
import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.memory.MemoryLockStoreAutoConfiguration;
import io.distributedlock.spring.DistributedLock;
import org.junit.jupiter.api.Test;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static org.assertj.core.api.Assertions.assertThat;

class InterfaceProxyCompatibilityTests {

	@Test
	void beanThatReleasesDoNotProxyIsLockedAndStillInjectableByItsClass() {
		new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(MemoryLockStoreAutoConfiguration.class,
					DistributedLockAutoConfiguration.class, DistributedLockAspectAutoConfiguration.class))
			.withPropertyValues("distributed-lock.store=memory", "spring.aop.proxy-target-class=false")
			.withBean(CornerShop.class)
			.withBean(Customer.class)
			.run((context) -> assertThat(context.getBean(Customer.class).shop().isLocked()).isTrue());
	}

	interface Selling {

		@DistributedLock(name = "stock")
		boolean isLocked();

	}

	interface Shop extends Selling {

	}

	static class CornerShop implements Shop {

		@Override
		public boolean isLocked() {
			return LockContext.current("stock").isPresent();
		}

	}

	record Customer(CornerShop shop) {
	}

}
