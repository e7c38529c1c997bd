package io.distributedlock.store.redis.operation;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.redis.dispatch.Operation;
import io.distributedlock.store.redis.primary.ServerReport;
import io.distributedlock.store.redis.recovery.Deletion;
import io.distributedlock.store.redis.recovery.HeldRecord;
import io.distributedlock.store.redis.recovery.RecordKeeper;
import io.distributedlock.store.redis.recovery.RecoveryCommands;

/**
 * The operations of one store for its {@link RecordKeeper}.
 *
 * @param context the store
 */
public record RecoveryOperations(StoreContext context) implements RecoveryCommands {

	@Override
	public Operation<ServerReport> visit(int bucket, long deadline) {
		return new VisitOperation(this.context, bucket, deadline);
	}

	@Override
	public Operation<Long> visitAllSlots(int bucket, long deadline) {
		return new SlotsOperation(this.context, bucket, deadline);
	}

	@Override
	public Operation<Boolean> check(HeldRecord record, long deadline) {
		return new CheckOperation(this.context, record, deadline);
	}

	@Override
	public Operation<Boolean> confirm(HeldRecord record, long deadline) {
		return new ConfirmOperation(this.context, record, deadline);
	}

	@Override
	public Operation<Boolean> recover(HeldRecord record, long deadline) {
		return new RecoverOperation(this.context, record, deadline);
	}

	@Override
	public Operation<?> repeatRelease(HeldRecord record, long deadline) {
		return record.isShare() ? ShareReleaseOperation.repeat(this.context, record, deadline)
				: ReleaseOperation.repeat(this.context, record.id(), record.attempt(), deadline);
	}

	@Override
	public Operation<?> repeat(Deletion deletion, long deadline) {
		return switch (deletion) {
			case Deletion.Release(LockKey key, AttemptId attempt) ->
				ReleaseOperation.repeat(this.context, key.id(), attempt, deadline);
			case Deletion.ForcedRelease(LockKey key, long token) ->
				ForceReleaseOperation.repeat(this.context, key, token, deadline);
			case Deletion.Clearing(LockKey key, String period) ->
				ClearKeptKeyOperation.repeat(this.context, key, period, deadline);
		};
	}

}
