package io.distributedlock.application.routing;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

import io.distributedlock.application.Servers;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Compares generated requests with and without the annotation. The response, which names
 * the databases of the statements, and the stored data must be equal. If the previous
 * holder has changed the row, they must equal those of a request that begins after the
 * change, although the replica lags. Only a session that can change its database may be
 * rejected instead. The test prints the verdict for each cell.
 */
@Tag("all")
class RoutingMatrixTests extends RoutedRequests {

	private static final List<Database> DATABASES = List.of(Database.DEFAULT, Database.SELECTED, Database.OTHER,
			Database.REPLICA);

	private JdbcTemplate jdbc;

	@ParameterizedTest
	@CsvSource({ "READ_ONLY_FLAG, true, 1", "LAZY_KEY, false, 5" })
	void sampleIsTransparentAndFresh(Source source, boolean keepsConnection, int step) {
		check(source, keepsConnection, step);
	}

	@ParameterizedTest
	@EnumSource
	void everyCellIsTransparentAndFresh(Source source) {
		SoftAssertions.assertSoftly((softly) -> {
			softly.check(() -> check(source, true, 1));
			softly.check(() -> check(source, false, 1));
		});
	}

	@ParameterizedTest
	@EnumSource(names = { "WRAPPED", "LAZY" })
	void deletedEntityIsDetachedBehindAWrapper(Source source) {
		Database.DEFAULT.reset(0);
		start(source, true);
		openSession();
		try {
			Wallet wallet = read(1);
			Database.DEFAULT.execute("DELETE FROM wallet");
			assertThat(this.service.lockedTransaction(() -> this.entities.contains(wallet))).isFalse();
		}
		finally {
			closeSession();
			this.context.close();
		}
	}

	private void check(Source source, boolean keepsConnection, int step) {
		DATABASES.forEach((database) -> database.reset(0));
		start(source, keepsConnection);
		SoftAssertions softly = new SoftAssertions();
		List<Cell> cells = cells(source, keepsConnection);
		int compared = 0;
		SingleConnectionDataSource server = new SingleConnectionDataSource(Servers.POSTGRES.url(), true);
		try {
			this.jdbc = new JdbcTemplate(server);
			for (int i = 0; i < cells.size(); i += step) {
				Cell cell = cells.get(i);
				Outcome expected = run(cell, false);
				// Some combinations write to the replica even without a lock.
				if (expected.failure() == null) {
					Outcome actual = run(cell, true);
					System.out.println(cell + " " + actual.verdict(expected));
					softly.assertThat(actual.verdict(expected))
						.as("%s: %s instead of %s", cell, actual, expected)
						.isIn(Verdict.RIGHT, cell.mayConflict() ? Verdict.REJECTED : Verdict.RIGHT);
					compared++;
				}
			}
		}
		finally {
			server.destroy();
			this.context.close();
		}
		assertThat(compared).isGreaterThan(cells.size() / step / 3);
		softly.assertAll();
	}

	private static List<Cell> cells(Source source, boolean keepsConnection) {
		List<Cell> cells = new ArrayList<>();
		for (Transaction transaction : Transaction.values()) {
			for (Key key : source.hasKey() ? List.of(Key.values()) : List.of(Key.NONE)) {
				for (Work work : Work.values()) {
					for (int flags = 0; flags < 8; flags++) {
						cells.add(new Cell(source, keepsConnection, transaction, key, work, (flags & 4) != 0,
								(flags & 2) != 0, (flags & 1) != 0));
					}
				}
			}
		}
		// The replica belongs to the default database.
		cells.removeIf((cell) -> cell.fromReplica() && cell.key() != Key.NONE
				|| cell.transaction() == Transaction.REPOSITORIES && cell.key() == Key.INSIDE_TRANSACTION);
		return cells;
	}

	private Outcome run(Cell cell, boolean locked) {
		for (Database database : DATABASES) {
			int balance = ((database == Database.REPLICA) ? 0 : 100 * database.ordinal())
					+ ((cell.changed() && !locked) ? 5 : 0);
			this.jdbc.execute(
					"SET synchronous_commit = off; DELETE FROM %1$s.wallet; INSERT INTO %1$s.wallet VALUES (1, %2$d), (2, %3$d)"
						.formatted(database.schema(), balance, database.ordinal()));
		}
		List<Object> response = new ArrayList<>();
		List<Database> replicaReads = new ArrayList<>();
		RuntimeException failure = null;
		openSession();
		try {
			Wallet wallet = cell.fromReplica() ? Database.REPLICA.select(() -> read(1))
					: call(cell, false, () -> this.entities.find(Wallet.class, 1L));
			if (cell.changed() && locked) {
				DATABASES.subList(0, 3)
					.forEach((database) -> this.jdbc
						.update("UPDATE " + database.schema() + ".wallet SET balance = balance + 5 WHERE id = 1"));
			}
			response.add(call(cell, locked, () -> deposit(cell, wallet, replicaReads)));
			if (cell.work() == Work.WRITE_AFTER_RELEASE) {
				write(Database.OTHER,
						() -> this.entities.createNativeQuery("INSERT INTO wallet VALUES (3, " + wallet.balance + ")")
							.executeUpdate());
			}
			response.add(wallet.balance);
		}
		catch (RuntimeException ex) {
			failure = ex;
		}
		finally {
			closeSession();
		}
		return new Outcome(response, replicaReads,
				DATABASES.subList(0, 3)
					.stream()
					.map((database) -> this.jdbc.queryForList(
							"SELECT balance FROM " + database.schema() + ".wallet ORDER BY id", Integer.class))
					.toList(),
				failure);
	}

	private List<?> deposit(Cell cell, Wallet argument, List<Database> replicaReads) {
		if (cell.work() == Work.REPLICA_READ) {
			replicaReads.add(Database.values()[Database.REPLICA.select(() -> read(2)).balance]);
		}
		Wallet wallet = cell.usesArgument() ? argument : read(1);
		wallet.balance += 10;
		return List.of(wallet.balance, this.wallets.saveAndFlush(wallet).balance, currentSchema());
	}

	private <T> T call(Cell cell, boolean locked, Supplier<T> body) {
		Supplier<T> inner = () -> cell.route(Key.INSIDE_TRANSACTION, body);
		Supplier<T> method = () -> cell.route(Key.INSIDE_LOCK,
				(cell.transaction() == Transaction.METHOD) ? () -> transaction(false, inner) : inner);
		Supplier<T> call = locked ? () -> this.service.locked(method) : method;
		return cell.route(Key.BEFORE_LOCK,
				(cell.transaction() == Transaction.CALLER) ? () -> transaction(false, call) : call);
	}

	enum Transaction {

		METHOD, CALLER, REPOSITORIES

	}

	enum Key {

		NONE, BEFORE_LOCK, INSIDE_LOCK, INSIDE_TRANSACTION

	}

	enum Work {

		NONE, REPLICA_READ, WRITE_AFTER_RELEASE

	}

	enum Verdict {

		RIGHT, REJECTED, FAILED, OTHER_DATABASE_FOR_REPLICA_READ, WRONG

	}

	record Cell(Source source, boolean keepsConnection, Transaction transaction, Key key, Work work,
			boolean fromReplica, boolean usesArgument, boolean changed) {

		<T> T route(Key position, Supplier<T> code) {
			return (this.key == position) ? Database.SELECTED.select(code) : code.get();
		}

		/** Another database has an unrelated row with the entity's id. */
		boolean mayConflict() {
			boolean meetsOtherRow = this.key == Key.INSIDE_LOCK || this.key == Key.INSIDE_TRANSACTION
					|| this.key == Key.BEFORE_LOCK && this.work == Work.REPLICA_READ;
			return !this.keepsConnection && (this.changed || meetsOtherRow)
					&& !List.of(Source.PLAIN, Source.LAZY, Source.READ_ONLY_DATA_SOURCE).contains(this.source);
		}

	}

	record Outcome(List<Object> response, List<Database> replicaReads, List<List<Integer>> stored,
			RuntimeException failure) {

		Verdict verdict(Outcome expected) {
			if (this.failure != null) {
				boolean written = this.stored.stream().anyMatch((balances) -> balances.get(0) % 100 >= 10);
				if (written) {
					return Verdict.WRONG;
				}
				return (this.failure instanceof OptimisticLockingFailureException) ? Verdict.REJECTED : Verdict.FAILED;
			}
			if (!this.response.equals(expected.response) || !this.stored.equals(expected.stored)) {
				return Verdict.WRONG;
			}
			return this.replicaReads.equals(expected.replicaReads) ? Verdict.RIGHT
					: Verdict.OTHER_DATABASE_FOR_REPLICA_READ;
		}

	}

}
