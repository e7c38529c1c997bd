package io.distributedlock.boot.autoconfigure.transaction;

import java.time.Duration;
import java.util.List;

import io.distributedlock.LockSettings;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.LockTransactionGuard;
import io.distributedlock.spring.aop.AspectSettings;
import io.distributedlock.spring.aop.DefaultDistributedLockAdvisor;
import io.distributedlock.spring.transaction.OnActiveTransaction;
import io.distributedlock.test.InMemoryLockServer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcUtils;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * Tests for a locked call in an after-commit callback whose connection fails before its
 * changes are committed.
 */
class AfterCommitFailureTests {

	private final LockEngine engine = LockEngine.builder().store(InMemoryLockServer.create().connect("local")).build();

	private final DriverManagerDataSource dataSource = new DriverManagerDataSource("jdbc:h2:mem:");

	@AfterEach
	void closeEngine() {
		this.engine.close();
	}

	@Test
	void failedCommitIsThrownAndTheLockIsReleased() {
		assertThatExceptionOfType(TransactionSystemException.class)
			.isThrownBy(() -> callAfterCommit(this::closeConnection))
			.withMessage("JDBC commit failed");
		assertThat(this.engine.held()).isEmpty();
	}

	@Test
	void failedCommitDoesNotReplaceTheExceptionOfTheMethod() {
		assertThatIllegalStateException().isThrownBy(() -> callAfterCommit(() -> {
			closeConnection();
			throw new IllegalStateException("Sold out");
		}))
			.withMessage("Sold out")
			.satisfies(
					(ex) -> assertThat(ex.getSuppressed()).hasExactlyElementsOfTypes(TransactionSystemException.class));
		assertThat(this.engine.held()).isEmpty();
	}

	private void callAfterCommit(Runnable work) {
		DataSourceTransactionManager manager = new DataSourceTransactionManager(this.dataSource);
		manager.addListener(new LockTransactionGuard(() -> Duration.ZERO));
		Shop shop = shop();
		new TransactionTemplate(manager).executeWithoutResult(
				(status) -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

					@Override
					public void afterCommit() {
						shop.run(work);
					}

				}));
	}

	private void closeConnection() {
		JdbcUtils.closeConnection(DataSourceUtils.getConnection(this.dataSource));
	}

	private Shop shop() {
		AspectSettings settings = new AspectSettings(true, LockSettings.DEFAULTS, (name) -> LockSettings.NONE,
				OnActiveTransaction.DEFER, true, null);
		ProxyFactory factory = new ProxyFactory(new Shop());
		factory.addAdvisor(new DefaultDistributedLockAdvisor(() -> this.engine, () -> settings, (text) -> text,
				() -> false, List::of));
		return (Shop) factory.getProxy();
	}

	static class Shop {

		@DistributedLock(name = "stock")
		public void run(Runnable work) {
			work.run();
		}

	}

}
