package io.distributedlock.boot.autoconfigure.transaction;

import java.util.ArrayList;
import java.util.List;

import com.baomidou.dynamic.datasource.annotation.DSTransactional;
import com.baomidou.dynamic.datasource.aop.DynamicDataSourceAnnotationAdvisor;
import com.baomidou.dynamic.datasource.aop.DynamicLocalTransactionInterceptor;
import com.baomidou.dynamic.datasource.tx.DsPropagation;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.audit.AuditedApplications;
import io.distributedlock.spring.DistributedLock;
import org.apache.seata.core.context.RootContext;
import org.apache.seata.core.model.BranchType;
import org.apache.seata.spring.annotation.GlobalTransactional;
import org.apache.seata.tm.api.transaction.Propagation;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import org.springframework.aop.Advisor;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.transaction.IllegalTransactionStateException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests locks inside the transactions of dynamic-datasource and Seata.
 */
class ForeignTransactionsTests {

	private final ApplicationContextRunner runner = AuditedApplications.runner()
		.withBean("dynamicTransactions", Advisor.class,
				() -> new DynamicDataSourceAnnotationAdvisor(new DynamicLocalTransactionInterceptor(true),
						DSTransactional.class),
				(definition) -> definition.setRole(BeanDefinition.ROLE_INFRASTRUCTURE))
		.withBean(Shop.class);

	private final List<List<String>> calls = new ArrayList<>();

	@AfterEach
	void leaveGlobalTransaction() {
		RootContext.unbind();
		RootContext.unbindBranchType();
	}

	@Test
	void everyWayToLockIsRejectedInsideATransactionOfDynamicDatasource() {
		this.runner.run((context) -> {
			Shop shop = context.getBean(Shop.class);
			LockTemplate locks = context.getBean(LockTemplate.class);
			LockRequest request = LockRequest.of("stock");
			List<Runnable> ways = List.of(() -> shop.locked(this::work), () -> shop.lockedTransaction(this::work),
					() -> locks.executeWithoutResult(request, (lease) -> work()), () -> locks.acquire(request),
					() -> locks.tryAcquire(request), () -> locks.asLock(request).lock());
			ways.forEach((way) -> assertRejected(() -> shop.transaction(way), "@DSTransactional"));
			assertThat(this.calls).isEmpty();
		});
	}

	@Test
	void lockThatPrecedesTheTransactionCanBeReentered() {
		this.runner.run((context) -> {
			Shop shop = context.getBean(Shop.class);
			shop.locked(() -> shop.transaction(() -> shop.locked(this::work)));
			shop.lockedTransaction(() -> shop.locked(this::work));
			assertThat(this.calls).hasSize(2).allSatisfy((held) -> assertThat(held).contains("stock"));
		});
	}

	@Test
	void callsThatDoNotDependOnTheTransactionAreAccepted() {
		this.runner.run((context) -> {
			Shop shop = context.getBean(Shop.class);
			shop.transaction(() -> {
				shop.withoutTransaction(() -> shop.locked(this::work));
				shop.lockedSeparately(this::work);
				shop.limited(this::work);
			});
			assertThat(this.calls).hasSize(3);
		});
	}

	@Test
	void exclusiveLockIsRejectedInSeatasXaMode() {
		this.runner.run((context) -> {
			Shop shop = context.getBean(Shop.class);
			joinGlobalTransaction(BranchType.XA);
			assertRejected(() -> shop.locked(this::work), "Seata in XA mode");
			shop.limited(this::work);
			shop.lockedSeparately(this::work);
			assertThat(this.calls).hasSize(2);
		});
	}

	@ParameterizedTest
	@EnumSource(names = { "AT", "TCC", "SAGA" })
	void lockIsAcceptedIfSeataCommitsEachBranch(BranchType mode) {
		this.runner.run((context) -> {
			joinGlobalTransaction(mode);
			context.getBean(Shop.class).locked(this::work);
			assertThat(this.calls).containsExactly(List.of("stock"));
		});
	}

	@Test
	void keepForIsRejectedInSeatasAtMode() {
		this.runner.run((context) -> {
			joinGlobalTransaction(BranchType.AT);
			assertRejected(() -> context.getBean(Shop.class).once(this::work), "Seata in AT mode");
			assertThat(this.calls).isEmpty();
		});
	}

	/** Does what Seata does when a request carries the id of a global transaction. */
	private static void joinGlobalTransaction(BranchType mode) {
		RootContext.bind("127.0.0.1:8091:1");
		RootContext.bindBranchType(mode);
	}

	private static void assertRejected(Runnable call, String transaction) {
		assertThatExceptionOfType(IllegalTransactionStateException.class).isThrownBy(call::run)
			.withMessageContainingAll("inside a transaction of " + transaction, "Move the lock");
	}

	private void work() {
		this.calls.add(AuditedApplications.heldLocks());
	}

	static class Shop {

		@DSTransactional
		public void transaction(Runnable work) {
			work.run();
		}

		@DSTransactional(propagation = DsPropagation.NOT_SUPPORTED)
		public void withoutTransaction(Runnable work) {
			work.run();
		}

		@DistributedLock(name = "stock")
		public void locked(Runnable work) {
			work.run();
		}

		@DistributedLock(name = "stock")
		@DSTransactional
		public void lockedTransaction(Runnable work) {
			work.run();
		}

		@DistributedLock(name = "stock")
		@DSTransactional(propagation = DsPropagation.REQUIRES_NEW)
		@GlobalTransactional(propagation = Propagation.REQUIRES_NEW)
		public void lockedSeparately(Runnable work) {
			work.run();
		}

		@DistributedLock(name = "partner", permits = "3")
		public void limited(Runnable work) {
			work.run();
		}

		@DistributedLock(name = "payment", keepFor = "1m")
		public void once(Runnable work) {
			work.run();
		}

	}

}
