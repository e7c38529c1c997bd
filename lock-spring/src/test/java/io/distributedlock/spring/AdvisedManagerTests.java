package io.distributedlock.spring;

import java.util.List;

import io.distributedlock.Lease;
import io.distributedlock.LockLostException;
import io.distributedlock.LockRequest;
import io.distributedlock.hook.Internals;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.CallbackPreferringPlatformTransactionManager;
import org.springframework.transaction.support.TransactionCallback;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * Tests the guard on transaction managers that accept no listener.
 */
class AdvisedManagerTests extends TransactionFixture {

	private final PlatformTransactionManager plain = advise(this.manager);

	private final PlatformTransactionManager callbacks = advise(new CallbackManager());

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void transactionCommitsOnlyWhileItsLockIsHeld(boolean prefersCallbacks) {
		TransactionTemplate template = new TransactionTemplate(prefersCallbacks ? this.callbacks : this.plain);
		Lease lease = this.engine.acquire(LockRequest.of("stock"));
		assertThat(template.<String>execute((status) -> "result")).isEqualTo("result");
		loseLock();
		assertThatExceptionOfType(LockLostException.class).isThrownBy(() -> template.execute((status) -> "result"));
		template.executeWithoutResult(TransactionStatus::setRollbackOnly);
		lease.release();
		assertThat(this.events).containsExactly("commit", "rollback", "rollback");
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void callAfterACommitHasItsOwnCommitBeforeTheRelease(boolean prefersCallbacks) {
		new TransactionTemplate(prefersCallbacks ? this.callbacks : this.plain)
			.executeWithoutResult((status) -> afterCommit(() -> this.shop.buy(this::work)));
		assertThat(this.events).containsExactly("commit", "commit", "work", "commit", "release");
	}

	@Test
	void nestedTransactionRollsBackToItsSavepointAfterALoss() {
		TransactionTemplate nested = new TransactionTemplate(this.plain);
		nested.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
		TransactionStatus outer = this.plain.getTransaction(null);
		Lease lease = this.engine.acquire(Internals.ACCESS.asManaged(LockRequest.of("stock")));
		Throwable failure = catchThrowable(() -> nested.executeWithoutResult((status) -> loseLock()));
		lease.release();
		this.plain.commit(outer);
		assertThat(failure).isInstanceOf(LockLostException.class);
		assertThat(this.events).containsExactly("rollback", "commit");
	}

	@Test
	void otherMethodsOfTheManagerAreUnaffected() {
		assertThat(this.plain).hasToString(this.manager.toString());
	}

	private PlatformTransactionManager advise(PlatformTransactionManager target) {
		this.manager.setTransactionExecutionListeners(List.of());
		ProxyFactory factory = new ProxyFactory(target);
		factory.addAdvice(this.guard.advice());
		return (PlatformTransactionManager) factory.getProxy();
	}

	private final class CallbackManager implements CallbackPreferringPlatformTransactionManager {

		@Override
		public <T> T execute(TransactionDefinition definition, TransactionCallback<T> callback) {
			return new TransactionTemplate(AdvisedManagerTests.this.manager).execute(callback);
		}

		@Override
		public TransactionStatus getTransaction(TransactionDefinition definition) {
			throw new UnsupportedOperationException();
		}

		@Override
		public void commit(TransactionStatus status) {
			throw new UnsupportedOperationException();
		}

		@Override
		public void rollback(TransactionStatus status) {
			throw new UnsupportedOperationException();
		}

	}

}
