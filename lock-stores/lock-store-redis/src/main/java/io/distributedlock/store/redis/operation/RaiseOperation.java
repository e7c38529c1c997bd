package io.distributedlock.store.redis.operation;

import java.time.Duration;
import java.util.List;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.recovery.HeldRecord;

/**
 * Tells a server of a Redlock which tokens the quorum has agreed on.
 */
public final class RaiseOperation extends StoreOperation<Boolean> {

	/** The first token stays as it is. */
	public static final long SAME_FIRST = 0;

	private static final int TOKEN_DIGITS = 16;

	private final AttemptId attempt;

	private final long first;

	private final long last;

	private final Duration ttl;

	public RaiseOperation(StoreContext context, LockKey key, AttemptId attempt, long first, long last, Duration ttl,
			long deadline) {
		super(context, LockScript.RAISE, key, deadline);
		this.attempt = attempt;
		this.first = first;
		this.last = last;
		this.ttl = ttl;
	}

	@Override
	protected void body(List<byte[]> keys, List<byte[]> arguments) {
		keys.add(context().layout().mark(bucket()));
		keys.add(context().layout().record(id()));
		arguments.add(Ascii.bytes(this.attempt.toString()));
		arguments.add((this.first == SAME_FIRST) ? new byte[0] : token(this.first));
		arguments.add(token(this.last));
		arguments.add(Ascii.bytes(this.ttl.toMillis()));
	}

	private static byte[] token(long token) {
		byte[] text = new byte[TOKEN_DIGITS];
		Ascii.pad(text, 0, token, TOKEN_DIGITS);
		return text;
	}

	@Override
	protected void answered(Answer answer, long sentAt, long receivedAt) {
		switch (answer.kind()) {
			case 'Y' -> raised(sentAt);
			case 'N' -> complete(false);
			default -> fail(context().failure(answer));
		}
	}

	private void raised(long sentAt) {
		HeldRecord record = prolong(this.attempt, sentAt, this.ttl);
		if (record != null) {
			record.lastToken(this.last);
			if (this.first != SAME_FIRST) {
				record.firstToken(this.first);
			}
		}
		complete(true);
	}

}
