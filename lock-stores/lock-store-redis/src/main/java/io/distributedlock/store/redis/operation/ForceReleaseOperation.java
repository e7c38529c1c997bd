package io.distributedlock.store.redis.operation;

import java.util.List;

import io.distributedlock.LockKey;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;

/**
 * Ends the grant that has a given token.
 */
public final class ForceReleaseOperation extends StoreOperation<Boolean> {

	private final long token;

	private final boolean exclusiveOnly;

	public ForceReleaseOperation(StoreContext context, LockKey key, long token, long deadline) {
		this(context, key, token, false, deadline);
	}

	private ForceReleaseOperation(StoreContext context, LockKey key, long token, boolean exclusiveOnly, long deadline) {
		super(context, LockScript.FORCE_RELEASE, key, deadline);
		this.token = token;
		this.exclusiveOnly = exclusiveOnly;
	}

	/**
	 * Repeats a forced release. It applies only to an exclusive lock, because later
	 * readers can have the same token.
	 */
	static ForceReleaseOperation repeat(StoreContext context, LockKey key, long token, long deadline) {
		return new ForceReleaseOperation(context, key, token, true, deadline);
	}

	@Override
	protected void body(List<byte[]> keys, List<byte[]> arguments) {
		context().addPassing(bucket(), arguments);
		context().addKeys(id(), keys);
		arguments.add(Ascii.bytes(this.token));
		if (this.exclusiveOnly) {
			arguments.add(Ascii.bytes("exclusive"));
		}
	}

	/**
	 * The holder may have crashed, and then cannot repeat the release after a failover.
	 */
	@Override
	protected String grantKinds() {
		return "FR";
	}

	@Override
	protected void unacknowledged(StoreException failure) {
		complete(true);
	}

	@Override
	protected void answered(Answer answer, long sentAt, long receivedAt) {
		switch (answer.kind()) {
			case 'F', 'R' -> complete(true);
			case 'N' -> complete(false);
			default -> fail(context().failure(answer));
		}
	}

}
