package io.distributedlock.application.transactions;

import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.LockRequest;
import io.distributedlock.application.transactions.Bank.Manager;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.transaction.IllegalTransactionStateException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * An application that sets no isolation. The database's default is {@code READ COMMITTED}
 * on PostgreSQL and {@code REPEATABLE READ} on MySQL.
 */
@Tag("gate")
class DefaultIsolationTests {

	private static Bank bank;

	private static boolean repeatableRead;

	@BeforeAll
	static void start() {
		bank = new Bank(Manager.JDBC, "bank.isolation=");
		repeatableRead = bank.sql.execute(
				(ConnectionCallback<Integer>) Connection::getTransactionIsolation) == Connection.TRANSACTION_REPEATABLE_READ;
	}

	@AfterAll
	static void stop() {
		bank.close();
	}

	@ParameterizedTest
	@EnumSource
	void callerThatHasReadBeforeTheLockLosesNoUpdate(Entry entry) {
		String id = bank.openAccount();
		Throwable failure = catchThrowable(() -> bank.transaction().executeWithoutResult((status) -> {
			Bank.balance(bank.sql, id);
			CompletableFuture.runAsync(() -> entry.deposit(id)).join();
			entry.deposit(id);
		}));
		if (repeatableRead) {
			assertThat(failure).isInstanceOf(IllegalTransactionStateException.class);
		}
		else {
			assertThat(failure).isNull();
		}
		assertThat(bank.committedBalance(id)).isEqualTo(repeatableRead ? 1 : 2);
	}

	@ParameterizedTest
	@EnumSource
	void callerThatHasExecutedNoStatementReadsTheCurrentBalance(Entry entry) {
		String id = bank.openAccount();
		bank.transaction().executeWithoutResult((status) -> {
			CompletableFuture.runAsync(() -> entry.deposit(id)).join();
			entry.deposit(id);
		});
		assertThat(bank.committedBalance(id)).isEqualTo(2);
	}

	@Test
	void callerThatHasOnlyWrittenIsNotToldThatItHasRead() {
		String other = bank.openAccount();
		String id = bank.openAccount();
		List<Throwable> failures = new ArrayList<>();
		bank.transaction().executeWithoutResult((status) -> {
			bank.sql.update("UPDATE rule_account SET balance = 1 WHERE id = ?", other);
			failures.add(catchThrowable(() -> Entry.REQUIRED.deposit(id)));
		});
		if (repeatableRead) {
			assertThat(failures.get(0)).hasMessageContaining("already executed a");
		}
		else {
			assertThat(failures).containsOnlyNulls();
		}
	}

	/** The ways in which a locked deposit joins the caller's transaction. */
	enum Entry {

		REQUIRED, NO_ANNOTATION, INNER_TRANSACTION, NAMED_MANAGER, TEMPLATE;

		void deposit(String id) {
			Callable<Object> deposit = () -> bank.deposit(id);
			try {
				switch (this) {
					case REQUIRED -> bank.teller.required(id, deposit);
					case NO_ANNOTATION -> bank.teller.plain(id, deposit);
					case INNER_TRANSACTION ->
						bank.teller.plain(id, () -> bank.transaction().execute((status) -> bank.deposit(id)));
					case NAMED_MANAGER -> bank.teller.named(id, deposit);
					case TEMPLATE -> bank.locks.execute(LockRequest.of("account", id), (lease) -> deposit.call());
				}
			}
			catch (RuntimeException ex) {
				throw ex;
			}
			catch (Exception ex) {
				throw new IllegalStateException(ex);
			}
		}

	}

}
