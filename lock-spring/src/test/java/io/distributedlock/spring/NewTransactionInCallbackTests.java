package io.distributedlock.spring;

import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.spring.connection.NextTransaction;
import io.distributedlock.spring.transaction.BlockingCall;
import io.distributedlock.spring.transaction.ConnectionLender;
import io.distributedlock.spring.transaction.OnActiveTransaction;
import io.distributedlock.spring.transaction.TransactionRule;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.core.TransactionState;

import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ClassUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.spy;

/**
 * Tests which connection a new transaction uses under a lock in a callback of a finished
 * transaction.
 */
class NewTransactionInCallbackTests extends TransactionFixture {

	private final HikariDataSource pool = pool();

	private final List<Integer> connectionsInUse = new ArrayList<>();

	@AfterEach
	void closePool() {
		this.pool.close();
	}

	@ParameterizedTest
	@ValueSource(strings = { "commit", "rollback" })
	void methodUsesTheIdleConnection(String end) {
		transactions(this.pool).executeWithoutResult((status) -> {
			afterCompletion(() -> pay("a"));
			afterCompletion(() -> pay("b"));
			if (end.equals("rollback")) {
				status.setRollbackOnly();
			}
		});
		assertThat(this.connectionsInUse).containsExactly(1, 1);
		assertThat(this.events).startsWith(end, "commit", "work", "commit", "release");
		assertThat(this.pool.getHikariPoolMXBean().getActiveConnections()).isZero();
		assertThat(TransactionSynchronizationManager.getResourceMap()).isEmpty();
		assertThat(this.log.containing("WARN")).isEmpty();
	}

	@Test
	void methodKeepsItsOwnRollback() {
		transactions(this.pool).executeWithoutResult((status) -> afterCommit(() -> {
			catchThrowable(() -> this.shop.paySeparately("a", () -> {
				throw new IllegalStateException();
			}));
			pay("a");
		}));
		assertThat(this.connectionsInUse).containsExactly(1);
		assertThat(this.events).containsExactly("commit", "commit", "rollback", "release", "commit", "work", "commit",
				"release");
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void methodWritesOnTheConnectionOfAReadOnlyTransaction(boolean requiresNew) {
		TransactionTemplate transactions = transactions(this.pool);
		transactions.setReadOnly(true);
		this.database.state = TransactionState.IDLE;
		ThrowingCallable write = () -> {
			assertThat(DataSourceUtils.getConnection(this.pool).isReadOnly()).isFalse();
			assertThat(this.pool.getHikariPoolMXBean().getActiveConnections()).isOne();
			work();
		};
		transactions.executeWithoutResult((status) -> afterCommit(
				requiresNew ? () -> this.shop.paySeparately("a", write) : () -> this.shop.pay("a", write)));
		assertThat(this.events).containsSequence("work", "commit", "release");
		assertThat(isKept("a")).isTrue();
		assertThat(this.log.containing("WARN")).isEmpty();
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void connectionThatMayBelongToAReplicaOrARouterIsNotUsed(boolean readOnly) {
		TransactionTemplate transactions = transactions(
				readOnly ? new LazyConnectionDataSourceProxy(this.pool) : new DelegatingDataSource(this.pool));
		transactions.setReadOnly(readOnly);
		transactions.executeWithoutResult((status) -> afterCommit(() -> pay("a")));
		// A lazy proxy fetches no connection without a statement.
		assertThat(this.connectionsInUse).containsExactly(readOnly ? 0 : 2);
		assertThat(this.log.containing("Shop.paySeparately begins a transaction under the lock 'payment'")).hasSize(1);
	}

	@Test
	void connectionOfAFailedCommitIsNotUsed() {
		TransactionTemplate transactions = transactions(this.pool);
		this.database.duringCommit = () -> {
			this.database.duringCommit = () -> {
			};
			throw new TransactionSystemException("The connection is broken");
		};
		assertThatExceptionOfType(TransactionSystemException.class)
			.isThrownBy(() -> transactions.executeWithoutResult((status) -> afterCompletion(() -> pay("a"))));
		assertThat(this.connectionsInUse).containsExactly(2);
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void innerTransactionUsesTheConnectionOnlyIfTheFollowUpIsEmpty(boolean empty) {
		TransactionTemplate transactions = transactions(this.pool);
		this.database.state = empty ? TransactionState.IDLE : TransactionState.OPEN;
		transactions.executeWithoutResult((status) -> afterCommit(() -> this.shop.buy(() -> separately(transactions))));
		assertThat(this.connectionsInUse).containsExactly(empty ? 1 : 2);
		assertThat(this.log.containing("whose connection it cannot use")).hasSize(empty ? 0 : 1);
	}

	@Test
	void transactionInsideTheBorrowerUsesASecondConnection() {
		TransactionTemplate transactions = transactions(this.pool);
		this.database.state = TransactionState.IDLE;
		transactions.executeWithoutResult(
				(status) -> afterCommit(() -> this.shop.paySeparately("a", () -> separately(transactions))));
		assertThat(this.connectionsInUse).containsExactly(2);
	}

	@Test
	void connectionThatACallbackStillUsesIsNeitherCommittedNorLent() {
		transactions(this.pool).executeWithoutResult((status) -> afterCommit(() -> {
			Connection connection = DataSourceUtils.getConnection(this.pool);
			pay("a");
			DataSourceUtils.releaseConnection(connection, this.pool);
		}));
		assertThat(this.connectionsInUse).containsExactly(2);
		assertThat(this.events).startsWith("commit", "work");
	}

	@Test
	void statementAfterALockedCallPreventsTheNextUseOfTheConnection() {
		TransactionTemplate transactions = transactions(this.pool);
		transactions.executeWithoutResult((status) -> afterCommit(() -> {
			try (Lease lease = this.engine.acquire(LockRequest.of("stock"))) {
				pay("a");
				separately(transactions);
				lease.assertHeld();
			}
		}));
		assertThat(this.connectionsInUse).containsExactly(1, 2);
	}

	@Test
	void onlyTheHolderOfALeaseUsesTheIdleConnection() {
		TransactionTemplate transactions = transactions(this.pool);
		this.database.state = TransactionState.IDLE;
		transactions.executeWithoutResult((status) -> afterCommit(() -> {
			try (Lease lease = this.engine.acquire(LockRequest.of("stock"))) {
				separately(transactions);
				lease.assertHeld();
			}
			separately(transactions);
		}));
		assertThat(this.connectionsInUse).containsExactly(1, 2);
	}

	@Test
	void callbackThatRequestsNoLockIsNotAffectedByTheLockOfItsCaller() throws Throwable {
		TransactionTemplate transactions = transactions(this.pool);
		this.database.state = TransactionState.IDLE;
		this.shop.buy(() -> {
			this.shop.buy(NOTHING);
			afterCommit(() -> separately(transactions));
		});
		assertThat(this.connectionsInUse).containsExactly(2);
	}

	@Test
	void methodWithoutATransactionUsesTheIdleConnection() {
		TransactionTemplate transactions = transactions(this.pool);
		this.database.state = TransactionState.IDLE;
		transactions.executeWithoutResult((status) -> afterCommit(() -> this.shop.countWithoutTransaction(() -> {
			assertThat(TransactionSynchronizationManager.isActualTransactionActive()).isFalse();
			DataSourceUtils.getConnection(this.pool);
			separately(transactions);
		})));
		assertThat(this.connectionsInUse).containsExactly(1);
		assertThat(TransactionSynchronizationManager.getResourceMap()).isEmpty();
	}

	@Test
	void transactionOnAnotherDatabaseDoesNotUseTheIdleConnection() {
		List<String> otherEvents = new ArrayList<>();
		DataSourceTransactionManager other = manager(new RecordingDataSource(otherEvents));
		other.addListener(new ConnectionLender(other, null));
		transactions(this.pool).executeWithoutResult((status) -> afterCommit(
				() -> this.shop.countWithoutTransaction(() -> separately(new TransactionTemplate(other)))));
		assertThat(otherEvents).containsExactly("commit");
		assertThat(this.log.containing("WARN")).isEmpty();
	}

	@Test
	void statementInsideATransactionOfAnotherDatabasePreventsTheUseOfTheConnection() {
		TransactionTemplate transactions = transactions(this.pool);
		Shop other = shop(OnActiveTransaction.DEFER, manager(new RecordingDataSource(new ArrayList<>())));
		transactions.executeWithoutResult(
				(status) -> afterCommit(() -> other.paySeparately("a", () -> separately(transactions))));
		assertThat(this.connectionsInUse).containsExactly(2);
	}

	@Test
	void attributesOfAnOuterTransactionOnAnotherDatabaseAreIgnored() {
		DataSource lazy = new LazyConnectionDataSourceProxy(this.pool);
		TransactionTemplate transactions = transactions(lazy);
		readOnly().executeWithoutResult((outer) -> transactions.executeWithoutResult((status) -> {
			Connection connection = DataSourceUtils.getConnection(lazy);
			DataSourceUtils.getTargetConnection(connection);
			DataSourceUtils.releaseConnection(connection, lazy);
			afterCommit(() -> pay("a"));
		}));
		assertThat(this.connectionsInUse).containsExactly(1);
		assertThat(this.log.containing("whose connection it cannot use")).isEmpty();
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
	void poolWithASpareConnectionProvidesIt() {
		reportSize(10);
		transactions(this.pool).executeWithoutResult((_) -> afterCommit(() -> {
			pay("a");
			this.shop.countWithoutTransaction(this::countConnections);
			countConnections();
		}));
		assertThat(this.connectionsInUse).containsExactly(2, 2, 1);
		assertThat(this.events).containsSequence("work", "commit", "release");
		assertThat(this.log.containing("WARN")).isEmpty();
	}

	@Test
	void transactionInsideTheBorrowerOfTheLastSpareConnectionUsesTheIdleOne() {
		reportSize(2);
		TransactionTemplate transactions = transactions(this.pool);
		this.database.state = TransactionState.IDLE;
		transactions.executeWithoutResult((_) -> afterCommit(() -> this.shop.paySeparately("a", () -> {
			separately(transactions);
			separately(transactions);
			afterCommit(() -> pay("b"));
		})));
		assertThat(this.connectionsInUse).containsExactly(2, 2, 2);
	}

	@Test
	void spareConnectionOfATransactionThatNeverBeginsIsReturned() {
		reportSize(10);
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

	/** Returns a pool that reports itself as full, but still provides connections. */
	private HikariDataSource pool() {
		HikariConfig config = new HikariConfig();
		config.setDataSource(this.database);
		config.setAutoCommit(false);
		HikariDataSource started = spy(new HikariDataSource(config));
		given(started.getMaximumPoolSize()).willReturn(1);
		return started;
	}

	private void reportSize(int size) {
		given(this.pool.getMaximumPoolSize()).willReturn(size);
	}

	private void countConnections() {
		this.connectionsInUse.add(this.pool.getHikariPoolMXBean().getActiveConnections());
	}

	private void separately(TransactionTemplate transactions) {
		TransactionTemplate separate = new TransactionTemplate(transactions.getTransactionManager());
		separate.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
		separate.executeWithoutResult(
				(status) -> this.connectionsInUse.add(this.pool.getHikariPoolMXBean().getActiveConnections()));
	}

	private TransactionTemplate transactions(DataSource source) {
		DataSourceTransactionManager pooled = new DataSourceTransactionManager(source);
		pooled.addListener(this.guard);
		pooled.addListener(new ConnectionLender(pooled, null));
		this.shop = shop(OnActiveTransaction.DEFER, pooled);
		return new TransactionTemplate(pooled);
	}

	private void pay(String key) throws Throwable {
		this.shop.paySeparately(key, () -> {
			this.connectionsInUse.add(this.pool.getHikariPoolMXBean().getActiveConnections());
			work();
		});
	}

}
