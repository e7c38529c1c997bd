package io.distributedlock.store.redis.operation;

import java.util.List;
import java.util.concurrent.TimeUnit;

import io.distributedlock.store.redis.dispatch.Operation;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.recovery.HeldRecord;

/**
 * Renews a record for the time that it has left. Unlike a check, this is a write, so the
 * replicas can acknowledge it. The result is whether the record exists.
 */
final class ConfirmOperation extends StoreOperation<Boolean> {

	/** The script for shares briefly gives this ttl to the record of all holders. */
	private static final long SHORTEST_TTL_MILLIS = 100;

	private final HeldRecord record;

	ConfirmOperation(StoreContext context, HeldRecord record, long deadline) {
		super(context, record.isShare() ? LockScript.SHARE_RENEW : LockScript.RENEW, record.id(), deadline);
		this.record = record;
	}

	@Override
	protected void header(List<? extends Operation<?>> all, List<byte[]> keys, List<byte[]> arguments) {
		if (this.record.isShare()) {
			keys.add(context().layout().mark(bucket()));
		}
	}

	@Override
	protected void body(List<byte[]> keys, List<byte[]> arguments) {
		keys.add(context().layout().record(id()));
		if (this.record.isShare()) {
			keys.add(context().layout().shares(id()));
			keys.add(context().layout().owners(id()));
		}
		long left = TimeUnit.NANOSECONDS.toMillis(this.record.remaining(System.nanoTime()));
		arguments.add(Ascii.bytes(this.record.attempt().toString() + Math.max(SHORTEST_TTL_MILLIS, left)));
	}

	@Override
	protected String grantKinds() {
		return "Y";
	}

	@Override
	protected void answered(Answer answer, long sentAt, long receivedAt) {
		switch (answer.kind()) {
			case 'Y' -> {
				confirm(this.record, sentAt);
				complete(true);
			}
			case 'N' -> complete(false);
			default -> fail(context().failure(answer));
		}
	}

}
