package io.distributedlock.store.jdbc.operation;

import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

import io.distributedlock.spi.options.StoreOptions;
import io.distributedlock.spi.support.ServerClock;
import io.distributedlock.store.jdbc.database.PostgresDriver;
import io.distributedlock.store.jdbc.database.Session;
import io.distributedlock.store.jdbc.database.Sessions;
import io.distributedlock.store.jdbc.operation.Operation.Lane;
import io.distributedlock.store.jdbc.operation.Operation.Expectation;
import io.distributedlock.store.jdbc.row.LockRow;
import io.distributedlock.store.jdbc.row.Rules;
import io.distributedlock.store.jdbc.row.Signal;
import io.distributedlock.store.jdbc.signal.Signals;
import io.distributedlock.store.jdbc.sql.LockReader;
import io.distributedlock.store.jdbc.sql.LockTables;
import io.distributedlock.store.jdbc.sql.Sql;

/**
 * Operations on locks in one transaction, which can do everything:
 * <ol>
 * <li>lock the rows, in the order of their keys, so that two JVMs cannot wait for each
 * other;
 * <li>read the clock: after the wait for the rows, since a time from before it would be
 * stale;
 * <li>read the queues and shares of those locks that may have some; they are guarded by
 * the row locks;
 * <li>decide ({@link LockRow}), write what changed, commit, and only then answer and
 * notify.
 * </ol>
 * What must not happen late is looked at twice: before it is written, and before the
 * commit, which then undoes all and starts again without it. In between, or on its way,
 * the commit itself may still be delayed. That is harmless: the row is locked all the
 * while, and the abandon, which follows an acquire without an answer, waits for that lock
 * (also for the insert of a row that nobody sees yet, since it inserts the row itself).
 * And the ttl of the grant counts from the reading of the clock.
 * <p>
 * A row that somebody else has locked is waited for only by a batch for that one lock.
 * Other batches omit the operations whose rows are locked, unless a snapshot decides
 * them.
 * <p>
 * If the JVM stops in the middle, the locks of the rows last until the database notices.
 * PostgreSQL, MySQL and MariaDB are told to end the transaction by themselves.
 */
public final class LockTransaction implements Route {

	/** More statements than these are sent as batches. */
	private static final int MOST_JOINED = 8;

	private final LockTables tables;

	private final ServerClock clock;

	private final StoreOptions options;

	private final Signals signals;

	private final LockReader reader;

	/** Whether one call can contain the writes and the commit (rule D37). */
	private final boolean joinsStatements;

	public LockTransaction(LockTables tables, LockReader reader, ServerClock clock, StoreOptions options,
			Signals signals, boolean joinsStatements) {
		this.joinsStatements = joinsStatements;
		this.tables = tables;
		this.clock = clock;
		this.options = options;
		this.signals = signals;
		this.reader = reader;
	}

	@Override
	public boolean accepts(Lane lane, List<Operation<?>> operations) {
		return true;
	}

	@Override
	public boolean usesAutoCommit() {
		return false;
	}

	/**
	 * An operation whose row was skipped because it is locked joins another batch.
	 */
	@Override
	public boolean continuesOnNextRoute() {
		return false;
	}

	@Override
	public List<Runnable> run(Session session, List<Operation<?>> operations, boolean wait, long deadline)
			throws SQLException {
		long sent = System.nanoTime();
		LockReader.Reading reading = read(session, operations, wait && !prefersSnapshot(operations), deadline);
		this.clock.observe(reading.now(), reading.sent(sent), System.nanoTime());
		Map<String, LockRow> rows = reading.rows();
		Rules rules = Rules.of(this.options, this.signals.areWanted());
		Map<Operation<?>, Runnable> answers = new LinkedHashMap<>();
		Map<String, LockRow> seen = new HashMap<>();
		Set<LockRow> touched = new LinkedHashSet<>();
		List<Operation<?>> urgent = new ArrayList<>();
		for (Operation<?> operation : operations) {
			if (operation.isDone() || (operation.isForbiddenLate() && operation.isLate())) {
				continue;
			}
			if (reading.locked().contains(operation.id())) {
				operation.skipped = true;
				decideOnSnapshot(operation, reading, rules, answers);
				continue;
			}
			LockRow row = seen.computeIfAbsent(operation.id(), (id) -> {
				LockRow known = rows.computeIfAbsent(id, LockRow::new);
				known.begin(reading.now(), rules);
				return known;
			});
			answers.put(operation, decide(operation, row));
			if (!operation.isReadOnly()) {
				touched.add(row);
				if (operation.isForbiddenLate()) {
					urgent.add(operation);
				}
			}
		}
		touched.forEach(LockRow::end);
		Set<String> omitted = finish(session, List.copyOf(touched), urgent, reading.now(), deadline);
		answers.keySet().removeIf((operation) -> omitted.contains(operation.id()));
		return List.copyOf(answers.values());
	}

	/**
	 * Returns whether a locked row is skipped once, so that a new snapshot can queue the
	 * caller (rule D44). Instances that all waited for the row would each keep it locked
	 * for several round trips, until the last ones timed out.
	 */
	private boolean prefersSnapshot(List<Operation<?>> operations) {
		return this.reader.acceptsSnapshots() && operations.size() == 1
				&& operations.get(0) instanceof Operations.Acquire acquire && !acquire.skipped
				&& acquire.expectation() != Expectation.REJECTION;
	}

	private LockReader.Reading read(Session session, List<Operation<?>> operations, boolean wait, long deadline)
			throws SQLException {
		List<String> keys = operations.stream().map(Operation::id).distinct().toList();
		long millis = Math.max(1, (deadline - System.nanoTime()) / 1_000_000);
		return (wait && operations.stream().anyMatch(Operation::isForbiddenLate))
				? this.reader.readToAcquire(session, keys.get(0), millis)
				: this.reader.read(session, keys, wait, millis);
	}

	/**
	 * Replies without the row's lock if the reply needs no write (rule D35).
	 */
	private static <R> void decideOnSnapshot(Operation<R> operation, LockReader.Reading reading, Rules rules,
			Map<Operation<?>, Runnable> answers) {
		Expectation expected = operation.expectation();
		LockRow row = reading.rows().get(operation.id());
		if (row == null
				|| !(operation.isReadOnly() || expected == Expectation.REJECTION || expected == Expectation.YIELD)) {
			return;
		}
		row.begin(reading.now(), rules);
		R reply = operation.run(row);
		if (operation.isReadOnly() || Decision.isRejection(reply)) {
			answers.put(operation, () -> operation.answered(reply));
		}
		else {
			// The discarded decision may have changed the snapshot.
			reading.rows().remove(operation.id());
		}
	}

	private static <R> Runnable decide(Operation<R> operation, LockRow row) {
		R answer = operation.run(row);
		return () -> operation.answered(answer);
	}

	/**
	 * Writes what changed, if anything did, and tells the JVMs that it concerns.
	 * @return the keys whose changes were omitted
	 */
	private Set<String> finish(Session session, List<LockRow> changed, List<Operation<?>> urgent, long now,
			long deadline) throws SQLException {
		if (changed.stream().noneMatch(LockRow::needsWrite)) {
			session.rollback();
			session.done();
			return Set.of();
		}
		List<Signal> news = changed.stream().flatMap((row) -> row.signals().stream()).toList();
		if (this.joinsStatements && changed.size() == 1 && changed.get(0).read().stored()
				&& news.stream().noneMatch((signal) -> signal.kind() == Signal.REVOKED)) {
			List<Sql> writes = this.tables.statements(changed.get(0));
			if (writes.size() <= MOST_JOINED && urgent.stream().noneMatch(Operation::isLate)) {
				commitInOneCall(session, changed.get(0), writes, news);
				return Set.of();
			}
		}
		int timeoutSeconds = this.tables.dialect().sql().usesWriteTimeout() ? Sessions.seconds(deadline) : 0;
		Set<String> omitted = this.tables.write(session.connection(), changed, timeoutSeconds);
		this.signals.leave(session.connection(), news, now, timeoutSeconds);
		if (timeoutSeconds > 0 && System.nanoTime() - deadline >= 0) {
			// The driver may already be cancelling a statement that has just succeeded,
			// which would hit the next user of the connection.
			session.broken();
		}
		if (urgent.stream().anyMatch(Operation::isLate)) {
			throw new TooLateException();
		}
		session.commit();
		this.signals.send(session, news);
		return omitted;
	}

	/**
	 * Writes, commits and notifies in one round trip. The row is locked, so no write can
	 * conflict. The notification follows the commit in a separate transaction.
	 */
	private void commitInOneCall(Session session, LockRow row, List<Sql> writes, List<Signal> news)
			throws SQLException {
		Sql commit = writes.stream().reduce(Sql::then).orElseThrow().then(Sql.of("COMMIT"));
		Sql notification = this.signals.notification(news);
		try (PreparedStatement statement = ((notification != null) ? commit.then(notification) : commit)
			.prepare(session.connection())) {
			session.committing();
			try {
				statement.execute();
			}
			catch (SQLException ex) {
				if (notification == null) {
					throw ex;
				}
				this.signals.notificationFailed();
				throw new SQLException("The outcome of the commit is unknown: " + ex.getMessage(), "08007", ex);
			}
			PostgresDriver.requireReplicated(statement.getWarnings());
			if (row.isChanged() && statement.getUpdateCount() != 1) {
				throw new SQLException("The row of " + row.key() + " changed although it was locked");
			}
		}
		// The driver sends nothing, but the pool learns that the transaction has ended.
		session.commit();
		if (notification == null) {
			this.signals.send(session, news);
		}
	}

	/**
	 * The time of an operation ran out before the commit. All is undone; the others are
	 * tried again.
	 */
	static final class TooLateException extends SQLException {

		private static final long serialVersionUID = 1L;

		TooLateException() {
			super("The command timed out before the commit", "40001");
		}

	}

}
