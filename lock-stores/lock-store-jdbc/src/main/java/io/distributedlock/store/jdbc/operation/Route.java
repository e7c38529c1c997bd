package io.distributedlock.store.jdbc.operation;

import java.sql.SQLException;
import java.util.List;

import io.distributedlock.store.jdbc.database.Session;
import io.distributedlock.store.jdbc.operation.Operation.Lane;

/**
 * A way to execute a batch. The {@link Dispatcher} tries its routes in order, and the
 * last one accepts every batch.
 */
public sealed interface Route permits FastStatements, PreparedHandovers, SnapshotDecisions, LockTransaction {

	/**
	 * Returns whether this route is tried for operations that have waited in a lane.
	 */
	boolean accepts(Lane lane, List<Operation<?>> operations);

	/**
	 * Returns whether the route needs a connection with auto-commit.
	 */
	boolean usesAutoCommit();

	/**
	 * Returns whether a commit may have to wait for a replica (rule D27).
	 */
	default boolean isDurable(List<Operation<?>> operations) {
		return !operations.stream().allMatch(Operation::isReadOnly);
	}

	/**
	 * Executes operations that {@link #accepts} has accepted. If the session is still
	 * committing afterwards, operations without a reply may also have taken effect.
	 * @param operations the operations, sorted by key
	 * @param wait whether a statement may wait for a locked row
	 * @return the replies, which are delivered after the connection has been returned
	 */
	List<Runnable> run(Session session, List<Operation<?>> operations, boolean wait, long deadline) throws SQLException;

	/**
	 * Returns whether operations without a reply continue on the next route. Otherwise,
	 * they wait for another batch in {@link Lane#LOOK}.
	 */
	boolean continuesOnNextRoute();

	/**
	 * Returns whether a transient failure is retried on this route, and not on the next.
	 */
	default boolean isRetried() {
		return true;
	}

	/**
	 * Returns whether each kind of statement has its own lane, if this route is the
	 * first.
	 */
	default boolean usesSeparateLanes() {
		return false;
	}

	/**
	 * Returns how many batches of releases run concurrently, if this route is the first.
	 */
	default int concurrentReleases() {
		return 1;
	}

}
