package io.distributedlock.store.redis.operation;

import java.time.Duration;
import java.util.List;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.recovery.HeldRecord;
import io.distributedlock.store.redis.recovery.RecordKeeper;

/**
 * Reads a record that a Redlock server has just renewed, and passes it to the
 * {@link RecordKeeper}. The result is false if the record is gone.
 */
public final class KeepOperation extends StoreOperation<Boolean> {

	private final AttemptId attempt;

	private final Duration ttl;

	public KeepOperation(StoreContext context, LockKey key, AttemptId attempt, Duration ttl, long deadline) {
		super(context, LockScript.VERIFY, key, deadline);
		this.attempt = attempt;
		this.ttl = ttl;
	}

	/** Returns whether the keeper has the record already. */
	public static boolean isKept(StoreContext context, AttemptId attempt) {
		return context.records().get(attempt) != null;
	}

	@Override
	protected void body(List<byte[]> keys, List<byte[]> arguments) {
		keys.add(context().layout().record(id()));
		arguments.add(Ascii.bytes(this.attempt.toString()));
	}

	@Override
	protected void answered(Answer answer, long sentAt, long receivedAt) {
		switch (answer.kind()) {
			case 'Y' -> {
				HolderRecord record = new HolderRecord(this.attempt, answer.rest());
				hold(HeldRecord.EXCLUSIVE, this.attempt, record.firstToken(), record.tokens(), sentAt, this.ttl);
				complete(true);
			}
			case 'N' -> complete(false);
			default -> fail(context().failure(answer));
		}
	}

}
