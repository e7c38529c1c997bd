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
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * A session that would keep its first connection, which is the default of Spring.
 */
@Tag("gate")
class ReturnedConnectionTests extends RoutingFixture {

	@BeforeAll
	void start() {
		start(Source.LAZY_KEY, true);
	}

	@Test
	void requestThatBeganOnTheReplicaContinuesOnThePrimary() {
		Database.SELECTED.execute("INSERT INTO wallet VALUES (2, 0)");
		this.application.routeReadOnlyTransactionsToTheReplica();
		this.service.locked(() -> {
			assertThat(this.wallets.count()).isEqualTo(2);
			return depositWithRepository();
		});
		assertBalances(0, 110);
		assertThat(transaction(true, this::currentSchema)).isEqualTo(Database.SELECTED.schema());
	}

	@Test
	void requestWithoutEntitiesRemainsOnThePrimary() {
		beginOnThePrimary();
		this.service.locked(this::depositWithRepository);
		assertBalances(0, 110);
	}

	@Test
	void requestWithoutEntitiesRemainsOnTheReplica() {
		this.application.routeReadOnlyTransactionsToTheReplica();
		this.entities.clear();
		assertThat(this.service.locked(() -> transaction(true, this::currentSchema)))
			.isEqualTo(Database.DEFAULT.schema());
	}

	@Test
	void reentrantCallRemainsOnThePrimary() {
		beginOnThePrimary();
		this.service.locked(() -> {
			currentSchema();
			return this.service.locked(this::depositWithRepository);
		});
		assertBalances(0, 110);
	}

	@Test
	void keyThatIsSetBeforeTheLockSelectsTheDatabase() {
		this.service.routedOutsideTheLock(this::deposit);
		assertBalances(0, 110);
	}

	@Test
	void keyInsideTheLockSelectsTheDatabaseOfEachWrite() {
		this.service.locked(() -> List.of(write(Database.SELECTED, this::deposit), transaction(false, this::deposit),
				write(Database.SELECTED, this::deposit)));
		assertBalances(10, 120);
		assertThat(currentSchema()).isEqualTo(Database.DEFAULT.schema());
	}

	@Test
	void readUnderTheLockDoesNotOverrideALaterKey() {
		this.service
			.locked(() -> List.of(this.wallets.count(), currentSchema(), write(Database.SELECTED, this::deposit)));
		assertBalances(0, 110);
	}

	@Test
	void keyInsideTheTransactionSelectsTheDatabase() {
		this.service.routedInsideTheTransaction(this::deposit);
		assertBalances(0, 110);
	}

	@Test
	void transactionThatHasLeftAReplicaCanRollBack() {
		Database.REPLICA.reset(50);
		assertThatIllegalStateException().isThrownBy(() -> this.service.lockedTransaction(() -> {
			assertThat(Database.REPLICA.select(this::currentSchema)).isEqualTo(Database.REPLICA.schema());
			assertThat(deposit()).isEqualTo(10);
			this.entities.flush();
			throw new IllegalStateException("rollback");
		})).withMessage("rollback");
		assertBalances(0, 100);
	}

	@Test
	void viewRemainsOnItsDatabaseAfterALockWithoutStatements() {
		this.service.locked(() -> 0);
		this.application.fallback = () -> Database.WITHOUT_TABLES;
		assertThat(this.earlier.labels).isEmpty();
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

	private void beginOnThePrimary() {
		closeSession();
		this.application.routeReadOnlyTransactionsToTheReplica();
		openSession();
		assertThat(currentSchema()).isEqualTo(Database.SELECTED.schema());
	}

}
