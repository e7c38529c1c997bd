package io.distributedlock.boot.autoconfigure.audit;

import io.distributedlock.LockContext;
import io.distributedlock.LockKey;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.spring.DistributedLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.scheduling.annotation.Scheduled;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * Tests for calls through {@code this} that resemble those that only cause a warning.
 */
class DefiniteCallTests {

	@ParameterizedTest
	@ValueSource(classes = { OtherTemplate.class, OtherAssertion.class, StepOfAnUnlockedMethod.class,
			ScheduledStep.class, PassedCondition.class, FallbackOfAnotherLock.class, OtherKeyOfTheClass.class })
	void callFailsStartup(Class<?> bean) {
		AuditedApplications.runner()
			.withBean(bean)
			.run((context) -> assertThat(AuditedApplications.errors(context))
				.contains(bean.getSimpleName() + ".mistake(", "does not acquire the lock 'stock'"));
	}

	@Test
	void suggestedAssertionStartsAndRejectsACallerWithoutTheLock() {
		AuditedApplications.runner()
			.withBean(OtherAssertion.class)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContaining("write LockContext.assertHeld(\"stock\") before the call"));
		AuditedApplications.runner()
			.withPropertyValues(AuditedApplications.STRICT)
			.withBean(Asserting.class)
			.run((context) -> {
				Asserting shop = context.getBean(Asserting.class);
				context.getBean(LockTemplate.class)
					.executeWithoutResult(LockRequest.of("stock", "tea"), (lease) -> shop.byName("tea"));
				assertThatIllegalStateException().isThrownBy(() -> shop.byName("tea"));
			});
	}

	@Test
	void initialValueOfAVariableIsNotRegardedAsTheKey() {
		AuditedApplications.runner().withBean(Compensating.class).run((context) -> assertThat(context).hasNotFailed());
	}

	static class Compensating {

		@DistributedLock(name = "order", key = "#id")
		public void placeWithInt(int id, Runnable payment) {
			int reserved = 0;
			try {
				reserved = id;
				payment.run();
			}
			catch (RuntimeException ex) {
				if (reserved != 0) {
					cancel(reserved);
				}
			}
		}

		@DistributedLock(name = "order", key = "#id")
		public void place(long id, Runnable payment) {
			long reserved = 0;
			try {
				reserved = id;
				payment.run();
			}
			catch (RuntimeException ex) {
				if (reserved != 0) {
					cancel(reserved);
				}
			}
		}

		@DistributedLock(name = "order", key = "#id")
		public void cancel(long id) {
		}

	}

	static class Shop {

		@DistributedLock(name = "stock", key = "#sku")
		public void sell(String sku) {
		}

	}

	static class Asserting extends Shop {

		public void byName(String sku) {
			LockContext.assertHeld("stock");
			sell(sku);
		}

		public void byKey(String sku) {
			LockContext.assertHeld(LockKey.of("stock", sku));
			sell(sku);
		}

	}

	static class OtherTemplate extends Shop {

		public void mistake(LockTemplate locks, String sku) {
			locks.executeWithoutResult(LockRequest.of("order", sku), (lease) -> sell(sku));
		}

	}

	static class OtherAssertion extends Shop {

		public void mistake(String sku) {
			LockContext.assertHeld("order");
			sell(sku);
		}

	}

	static class StepOfAnUnlockedMethod extends Shop {

		@DistributedLock(name = "stock", key = "#sku")
		public void order(String sku) {
			step(sku);
		}

		public void step(String sku) {
			sell(sku);
		}

		public void mistake(String sku) {
			step(sku);
		}

	}

	static class ScheduledStep extends Shop {

		@DistributedLock(name = "stock", key = "'tea'")
		public void order() {
			mistake();
		}

		@Scheduled(fixedDelay = 1000)
		public void mistake() {
			sell("tea");
		}

	}

	static class PassedCondition {

		@DistributedLock(name = "stock", key = "#sku", condition = "#sku != null")
		public void sell(String sku) {
		}

		public void mistake(String sku) {
			sell(sku);
		}

	}

	static class FallbackOfAnotherLock extends Shop {

		@DistributedLock(name = "order", key = "#sku", fallback = "mistake")
		public void order(String sku) {
		}

		private void mistake(String sku) {
			sell(sku);
		}

	}

	@DistributedLock(name = "stock", key = "#p0")
	static class OtherKeyOfTheClass {

		public void sell(String sku) {
		}

		public void mistake(String sku, String gift) {
			sell(gift);
		}

	}

}
