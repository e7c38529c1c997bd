package io.distributedlock.store.redis.recovery;

import io.distributedlock.store.redis.dispatch.Operation;
import io.distributedlock.store.redis.primary.ServerReport;

/**
 * Creates the operations that the {@link RecordKeeper} sends.
 */
public interface RecoveryCommands {

	/**
	 * Identifies the primary of a bucket. If it is a new one, its pause begins.
	 */
	Operation<ServerReport> visit(int bucket, long deadline);

	/**
	 * Identifies the primary of a bucket, and the other buckets that it serves. The
	 * result is the time of the request.
	 */
	Operation<Long> visitAllSlots(int bucket, long deadline);

	/**
	 * Checks whether a record exists.
	 */
	Operation<Boolean> check(HeldRecord record, long deadline);

	/**
	 * Checks whether a record exists, with a write that the replicas acknowledge.
	 */
	Operation<Boolean> confirm(HeldRecord record, long deadline);

	/**
	 * Restores a record if the server permits that. The result is whether it exists
	 * afterwards.
	 */
	Operation<Boolean> recover(HeldRecord record, long deadline);

	/**
	 * Repeats a release that the server may have missed.
	 */
	Operation<?> repeatRelease(HeldRecord record, long deadline);

	/**
	 * Repeats a deletion that another instance may have undone.
	 */
	Operation<?> repeat(Deletion deletion, long deadline);

}
