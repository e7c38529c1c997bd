package io.distributedlock.application.routing;

import java.util.List;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;

import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * For the cases outside {@link RoutingMatrixTests}. Each test is a request that has read
 * a balance of 0 from the default database. The other database has 100.
 */
@TestInstance(Lifecycle.PER_CLASS)
abstract class RoutingFixture extends RoutedRequests {

	Wallet earlier;

	@AfterAll
	void stop() {
		this.context.close();
	}

	@BeforeEach
	void beginRequest() {
		Database.DEFAULT.reset(0);
		Database.SELECTED.reset(100);
		Database.WITHOUT_TABLES.reset(0);
		this.application.fallback = () -> Database.DEFAULT;
		openSession();
		this.earlier = read(1);
	}

	@AfterEach
	void endRequest() {
		closeSession();
	}

	static void copyWalletToSelected() {
		Database.SELECTED.execute("UPDATE wallet SET balance = 0");
	}

	void assertConflict(ThrowingCallable request) {
		assertThatExceptionOfType(OptimisticLockingFailureException.class).isThrownBy(request)
			.withMessageContaining("spring.jpa.open-in-view=false");
		assertThat(TransactionSynchronizationManager.isSynchronizationActive()).isFalse();
	}

	static void assertBalances(int inDefault, int inSelected) {
		assertThat(List.of(Database.DEFAULT.balance(1), Database.SELECTED.balance(1))).containsExactly(inDefault,
				inSelected);
	}

}
