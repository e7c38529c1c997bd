package io.distributedlock.store.jdbc.operation;

import java.util.List;

import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.ExtendReply;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.store.jdbc.operation.Operation.Expectation;
import io.distributedlock.store.jdbc.row.Claim;
import io.distributedlock.store.jdbc.row.ClaimChanges;
import io.distributedlock.store.jdbc.row.LockRow;
import io.distributedlock.store.jdbc.row.StoredRow;
import org.jspecify.annotations.Nullable;

/**
 * What must be written before a reply that was decided on a snapshot is valid. No
 * decision grants or renews a lock, or reports its loss.
 */
sealed interface Decision {

	/**
	 * Classifies the result of an operation.
	 * @param expected determines how much of the queue the snapshot contains
	 * @param row the row after the operation
	 * @return {@code null} if only a full transaction may decide the operation
	 */
	static @Nullable Decision of(Expectation expected, @Nullable Object reply, LockRow row) {
		return switch (expected) {
			// The caller does not wait, so any change only results from the missing
			// queue.
			case REJECTION -> isRejection(reply) ? new NoWrite() : null;
			case LEAVE -> row.needsWrite() ? null : new NoWrite();
			case YIELD, REFRESH -> isRejection(reply) ? ofRejection(row) : null;
			// Only this snapshot has the whole queue, which a release needs.
			case QUEUE_CHANGE -> isRejection(reply) ? ofRejection(row) : ofRelease(reply, row);
			case TRANSACTION -> null;
		};
	}

	static boolean isRejection(@Nullable Object reply) {
		return reply instanceof AcquireReply.Refused || reply instanceof ExtendReply.Yield
				|| (reply instanceof List<?> replies && replies.stream().allMatch(Decision::isRejection));
	}

	private static @Nullable Decision ofRejection(LockRow row) {
		Claim entry = row.claims().onlyWritten();
		if (entry == null) {
			return row.needsWrite() ? null : new NoWrite();
		}
		if (!row.isChanged() && row.claims().isRefresh(entry)) {
			return new Refresh(entry);
		}
		// A new entry may change nothing in the lock's row except "waited".
		boolean sameRow = row.expiresAt() == row.read().expiresAt() && row.lastToken() == row.read().lastToken();
		return (sameRow && entry.kind() == Claim.Kind.ALONE) ? new Join(entry) : null;
	}

	private static @Nullable Decision ofRelease(@Nullable Object reply, LockRow row) {
		ClaimChanges changes = row.claims();
		if (!(reply instanceof ReleaseReply.Released || reply instanceof ReleaseReply.Queued)
				|| changes.removed().size() != 1 || changes.added().size() > 1 || !changes.updated().isEmpty()) {
			return null;
		}
		StoredRow read = row.read();
		Claim removed = changes.removed().get(0);
		Claim added = changes.added().isEmpty() ? null : changes.added().get(0);
		if (row.state().equals("R") && !read.mayHaveClaims()) {
			return new Handover(removed, added);
		}
		return (row.state().equals("F") && read.shared() && !read.wasWaited()) ? new EndOfShare(removed) : null;
	}

	/**
	 * The caller is rejected, or an abandoned attempt has nothing left.
	 */
	record NoWrite() implements Decision {
	}

	/**
	 * The caller is rejected, and its queue entry expires later.
	 *
	 * @param entry the entry with its new expiry
	 */
	record Refresh(Claim entry) implements Decision {
	}

	/**
	 * The caller is rejected, and its instance enters the queue.
	 *
	 * @param entry the new entry
	 */
	record Join(Claim entry) implements Decision {
	}

	/**
	 * The holder releases the lock, and reserves it for a waiting instance.
	 *
	 * @param waiter the queue entry of that instance
	 * @param successor the holder's new queue entry, if it has further callers
	 */
	record Handover(Claim waiter, @Nullable Claim successor) implements Decision {
	}

	/**
	 * The only share of a lock without waiters is released.
	 *
	 * @param share the share
	 */
	record EndOfShare(Claim share) implements Decision {
	}

}
