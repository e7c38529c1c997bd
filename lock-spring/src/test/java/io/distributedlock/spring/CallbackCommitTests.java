package io.distributedlock.spring;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

import io.distributedlock.LockLostException;
import io.distributedlock.spring.transaction.OnActiveTransaction;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

import org.springframework.core.PriorityOrdered;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * Tests locks around and inside the callbacks of a transaction. A locked call in such a
 * callback first ends what earlier callbacks have done, which is the second commit.
 */
class CallbackCommitTests extends TransactionFixture {

	private Throwable failure;

	@Test
	void lockIsReleasedAfterCallbacksThatOtherCallbacksRegister() throws Throwable {
		TransactionStatus transaction = begin();
		this.shop.buy(NOTHING);
		afterCompletion(this::work);
		afterCommit(() -> afterCompletion(this::work));
		this.manager.commit(transaction);
		assertThat(this.events).containsExactly("commit", "work", "work", "release");
	}

	@Test
	void callAfterACommitHasItsOwnCommitBeforeTheRelease() {
		this.shop = shop(OnActiveTransaction.REJECT);
		commitAndThen(() -> this.shop.payWithoutAnnotation("a", () -> this.shop.payWithoutAnnotation("b", this::work)));
		assertThat(this.failure).isNull();
		assertThat(this.events).containsExactly("commit", "commit", "work", "commit", "release", "release");
		assertThat(this.log.containing("WARN")).isEmpty();
	}

	@Test
	void callInTheFirstCallbackHasItsOwnCommitToo() {
		TransactionStatus transaction = begin();
		TransactionSynchronizationManager.registerSynchronization(new EarlyCallback());
		this.manager.commit(transaction);
		assertThat(this.events).containsExactly("commit", "commit", "work", "commit", "release");
	}

	@Test
	void callInANewTransactionOfACallbackUsesThatTransaction() {
		commitAndThen(() -> {
			TransactionStatus inner = begin(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
			this.shop.buy(this::work);
			this.manager.commit(inner);
		});
		assertThat(this.events).containsExactly("commit", "work", "commit", "release");
	}

	@Test
	void callAfterACommitRollsBackIfItsLockIsLost() {
		commitAndThen(() -> this.shop.buy(this::loseLock));
		assertThat(this.failure).isInstanceOf(LockLostException.class);
		assertThat(this.events).containsExactly("commit", "commit", "rollback");
	}

	@Test
	void failedCallAfterACommitFollowsTheRollbackRules() {
		commitAndThen(() -> this.shop.buy(() -> {
			throw new IllegalStateException();
		}));
		assertThat(this.events).containsExactly("commit", "commit", "rollback", "release");
		assertThat(this.failure.getSuppressed()).isEmpty();
		this.events.clear();
		commitAndThen(() -> this.shop.buy(() -> {
			this.database.duringCommit = () -> {
				throw new IllegalStateException("The commit fails");
			};
			throw new IOException();
		}));
		assertThat(this.failure.getSuppressed()).singleElement().asString().contains("The commit fails");
	}

	@Test
	void callAfterAReadOnlyTransactionWritesInItsOwnTransaction() {
		List<Boolean> readOnly = new ArrayList<>();
		ThrowingCallable work = () -> {
			readOnly.add(TransactionSynchronizationManager.isCurrentTransactionReadOnly());
			work();
		};
		readOnly().executeWithoutResult((status) -> afterCommit(() -> this.shop.buy(work)));
		assertThat(this.events).containsExactly("commit", "work", "commit", "release");
		readOnly().executeWithoutResult((status) -> afterCommit(() -> this.shop.look(work)));
		assertThat(readOnly).containsExactly(false, true);
	}

	@Test
	void callbackMayRepeatACallThatWasRolledBack() throws Throwable {
		TransactionStatus transaction = begin();
		this.shop.pay("a", NOTHING);
		afterCompletion(() -> this.shop.paySeparately("a", this::work));
		this.manager.rollback(transaction);
		assertThat(this.events).startsWith("rollback", "commit", "work", "commit");
	}

	private void commitAndThen(ThrowingCallable call) {
		TransactionStatus transaction = begin();
		afterCommit(() -> this.failure = catchThrowable(call));
		this.manager.commit(transaction);
	}

	private final class EarlyCallback implements TransactionSynchronization, PriorityOrdered {

		@Override
		public int getOrder() {
			return -1;
		}

		@Override
		public void afterCommit() {
			assertThatNoException().isThrownBy(() -> CallbackCommitTests.this.shop.buy(() -> work()));
		}

	}

}
