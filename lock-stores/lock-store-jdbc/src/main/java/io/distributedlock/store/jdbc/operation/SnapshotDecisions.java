package io.distributedlock.store.jdbc.operation;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.ExtendReply;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.StoreOptions;
import io.distributedlock.store.jdbc.database.Session;
import io.distributedlock.store.jdbc.operation.Operation.Expectation;
import io.distributedlock.store.jdbc.row.Claim;
import io.distributedlock.store.jdbc.row.LockRow;
import io.distributedlock.store.jdbc.row.Rules;
import io.distributedlock.store.jdbc.signal.Signals;
import io.distributedlock.store.jdbc.sql.LockReader.Reading;
import io.distributedlock.store.jdbc.sql.LockStatements;
import io.distributedlock.store.jdbc.sql.LockTables;
import io.distributedlock.store.jdbc.sql.Snapshots;
import io.distributedlock.store.jdbc.sql.Snapshots.Scope;
import org.jspecify.annotations.Nullable;

/**
 * Decides operations on a snapshot, with the same rules as a {@link LockTransaction} but
 * without locking a row (rule D35). A decision is used only if it rejects the caller, if
 * it is a release that a conditional statement has written, or if it confirms that an
 * abandoned attempt has nothing left. Any other decision is discarded, so a snapshot
 * never grants or renews a lock, and never reports its loss.
 */
public final class SnapshotDecisions {

	private final Snapshots snapshots;

	private final LockStatements fast;

	private final StoreOptions options;

	private final Signals signals;

	public SnapshotDecisions(LockTables tables, LockStatements fast, StoreOptions options, Signals signals) {
		this.snapshots = new Snapshots(tables, fast, options.instanceId());
		this.fast = fast;
		this.options = options;
		this.signals = signals;
	}

	/**
	 * Returns whether a snapshot is likely to make the full transaction unnecessary.
	 * Several operations that write share a transaction instead.
	 */
	boolean accepts(List<Operation<?>> operations) {
		if (!this.fast.supports(LockStatements.Kind.ACQUIRE)) {
			return false;
		}
		if (operations.size() > 1) {
			return operations.stream().allMatch((each) -> each.expectation() == Expectation.REJECTION);
		}
		return switch (operations.get(0).expectation()) {
			case REJECTION, YIELD, REFRESH -> true;
			case QUEUE_CHANGE, LEAVE -> this.fast.writesConditionally();
			case TRANSACTION -> false;
		};
	}

	/**
	 * Runs operations that {@link #accepts} has accepted.
	 * @param session a connection with auto-commit
	 * @param wait whether a write may wait for the row
	 * @return the replies of the operations that need no full transaction
	 */
	List<Runnable> run(Session session, List<Operation<?>> operations, boolean wait, long deadline)
			throws SQLException {
		if (operations.get(0) instanceof Operations.Abandon abandon
				&& !this.fast.leave(session, abandon.id(), abandon.attempt(), deadline)) {
			return List.of();
		}
		Scope scope = switch (operations.get(0).expectation()) {
			// With separate lanes, the fast path has already examined the row.
			case REJECTION -> this.fast.usesSeparateLanes() ? Scope.HEAD : Scope.ROW;
			case YIELD, REFRESH, LEAVE -> Scope.HEAD;
			case QUEUE_CHANGE, TRANSACTION -> Scope.ALL;
		};
		Reading reading = this.snapshots.read(session, operations.stream().map(Operation::id).toList(), scope,
				deadline);
		List<Runnable> answers = new ArrayList<>();
		Set<String> decided = new HashSet<>();
		for (Operation<?> operation : operations) {
			LockRow row = (reading != null) ? reading.rows().get(operation.id()) : null;
			// A discarded decision may have changed the row, so each row is used once.
			if (reading != null && row != null && decided.add(operation.id())) {
				row.begin(reading.now(), Rules.of(this.options, this.signals.areWanted()));
				decide(session, operation, row, wait, answers);
			}
		}
		return answers;
	}

	private <R> void decide(Session session, Operation<R> operation, LockRow row, boolean wait, List<Runnable> answers)
			throws SQLException {
		R reply = operation.run(row);
		row.end();
		if (commit(session, operation, row, reply, wait)) {
			answers.add(() -> operation.answered(reply));
		}
	}

	private boolean commit(Session session, Operation<?> operation, LockRow row, @Nullable Object reply, boolean wait)
			throws SQLException {
		if (reply instanceof ReleaseReply.Released || reply instanceof ReleaseReply.Queued) {
			return this.fast.release(session, row, wait, operation.deadline());
		}
		if (operation.expectation() == Expectation.LEAVE) {
			return !row.needsWrite();
		}
		if (!isRejection(reply)) {
			return false;
		}
		// Without the queue, the row would seem to need a correction of "waited".
		if (!row.needsWrite() || operation.expectation() == Expectation.REJECTION) {
			return true;
		}
		Claim entry = row.claims().onlyWritten();
		if (entry == null) {
			return false;
		}
		if (!row.isChanged() && row.claims().isRefresh(entry)) {
			return this.snapshots.refresh(session, row.key(), entry, operation.deadline());
		}
		return this.fast.join(session, row, entry, operation.deadline());
	}

	private static boolean isRejection(@Nullable Object reply) {
		return reply instanceof AcquireReply.Refused || reply instanceof ExtendReply.Yield
				|| (reply instanceof List<?> replies && replies.stream().allMatch(SnapshotDecisions::isRejection));
	}

}
