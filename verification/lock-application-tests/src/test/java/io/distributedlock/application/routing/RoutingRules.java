package io.distributedlock.application.routing;

import java.math.BigDecimal;
import java.util.List;

import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import jakarta.persistence.EntityManagerFactory;
import org.hibernate.SessionFactory;
import org.hibernate.stat.Statistics;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The rules for every routing data source.
 */
@Tag("all")
abstract class RoutingRules extends RoutingFixture {

	@Test
	@Tag("gate")
	void rowOfAnotherDatabaseIsAConflictAndReplacesNoEntity() {
		assertConflict(() -> Database.SELECTED.select(() -> this.service.locked(() -> 0)));
		assertConflict(() -> this.service.routedInsideTheLock(() -> this.earlier.balance += 10));
		assertConflict(() -> this.service.locked(() -> Database.SELECTED.select(this::deposit)));
		assertConflict(() -> this.service.locked(() -> Database.SELECTED.select(this.wallets::findAll)));
		assertThat(this.earlier.balance).isZero();
		assertBalances(0, 100);
	}

	@Test
	void changeOfThePreviousHolderIsAConflict() {
		Database.DEFAULT.execute("UPDATE wallet SET balance = 5");
		assertConflict(() -> this.service.locked(() -> this.earlier.balance));
	}

	@Test
	void listenerWithANewTransactionIgnoresTheEntitiesOfItsCaller() {
		Database.DEFAULT.execute("UPDATE wallet SET balance = 5");
		transaction(false, () -> {
			TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
				@Override
				public void afterCommit() {
					Database.SELECTED.select(() -> RoutingRules.this.service.lockedNewTransaction(() -> deposit()));
				}
			});
			return 0;
		});
		assertBalances(5, 110);
	}

	@Test
	void changedCollectionIsAConflict() {
		transaction(true, () -> this.earlier.labels.size());
		Database.DEFAULT.execute("INSERT INTO wallet_labels VALUES (1, 'theirs')");
		assertConflict(() -> this.service.locked(() -> 0));
		assertThat(this.earlier.labels).isEmpty();
	}

	@Test
	void roundedValueIsNoConflict() {
		transaction(false, () -> this.earlier.fee = new BigDecimal("1.004"));
		this.service.lockedTransaction(this::deposit);
		assertBalances(10, 100);
	}

	@Test
	void entityThatIsLoadedInsideTheLockIsNoConflict() {
		this.entities.clear();
		this.service.routedInsideTheLock(this::deposit);
		assertBalances(0, 110);
	}

	@Test
	void comparisonHoldsNoConnection() {
		this.service.locked(() -> assertThat(this.application.pools.get(Database.DEFAULT).getHikariPoolMXBean())
			.matches((pool) -> pool.getActiveConnections() == 0));
	}

	@Test
	void lookupOfADeletedEntityIsAConflict() {
		Database.DEFAULT.execute("DELETE FROM wallet");
		assertConflict(() -> this.service.lockedTransaction(() -> this.entities.find(Wallet.class, 1L)));
	}

	@Test
	void writeToADatabaseWithoutTheEntityDoesNotEndItsComparison() {
		assertConflict(() -> this.service.locked(() -> List.of(write(Database.WITHOUT_TABLES, this::currentSchema),
				write(Database.SELECTED, this::deposit))));
		assertBalances(0, 100);
	}

	@Test
	void laterWriteToAnotherDatabaseUnderTheLockReplacesNoEntity() {
		this.service.locked(
				() -> List.of(write(Database.DEFAULT, this::deposit), write(Database.SELECTED, this::currentSchema)));
		assertThat(this.earlier.balance).isEqualTo(10);
	}

	@Test
	void keyMayBeSetBetweenTheLockAndTheTransaction() {
		copyWalletToSelected();
		this.service.routedInsideTheLock(() -> this.earlier.balance += 10);
		assertBalances(0, 10);
	}

	@Test
	void keyMayBeSetBeforeRepositoryCalls() {
		copyWalletToSelected();
		this.service.locked(() -> Database.SELECTED.select(this::depositWithRepository));
		assertBalances(0, 10);
	}

	@Test
	void keyMayBeSetInACallbackOfLockTemplate() {
		copyWalletToSelected();
		this.context.getBean(LockTemplate.class)
			.execute(LockRequest.of("wallet", 1), (lease) -> write(Database.SELECTED, this::deposit));
		assertBalances(0, 10);
	}

	@Test
	void transactionThatHasAConnectionKeepsIt() {
		copyWalletToSelected();
		write(Database.SELECTED, () -> {
			this.wallets.count();
			return Database.DEFAULT.select(() -> this.service.lockedTransaction(this::deposit));
		});
		assertBalances(0, 10);
	}

	@Test
	void routerNeedsNoDefaultTarget() {
		copyWalletToSelected();
		this.application.fallback = () -> null;
		this.service.routedInsideTheLock(this::deposit);
		assertBalances(0, 10);
	}

	@Test
	void entityThatTheSelectedDatabaseLacksRemainsUsable() {
		copyWalletToSelected();
		Database.DEFAULT.execute("INSERT INTO wallet VALUES (2, 0); INSERT INTO wallet_labels VALUES (2, 'mine')");
		Wallet other = read(2);
		write(Database.DEFAULT, () -> other.labels.size());
		this.service.routedInsideTheLock(this::deposit);
		assertThat(other.labels).containsExactly("mine");
		write(Database.DEFAULT, () -> other.balance += 7);
		assertThat(Database.DEFAULT.balance(2)).isEqualTo(7);
	}

	@Test
	void selectedDatabaseNeedNotHaveTheTablesOfEarlierEntities() {
		assertThat(this.service.locked(() -> write(Database.WITHOUT_TABLES,
				() -> this.entities.createNativeQuery("SELECT current_schema()").getSingleResult())))
			.isEqualTo(Database.WITHOUT_TABLES.schema());
	}

	@Test
	void furtherTransactionsOnTheSameDatabaseCompareNothing() {
		copyWalletToSelected();
		Statistics statistics = this.context.getBean(EntityManagerFactory.class)
			.unwrap(SessionFactory.class)
			.getStatistics();
		statistics.clear();
		this.service.locked(() -> {
			for (int i = 0; i < 5; i++) {
				write(Database.SELECTED, () -> read(1));
			}
			return null;
		});
		assertThat(statistics.getPrepareStatementCount()).as("a comparison for each database").isEqualTo(2);
	}

}
