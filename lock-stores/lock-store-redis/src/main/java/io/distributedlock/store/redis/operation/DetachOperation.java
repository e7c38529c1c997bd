package io.distributedlock.store.redis.operation;

import java.util.List;

import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;

/**
 * Marks the copy of a record as that of a detached lock (rule R19).
 */
final class DetachOperation extends StoreOperation<Boolean> {

	private final AttemptId attempt;

	DetachOperation(StoreContext context, HeldRecord record, long deadline) {
		super(context, LockScript.DETACH, record.id, deadline);
		this.attempt = record.attempt;
	}

	@Override
	protected void body(List<byte[]> keys, List<byte[]> arguments) {
		context().addKeys(id(), keys);
		arguments.add(Ascii.bytes(this.attempt.toString()));
	}

	@Override
	protected void answered(Answer answer, long sentAt, long receivedAt) {
		complete(answer.kind() == 'D');
	}

}
