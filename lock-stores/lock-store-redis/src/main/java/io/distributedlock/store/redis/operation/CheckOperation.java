package io.distributedlock.store.redis.operation;

import java.util.List;

import io.distributedlock.store.redis.dispatch.Operation;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.recovery.HeldRecord;

/**
 * Checks whether the record of a held lock exists.
 */
final class CheckOperation extends StoreOperation<Boolean> {

	private final HeldRecord record;

	CheckOperation(StoreContext context, HeldRecord record, long deadline) {
		super(context, LockScript.CHECK, record.id(), deadline);
		this.record = record;
	}

	@Override
	protected void header(List<? extends Operation<?>> all, List<byte[]> keys, List<byte[]> arguments) {
		arguments.add(context().layout().idOffset(bucket()));
	}

	@Override
	protected void body(List<byte[]> keys, List<byte[]> arguments) {
		context().addRecordKeys(this.record, keys);
		arguments.add(Ascii.bytes(this.record.kind() + this.record.attempt().toString()));
	}

	@Override
	protected void answered(Answer answer, long sentAt, long receivedAt) {
		switch (answer.kind()) {
			case 'Y' -> {
				this.record.found(sentAt);
				this.record.confirmed(context().primaries().replication().readConfirmsUntil(sentAt));
				complete(true);
			}
			case 'M' -> complete(false);
			default -> fail(context().failure(answer));
		}
	}

}
