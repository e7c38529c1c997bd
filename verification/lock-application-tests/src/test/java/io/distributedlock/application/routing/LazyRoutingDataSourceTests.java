package io.distributedlock.application.routing;

import java.util.List;

import org.hibernate.Session;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

import org.springframework.orm.ObjectOptimisticLockingFailureException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * A routing data source behind {@code LazyConnectionDataSourceProxy}, which selects the
 * database at the first statement of a transaction.
 */
class LazyRoutingDataSourceTests extends RoutingRules {

	@BeforeAll
	void start() {
		start(Source.LAZY_KEY, false);
	}

	@Test
	void keyInsideTheTransactionSelectsTheDatabaseOfTheComparison() {
		assertConflict(() -> this.service.routedInsideTheTransaction(this.wallets::findAll));
		read(1);
		assertConflict(() -> this.service.routedInsideTheTransaction(this::currentSchema));
		read(1);
		assertConflict(
				() -> this.service.locked(() -> transaction(true, () -> Database.SELECTED.select(() -> read(1)))));
	}

	@Test
	void missingTableDoesNotAbortATransactionThatSelectsItsDatabaseLate() {
		assertThat(this.service.lockedTransaction(() -> Database.WITHOUT_TABLES.select(this::currentSchema)))
			.isEqualTo(Database.WITHOUT_TABLES.schema());
	}

	@Test
	void keyMayBeSetInsideTheCallersTransaction() {
		copyWalletToSelected();
		transaction(false, () -> this.service.routedInsideTheLock(this::depositAndFlush));
		assertBalances(0, 10);
	}

	@Test
	void missingTableInTheDefaultDatabaseDoesNotRollBackTheCallersTransaction() {
		copyWalletToSelected();
		this.application.fallback = () -> Database.WITHOUT_TABLES;
		transaction(false, () -> this.service.routedInsideTheLock(this::depositAndFlush));
		assertBalances(0, 10);
	}

	@Test
	void callersTransactionCanRollBack() {
		TransactionTemplate caller = new TransactionTemplate(this.context.getBean(PlatformTransactionManager.class));
		caller.executeWithoutResult((status) -> {
			this.service.lockedTransaction(this::deposit);
			this.entities.flush();
			status.setRollbackOnly();
		});
		assertBalances(0, 100);
	}

	@Test
	void callersTransactionKeepsTheSchemaThatItHasSet() {
		copyWalletToSelected();
		transaction(false, () -> {
			this.entities.unwrap(Session.class).doWork((lazy) -> lazy.setSchema(Database.SELECTED.schema()));
			return this.service.lockedTransaction(this::deposit);
		});
		assertBalances(0, 10);
	}

	@Test
	void changeBeforeTheDatabaseIsKnownIsRejectedIfItRestsOnAnOlderRow() {
		assertThatExceptionOfType(ObjectOptimisticLockingFailureException.class)
			.isThrownBy(() -> this.service.locked(() -> transaction(false, () -> {
				Database.current.set(Database.SELECTED);
				this.earlier.balance += 10;
				return null;
			})));
		assertBalances(0, 100);
	}

	@Test
	void readOnlyTransactionUsesTheReplicaAndTheNextOneUsesThePrimary() {
		copyWalletToSelected();
		this.application.routeReadOnlyTransactionsToTheReplica();
		this.service.locked(() -> {
			assertThat(transaction(true,
					() -> this.entities.createNativeQuery("SELECT current_schema()").getSingleResult()))
				.isEqualTo(Database.DEFAULT.schema());
			return transaction(false, this::deposit);
		});
		assertBalances(0, 10);
	}

	@Test
	void entityOfALaggingReplicaIsAConflict() {
		this.application.routeReadOnlyTransactionsToTheReplica();
		assertConflict(() -> this.service.locked(this::depositWithRepository));
		assertBalances(0, 100);
	}

	@Test
	void laggingReplicaIsNoConflictForAnEntityOfThePrimary() {
		this.application.routeReadOnlyTransactionsToTheReplica();
		this.entities.clear();
		transaction(false, () -> read(1));
		this.service.locked(() -> List.of(transaction(true, this.wallets::findAll), depositWithRepository()));
		assertBalances(0, 110);
	}

	@Test
	void entityThatIsFirstReadFromTheReplicaUnderTheLockIsStale() {
		this.application.routeReadOnlyTransactionsToTheReplica();
		this.entities.clear();
		this.service.locked(this::depositWithRepository);
		assertBalances(0, 10);
	}

	@Test
	void readWriteTransactionKeepsRepositoryCallsOnThePrimary() {
		this.application.routeReadOnlyTransactionsToTheReplica();
		this.entities.clear();
		this.service.lockedTransaction(this::depositWithRepository);
		assertBalances(0, 110);
	}

}
