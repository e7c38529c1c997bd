package io.distributedlock.store.redis.operation;

import java.time.Duration;
import java.util.List;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.redis.dispatch.Operation;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.recovery.HeldRecord;

/**
 * Replaces a placeholder on a Redlock server with the holder's record. The result is
 * false if the placeholder is gone.
 */
public final class RestoreOperation extends StoreOperation<Boolean> {

	private final AttemptId placeholder;

	private final HolderRecord record;

	private final Duration ttl;

	public RestoreOperation(StoreContext context, LockKey key, AttemptId placeholder, HolderRecord record, Duration ttl,
			long deadline) {
		super(context, LockScript.RESTORE, key, deadline);
		this.placeholder = placeholder;
		this.record = record;
		this.ttl = ttl;
	}

	@Override
	protected void header(List<? extends Operation<?>> all, List<byte[]> keys, List<byte[]> arguments) {
		keys.add(context().layout().mark(bucket()));
	}

	@Override
	protected void body(List<byte[]> keys, List<byte[]> arguments) {
		keys.add(context().layout().record(id()));
		arguments.add(Ascii.bytes(this.placeholder.toString() + this.ttl.toMillis() + "," + this.record.text()));
	}

	@Override
	protected void answered(Answer answer, long sentAt, long receivedAt) {
		// After a restart, a restored placeholder would displace the holder's record.
		context().records().remove(this.placeholder);
		switch (answer.kind()) {
			case 'Y' -> {
				hold(HeldRecord.EXCLUSIVE, this.record.attempt(), this.record.firstToken(), this.record.tokens(),
						sentAt, this.ttl);
				complete(true);
			}
			case 'N' -> complete(false);
			default -> fail(context().failure(answer));
		}
	}

}
