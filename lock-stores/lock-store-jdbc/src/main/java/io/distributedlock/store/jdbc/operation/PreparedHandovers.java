package io.distributedlock.store.jdbc.operation;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

import io.distributedlock.store.jdbc.database.Session;
import io.distributedlock.store.jdbc.operation.Operation.Expectation;
import io.distributedlock.store.jdbc.operation.Operation.Lane;
import io.distributedlock.store.jdbc.sql.LockReader.Reading;

/**
 * The route that reads the snapshot for a handover while the lock is still in use, so
 * that the release needs only its conditional write (rule D45).
 * <p>
 * An outdated snapshot is safe, because that write verifies the holder and the entry of
 * the next instance. Otherwise, the release continues with a new snapshot.
 */
public final class PreparedHandovers implements Route {

	/** Twice the longest time slice with the default settings. */
	private static final long LONGEST_AGE = Duration.ofMillis(100).toNanos();

	private final SnapshotDecisions decisions;

	/** Each new snapshot removes those that are too old. */
	private final Map<String, Snapshot> snapshots = new ConcurrentHashMap<>();

	public PreparedHandovers(SnapshotDecisions decisions) {
		this.decisions = decisions;
	}

	@Override
	public boolean accepts(Lane lane, List<Operation<?>> operations) {
		Operation<?> first = operations.getFirst();
		boolean prepared = first instanceof Operations.Release && first.expectation() == Expectation.QUEUE_CHANGE
				&& this.snapshots.get(first.id()) instanceof Snapshot snapshot && snapshot.isRecent(System.nanoTime());
		return lane == Lane.PREPARE || (prepared && this.decisions.accepts(lane, operations));
	}

	@Override
	public boolean usesAutoCommit() {
		return true;
	}

	@Override
	public boolean continuesOnNextRoute() {
		return true;
	}

	@Override
	public boolean isRetried() {
		return false;
	}

	@Override
	public List<Runnable> run(Session session, List<Operation<?>> operations, boolean wait, long deadline)
			throws SQLException {
		if (operations.getFirst() instanceof Operations.PrepareHandover preparation) {
			prepare(session, preparation, deadline);
			return List.of(() -> preparation.answered(null));
		}
		Snapshot snapshot = this.snapshots.remove(operations.getFirst().id());
		return (snapshot != null) ? this.decisions.decide(session, operations, Expectation.QUEUE_CHANGE,
				snapshot.at(System.nanoTime()), wait) : List.of();
	}

	private void prepare(Session session, Operation<?> preparation, long deadline) throws SQLException {
		// Other commands take turns on the reserve, and must not wait for this query.
		if (session.isReserve() || !this.decisions.isAvailable()) {
			return;
		}
		Reading reading = this.decisions.read(session, List.of(preparation), Expectation.QUEUE_CHANGE, deadline);
		long now = System.nanoTime();
		this.snapshots.values().removeIf((snapshot) -> !snapshot.isRecent(now));
		if (reading != null) {
			this.snapshots.put(preparation.id(), new Snapshot(reading, now));
		}
	}

	private record Snapshot(Reading reading, long receivedAt) {

		boolean isRecent(long now) {
			return now - this.receivedAt < LONGEST_AGE;
		}

		/**
		 * Advances the database's time, so that the next entry of this instance follows
		 * those that others have added in the meantime.
		 */
		Reading at(long now) {
			long age = TimeUnit.NANOSECONDS.toMicros(now - this.receivedAt);
			return new Reading(this.reading.rows(), this.reading.locked(), this.reading.now() + age, 0);
		}

	}

}
