package io.distributedlock.application.transactions;

import java.io.IOException;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;

import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.application.transactions.Bank.Manager;
import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.interceptor.DefaultTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Runs one deposit for every combination of the caller's transactions, the propagation,
 * the manager, the outcomes, the API and {@code keepFor}.
 * <p>
 * No cell depends on a race. The balance is read from outside at the moment of the
 * release, as the fastest possible next holder would read it. If it changes afterwards,
 * that holder would lose an update. With {@code keepFor} the deposit is then retried, and
 * exactly one of the two must remain.
 */
@Tag("gate")
class TransactionMatrixTests {

	private static final long SEED = 26;

	@Test
	void jdbcChangesAreCommittedUnderTheLockAndExactlyOnce() {
		assertNoViolations(Manager.JDBC, true);
	}

	@ParameterizedTest
	@CsvSource({ "JDBC,false", "JPA,false", "JPA,true" })
	@Tag("long")
	void ruleAlsoHoldsForJpaAndWithoutKeepFor(Manager manager, boolean keepFor) {
		assertNoViolations(manager, keepFor);
	}

	private static void assertNoViolations(Manager manager, boolean keepFor) {
		List<Cell> cells = cells(manager);
		// A random order finds state that one call leaves on the thread.
		long seed = Seeds.fixed(SEED);
		Collections.shuffle(cells, new Random(seed));
		List<String> violations = new ArrayList<>();
		try (Bank bank = new Bank(manager, "distributed-lock.locks.account.wait-time=0s",
				"distributed-lock.locks.account." + (keepFor ? "keep-for=1m" : "min-hold=0s"),
				"logging.level.io.distributedlock=error")) {
			for (Cell cell : cells) {
				String violation = new Run(bank, cell, keepFor).violation();
				if (violation != null) {
					violations.add(cell + ": " + violation);
				}
			}
		}
		assertThat(violations).as("%d of %d cells failed with seed %d", violations.size(), cells.size(), seed)
			.isEmpty();
	}

	private static List<Cell> cells(Manager manager) {
		List<Cell> cells = new ArrayList<>();
		for (Caller caller : Caller.values()) {
			for (Own own : Own.values()) {
				for (Outcome outcome : Outcome.values()) {
					for (Api api : Api.values()) {
						cells.add(new Cell(caller, true, own, outcome, api));
						cells.add(new Cell(caller, false, own, outcome, api));
					}
				}
			}
		}
		cells.removeIf((cell) -> !cell.isPossible(manager));
		return cells;
	}

	/** The transactions around the call, outermost first. */
	enum Caller {

		NONE, MAIN, AUDIT, MAIN_THEN_AUDIT, AUDIT_THEN_MAIN, MAIN_THEN_NEW, MAIN_THEN_SAVEPOINT, MAIN_THEN_SUSPENDED,
		BEFORE_COMMIT, AFTER_COMMIT, AFTER_COMPLETION, FACADE_AFTER_COMPLETION

	}

	/** The transaction attribute under the lock. */
	enum Own {

		NONE, REQUIRED, NAMED_MANAGER, REQUIRES_NEW, NESTED, SUPPORTS, NOT_SUPPORTED

	}

	enum Outcome {

		RETURNS, UNCHECKED_EXCEPTION, CHECKED_EXCEPTION, ROLLBACK_ONLY, AFTER_COMMIT_FAILS

	}

	enum Api {

		ANNOTATION, TEMPLATE

	}

	/**
	 * @param callerCommits whether the caller catches any exception and commits, or rolls
	 * back the transaction that the constant of {@link Caller} is about
	 */
	record Cell(Caller caller, boolean callerCommits, Own own, Outcome outcome, Api api) {

		boolean isPossible(Manager manager) {
			boolean savepoints = this.caller == Caller.MAIN_THEN_SAVEPOINT || this.own == Own.NESTED;
			boolean needsTransaction = this.outcome == Outcome.ROLLBACK_ONLY
					|| this.outcome == Outcome.AFTER_COMMIT_FAILS;
			boolean alwaysHasOne = this.own != Own.NONE && this.own != Own.SUPPORTS && this.own != Own.NOT_SUPPORTED;
			boolean mustCommit = List.of(Caller.NONE, Caller.BEFORE_COMMIT, Caller.AFTER_COMMIT).contains(this.caller);
			return !(savepoints && manager == Manager.JPA) && (alwaysHasOne || !needsTransaction)
					&& (this.callerCommits || !mustCommit);
		}

	}

	/** The failure that a cell asks for. */
	@SuppressWarnings("serial")
	private static final class PlannedFailure extends RuntimeException {

	}

	private static final class Run {

		private final Bank bank;

		private final Cell cell;

		private final boolean keepFor;

		private final String id;

		private final List<Integer> balanceAtRelease = new ArrayList<>();

		private Exception failure;

		private boolean ran;

		private boolean autoCommitted;

		Run(Bank bank, Cell cell, boolean keepFor) {
			this.bank = bank;
			this.cell = cell;
			this.keepFor = keepFor;
			this.id = bank.openAccount();
		}

		String violation() {
			this.bank.onRelease((lease) -> this.balanceAtRelease.add(this.bank.committedBalance(this.id)));
			try {
				callInTransactions();
			}
			catch (PlannedFailure | UnexpectedRollbackException ex) {
				// The outcome of the cell has reached the caller.
			}
			int balance = this.bank.committedBalance(this.id);
			if (this.failure instanceof IllegalTransactionStateException) {
				boolean ambiguous = this.keepFor
						&& (this.cell.caller == Caller.MAIN_THEN_AUDIT || this.cell.caller == Caller.AUDIT_THEN_MAIN);
				return (ambiguous && !this.ran) ? null : "rejected: " + this.failure.getMessage();
			}
			if (!this.ran || this.failure != null && !isPlanned(this.failure)) {
				return "failed with " + this.failure;
			}
			if (!this.balanceAtRelease.equals(List.of(balance))) {
				return "the next holder read " + this.balanceAtRelease + ", but the balance became " + balance;
			}
			if (this.cell.callerCommits && this.cell.outcome == Outcome.RETURNS && balance != 1) {
				return "the deposit was not committed";
			}
			return this.keepFor ? retry() : null;
		}

		private static boolean isPlanned(Exception failure) {
			return failure instanceof PlannedFailure || failure instanceof IOException
					|| failure instanceof UnexpectedRollbackException;
		}

		private String retry() {
			try {
				this.bank.teller.required(this.id, () -> this.bank.deposit(this.id));
			}
			catch (LockNotAcquiredException ex) {
				// The key is kept.
			}
			catch (Exception ex) {
				return "the retry failed with " + ex;
			}
			int payments = this.bank.committedBalance(this.id);
			return (payments == 1 || payments == 2 && failedWithoutRollback()) ? null : payments + " payments";
		}

		/**
		 * The documented limit: a call fails after it has written, and no transaction
		 * boundary under the lock decides about its changes.
		 */
		private boolean failedWithoutRollback() {
			boolean undeclared = this.cell.own == Own.NONE && this.cell.outcome == Outcome.UNCHECKED_EXCEPTION;
			return this.failure != null && (this.autoCommitted || undeclared);
		}

		private void callInTransactions() {
			switch (this.cell.caller) {
				case NONE -> call();
				case MAIN -> decide("main", Propagation.REQUIRED, this::call);
				case AUDIT -> decide("audit", Propagation.REQUIRED, this::call);
				case MAIN_THEN_AUDIT ->
					decide("main", Propagation.REQUIRED, () -> in("audit", Propagation.REQUIRED, this::call));
				case AUDIT_THEN_MAIN ->
					decide("audit", Propagation.REQUIRED, () -> in("main", Propagation.REQUIRED, this::call));
				case MAIN_THEN_NEW ->
					decide("main", Propagation.REQUIRED, () -> in("main", Propagation.REQUIRES_NEW, this::call));
				case MAIN_THEN_SAVEPOINT ->
					in("main", Propagation.REQUIRED, () -> decide("main", Propagation.NESTED, this::call));
				case MAIN_THEN_SUSPENDED ->
					decide("main", Propagation.REQUIRED, () -> in("main", Propagation.NOT_SUPPORTED, this::call));
				default -> decide("main", Propagation.REQUIRED,
						() -> TransactionSynchronizationManager.registerSynchronization(new Callback()));
			}
		}

		private void in(String manager, Propagation propagation, Runnable work) {
			this.bank.transaction(manager, propagation).executeWithoutResult((status) -> work.run());
		}

		private void decide(String manager, Propagation propagation, Runnable work) {
			this.bank.transaction(manager, propagation).executeWithoutResult((status) -> {
				work.run();
				if (!this.cell.callerCommits) {
					status.setRollbackOnly();
				}
			});
		}

		private void call() {
			try {
				if (this.cell.api == Api.TEMPLATE) {
					this.bank.locks.execute(LockRequest.of("account", this.id), (lease) -> inOwnTransaction());
				}
				else {
					callAnnotated(
							() -> work(() -> TransactionAspectSupport.currentTransactionStatus().setRollbackOnly()));
				}
			}
			catch (Exception ex) {
				this.failure = ex;
			}
		}

		private Object callAnnotated(Callable<?> work) throws Exception {
			return switch (this.cell.own) {
				case NONE -> this.bank.teller.plain(this.id, work);
				case REQUIRED -> this.bank.teller.required(this.id, work);
				case NAMED_MANAGER -> this.bank.teller.named(this.id, work);
				case REQUIRES_NEW -> this.bank.teller.requiresNew(this.id, work);
				case NESTED -> this.bank.teller.nested(this.id, work);
				case SUPPORTS -> this.bank.teller.supports(this.id, work);
				case NOT_SUPPORTED -> this.bank.teller.notSupported(this.id, work);
			};
		}

		// As a @Transactional method of another bean would.
		private Object inOwnTransaction() throws Exception {
			if (this.cell.own == Own.NONE) {
				return work(null);
			}
			DefaultTransactionAttribute attribute = new DefaultTransactionAttribute((this.cell.own == Own.NAMED_MANAGER)
					? Propagation.REQUIRED.value() : Propagation.valueOf(this.cell.own.name()).value());
			PlatformTransactionManager manager = this.bank.context.getBean(PlatformTransactionManager.class);
			TransactionStatus status = manager.getTransaction(attribute);
			try {
				return work(status::setRollbackOnly);
			}
			catch (RuntimeException ex) {
				status.setRollbackOnly();
				throw ex;
			}
			finally {
				manager.commit(status);
			}
		}

		private Object work(Runnable setRollbackOnly) throws IOException {
			this.ran = true;
			this.bank.deposit(this.id);
			this.autoCommitted = this.bank.sql.execute((ConnectionCallback<Boolean>) Connection::getAutoCommit);
			switch (this.cell.outcome) {
				case UNCHECKED_EXCEPTION -> throw new PlannedFailure();
				case CHECKED_EXCEPTION -> throw new IOException("planned");
				case ROLLBACK_ONLY -> setRollbackOnly.run();
				case AFTER_COMMIT_FAILS ->
					TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
						@Override
						public void afterCommit() {
							throw new PlannedFailure();
						}
					});
				case RETURNS -> {
				}
			}
			return this.id;
		}

		private final class Callback implements TransactionSynchronization {

			@Override
			public void beforeCommit(boolean readOnly) {
				callIf(Caller.BEFORE_COMMIT);
			}

			@Override
			public void afterCommit() {
				callIf(Caller.AFTER_COMMIT);
			}

			@Override
			public void afterCompletion(int status) {
				callIf(Caller.AFTER_COMPLETION);
				if (Run.this.cell.caller == Caller.FACADE_AFTER_COMPLETION) {
					in("main", Propagation.REQUIRED, Run.this::call);
				}
			}

			private void callIf(Caller caller) {
				if (Run.this.cell.caller == caller) {
					call();
				}
			}

		}

	}

}
