package io.distributedlock.store.redis.operation;

import java.util.List;
import java.util.Optional;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;

/**
 * Reads a lock's record from a Redlock server. The result is empty if the attempt does
 * not hold the lock there.
 */
public final class VerifyOperation extends StoreOperation<Optional<HolderRecord>> {

	private final AttemptId attempt;

	public VerifyOperation(StoreContext context, LockKey key, AttemptId attempt, long deadline) {
		super(context, LockScript.VERIFY, key, deadline);
		this.attempt = attempt;
	}

	@Override
	protected void body(List<byte[]> keys, List<byte[]> arguments) {
		keys.add(context().layout().record(id()));
		arguments.add(Ascii.bytes(this.attempt.toString()));
	}

	@Override
	protected void answered(Answer answer, long sentAt, long receivedAt) {
		switch (answer.kind()) {
			case 'Y' -> complete(Optional.of(new HolderRecord(this.attempt, answer.rest())));
			case 'N' -> complete(Optional.empty());
			default -> fail(context().failure(answer));
		}
	}

}
