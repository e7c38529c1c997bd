package io.distributedlock.spring;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.spring.connection.NextTransaction;
import io.distributedlock.spring.transaction.BlockingCall;
import io.distributedlock.spring.transaction.ConnectionSupplier;
import io.distributedlock.spring.transaction.OnActiveTransaction;
import io.distributedlock.spring.transaction.OverflowingPools;
import io.distributedlock.spring.transaction.TransactionRule;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ClassUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * A new transaction under a lock in a callback never uses the connection of the finished
 * transaction, and does not wait for a full pool.
 */
class NewTransactionInCallbackTests extends TransactionFixture {

	private static final String WARNING = "needs a second connection";

	/** The password of each physical connection. */
	private final List<String> opened = new CopyOnWriteArrayList<>();

	private final HikariDataSource pool = pool();

	private final OverflowingPools overflow = new OverflowingPools();

	/** For each use of a connection, the borrowed connections of the original pool. */
	private final List<Integer> connectionsInUse = new ArrayList<>();

	@AfterEach
	void closePool() {
		int active = this.pool.getHikariPoolMXBean().getActiveConnections();
		this.overflow.destroy();
		this.pool.close();
		assertThat(active).isZero();
	}

	@ParameterizedTest
	@ValueSource(strings = { "commit", "rollback" })
	void fullPoolOverflowsByOneConnectionForAnyNumberOfConsecutiveCalls(String end) {
		transactions(this.pool).executeWithoutResult((status) -> {
			for (int i = 0; i < 10; i++) {
				String key = "key" + i;
				afterCompletion(() -> pay(key));
			}
			if (end.equals("rollback")) {
				status.setRollbackOnly();
			}
		});
		assertThat(this.connectionsInUse).hasSize(10).containsOnly(1);
		assertThat(this.opened).hasSize(2);
		assertThat(this.events).startsWith(end, "commit", "work", "commit", "release");
		assertThat(this.log.containing("WARN")).isEmpty();
	}

	@Test
	void poolWithAFreeConnectionProvidesIt() {
		this.pool.setMaximumPoolSize(2);
		transactions(this.pool).executeWithoutResult((_) -> afterCommit(() -> {
			pay("a");
			this.shop.countWithoutTransaction(this::useConnection);
		}));
		assertThat(this.connectionsInUse).containsExactly(2, 2);
		assertThat(this.opened).hasSize(2);
	}

	@Test
	void overflowUsesTheCurrentCredentials() {
		TransactionTemplate transactions = transactions(this.pool);
		this.pool.setMaximumPoolSize(2);
		transactions.executeWithoutResult((_) -> separately(transactions, () -> afterCommit(() -> {
			pay("a");
			this.pool.setPassword("rotated");
			this.shop.paySeparately("b", () -> {
				useConnection();
				separately(transactions, this::useConnection);
			});
		})));
		assertThat(this.opened).containsExactly("secret", "secret", "secret", "rotated");
	}

	@Test
	void methodKeepsItsOwnRollback() {
		transactions(this.pool).executeWithoutResult((_) -> afterCommit(() -> {
			catchThrowable(() -> this.shop.paySeparately("a", () -> {
				useConnection();
				throw new IllegalStateException();
			}));
			pay("a");
		}));
		assertThat(this.events).containsExactly("commit", "commit", "rollback", "release", "commit", "work", "commit",
				"release");
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void methodWritesAfterAReadOnlyTransaction(boolean requiresNew) {
		TransactionTemplate transactions = transactions(this.pool);
		transactions.setReadOnly(true);
		ThrowingCallable write = () -> {
			useConnection();
			assertThat(DataSourceUtils.getConnection(this.pool).isReadOnly()).isFalse();
			work();
		};
		transactions.executeWithoutResult((_) -> afterCommit(
				requiresNew ? () -> this.shop.paySeparately("a", write) : () -> this.shop.pay("a", write)));
		assertThat(this.events).containsSequence("commit", "work", "commit", "release");
		assertThat(this.opened).hasSize(2);
		assertThat(isKept("a")).isTrue();
	}

	@ParameterizedTest
	@CsvSource({ "delegating, 1", "intercepted, 1", "replicated, 1", "lazy, 0", "aware, 0" })
	void dataSourceThatMayPrepareOrSelectAConnectionProvidesItItself(String kind, int warnings) {
		this.pool.setMaximumPoolSize(2);
		TransactionTemplate transactions = transactions(wrap(kind));
		transactions.executeWithoutResult((_) -> afterCommit(() -> this.shop.countWithoutTransaction(() -> {
			TransactionTemplate reading = new TransactionTemplate(transactions.getTransactionManager());
			reading.setReadOnly(true);
			reading.executeWithoutResult((_) -> work());
		})));
		assertThat(this.log.containing(WARNING)).hasSize(warnings);
	}

	private DataSource wrap(String kind) {
		LazyConnectionDataSourceProxy lazy = new LazyConnectionDataSourceProxy(this.pool);
		lazy.setReadOnlyDataSource(kind.equals("replicated") ? this.database : null);
		return switch (kind) {
			case "delegating" -> new DelegatingDataSource(this.pool);
			case "intercepted" -> (DataSource) new ProxyFactory(this.pool).getProxy();
			case "aware" -> new LazyConnectionDataSourceProxy(new TransactionAwareDataSourceProxy(this.pool));
			default -> lazy;
		};
	}

	@Test
	void transactionInsideTheFollowUpOrALeaseOverflows() {
		TransactionTemplate transactions = transactions(this.pool);
		transactions.executeWithoutResult((_) -> afterCommit(() -> {
			this.shop.buy(() -> separately(transactions, this::useConnection));
			try (Lease lease = this.engine.acquire(LockRequest.of("stock"))) {
				separately(transactions, this::useConnection);
				lease.assertHeld();
			}
			assertThatExceptionOfType(CannotCreateTransactionException.class)
				.isThrownBy(() -> separately(transactions, this::useConnection));
		}));
		assertThat(this.connectionsInUse).containsExactly(1, 1);
	}

	@Test
	void transactionUnderALeaseOverflowsWithoutAnEarlierLockedCall() {
		TransactionTemplate transactions = transactions(this.pool);
		transactions.executeWithoutResult((_) -> afterCommit(() -> {
			try (Lease lease = this.engine.acquire(LockRequest.of("stock"))) {
				separately(transactions, this::useConnection);
				lease.assertHeld();
			}
		}));
		assertThat(this.connectionsInUse).containsExactly(1);
	}

	@Test
	void callbackThatRequestsNoLockIsNotAffectedByTheLockOfItsCaller() throws Throwable {
		TransactionTemplate transactions = transactions(this.pool);
		this.shop.buy(() -> {
			this.shop.buy(NOTHING);
			afterCommit(() -> assertThatExceptionOfType(CannotCreateTransactionException.class)
				.isThrownBy(() -> separately(transactions, this::useConnection)));
		});
	}

	@Test
	void connectionThatACallbackStillUsesIsNotCommitted() {
		transactions(this.pool).executeWithoutResult((_) -> afterCommit(() -> {
			Connection connection = DataSourceUtils.getConnection(this.pool);
			pay("a");
			DataSourceUtils.releaseConnection(connection, this.pool);
		}));
		assertThat(this.events).startsWith("commit", "work");
	}

	@Test
	void methodWithoutATransactionCommitsAutomaticallyOnAnotherConnection() {
		transactions(this.pool).executeWithoutResult((_) -> afterCommit(() -> this.shop.countWithoutTransaction(() -> {
			assertThat(TransactionSynchronizationManager.isActualTransactionActive()).isFalse();
			assertThat(DataSourceUtils.getConnection(this.pool).getAutoCommit()).isTrue();
			useConnection();
		})));
		assertThat(this.opened).hasSize(2);
		assertThat(TransactionSynchronizationManager.getResourceMap()).isEmpty();
	}

	@Test
	void transactionOnAnotherDatabaseIsNotAffected() {
		List<String> otherEvents = new ArrayList<>();
		DataSourceTransactionManager other = manager(new RecordingDataSource(otherEvents));
		other.addListener(new ConnectionSupplier(other, null));
		transactions(this.pool).executeWithoutResult((_) -> afterCommit(
				() -> this.shop.countWithoutTransaction(() -> separately(new TransactionTemplate(other), this::work))));
		assertThat(otherEvents).containsExactly("commit");
		assertThat(this.log.containing("WARN")).isEmpty();
	}

	@ParameterizedTest
	@CsvSource({ "paySeparately, false, NEW_SESSION", "pay, true, NEW_SESSION", "pay, false, UNKNOWN",
			"payWithoutAnnotation, true, UNKNOWN" })
	void acquisitionKnowsWhetherTheMethodLeavesTheCallersSession(String method, boolean readOnly,
			NextTransaction expected) {
		BlockingCall call = new BlockingCall(method, ClassUtils.getMethod(Shop.class, method, (Class<?>[]) null),
				Shop.class, this.engine, List.of(LockRequest.of("payment")), List.of(), (name) -> LockSettings.NONE);
		TransactionTemplate transactions = transactions(this.pool);
		transactions.setReadOnly(readOnly);
		transactions.executeWithoutResult((status) -> afterCommit(
				() -> assertThat(TransactionRule.create(false, true, null).acquire(call, NextTransaction::current))
					.isEqualTo(expected)));
	}

	@Test
	void transactionThatNeverBeginsBorrowsNoConnection() {
		this.pool.setMaximumPoolSize(2);
		TransactionTemplate transactions = transactions(this.pool);
		transactions.executeWithoutResult((_) -> {
			((DataSourceTransactionManager) transactions.getTransactionManager())
				.addListener(new TransactionExecutionListener() {
					@Override
					public void beforeBegin(TransactionExecution transaction) {
						throw new ArithmeticException();
					}
				});
			afterCommit(() -> assertThatExceptionOfType(ArithmeticException.class).isThrownBy(() -> pay("a")));
		});
		assertThat(this.pool.getHikariPoolMXBean().getActiveConnections()).isZero();
	}

	private HikariDataSource pool() {
		HikariDataSource single = new HikariDataSource();
		single.setDataSource(new DelegatingDataSource(this.database) {
			@Override
			public Connection getConnection(String username, String password) throws SQLException {
				NewTransactionInCallbackTests.this.opened.add(password);
				return getConnection();
			}
		});
		single.setUsername("shop");
		single.setPassword("secret");
		single.setAutoCommit(false);
		single.setMaximumPoolSize(1);
		single.setMinimumIdle(1);
		single.setConnectionTimeout(1500);
		return single;
	}

	private void useConnection() {
		Connection connection = DataSourceUtils.getConnection(this.pool);
		DataSourceUtils.getTargetConnection(connection);
		this.connectionsInUse.add(this.pool.getHikariPoolMXBean().getActiveConnections());
		DataSourceUtils.releaseConnection(connection, this.pool);
	}

	private static void separately(TransactionTemplate transactions, Runnable work) {
		TransactionTemplate separate = new TransactionTemplate(transactions.getTransactionManager());
		separate.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
		separate.executeWithoutResult((_) -> work.run());
	}

	private TransactionTemplate transactions(DataSource source) {
		BeanFactory beans = new StaticListableBeanFactory(Map.of("overflow", this.overflow));
		DataSourceTransactionManager pooled = new DataSourceTransactionManager(source);
		pooled.addListener(this.guard);
		pooled.addListener(new ConnectionSupplier(pooled, beans));
		this.beans = beans;
		this.shop = shop(OnActiveTransaction.DEFER, pooled);
		return new TransactionTemplate(pooled);
	}

	private void pay(String key) throws Throwable {
		this.shop.paySeparately(key, () -> {
			useConnection();
			work();
		});
	}

}
