package io.distributedlock.application.routing;

import java.util.List;

import org.hibernate.engine.spi.SessionImplementor;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A session whose connection the library returns before the lock.
 */
@Tag("gate")
class ReturnedConnectionTests extends RoutingFixture {

	@BeforeAll
	void start() {
		start(Source.LAZY_KEY, "--distributed-lock.transaction.release-idle-connection=true");
	}

	@Test
	void keyThatIsSetBeforeTheLockSelectsTheDatabase() {
		copyWalletToSelected();
		this.service.routedOutsideTheLock(this::deposit);
		assertBalances(0, 10);
	}

	@Test
	void keyInsideTheTransactionSelectsTheDatabase() {
		copyWalletToSelected();
		this.service.routedInsideTheTransaction(this::depositAndFlush);
		assertBalances(0, 10);
	}

	@Test
	void callersTransactionKeepsItsIsolation() {
		this.entities.unwrap(SessionImplementor.class).getJdbcCoordinator().getLogicalConnection().manualDisconnect();
		TransactionTemplate caller = new TransactionTemplate(this.context.getBean(PlatformTransactionManager.class));
		caller.setIsolationLevel(TransactionDefinition.ISOLATION_SERIALIZABLE);
		Object isolation = caller.execute((status) -> this.service
			.locked(() -> this.entities.createNativeQuery("SHOW transaction_isolation").getSingleResult()));
		assertThat(isolation).isEqualTo("serializable");
	}

	@Test
	void requestThatBeganOnTheReplicaWritesToThePrimary() {
		copyWalletToSelected();
		this.application.routeReadOnlyTransactionsToTheReplica();
		this.service.lockedTransaction(this::depositWithRepository);
		assertBalances(0, 10);
	}

	@Test
	void rowOfTheNextDatabaseReplacesNoEntity() {
		assertConflict(() -> this.service.routedOutsideTheLock(this::deposit));
		assertThat(this.earlier.balance).isZero();
		assertBalances(0, 100);
	}

	@Test
	void laterLockInATransactionStillReloadsNothing() {
		this.service.locked(() -> 0);
		assertConflict(() -> write(Database.SELECTED,
				() -> List.of(currentSchema(), this.service.locked(() -> this.earlier.balance))));
	}

}
