package io.distributedlock.store.redis.operation;

import java.nio.charset.StandardCharsets;
import java.util.List;

import io.distributedlock.LockKey;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;

/**
 * Ends the kept period that an {@link InspectOperation} has reported.
 */
public final class ClearKeptKeyOperation extends StoreOperation<Boolean> {

	private final String period;

	private final boolean restoredOnly;

	public ClearKeptKeyOperation(StoreContext context, LockKey key, String period, long deadline) {
		this(context, key, period, false, deadline);
	}

	private ClearKeptKeyOperation(StoreContext context, LockKey key, String period, boolean restoredOnly,
			long deadline) {
		super(context, LockScript.CLEAR_KEPT_KEY, key, deadline);
		this.restoredOnly = restoredOnly;
		String suffix = suffix(key);
		this.period = period.endsWith(suffix) ? period.substring(0, period.length() - suffix.length()) : "";
	}

	/**
	 * Repeats a clear. It applies only to a restored key that was acquired before the
	 * lookup, because a later period can have the same end.
	 */
	static ClearKeptKeyOperation repeat(StoreContext context, LockKey key, String period, long deadline) {
		return new ClearKeptKeyOperation(context, key, period, true, deadline);
	}

	/** Distinguishes the periods of different keys that end at the same time. */
	static String suffix(LockKey key) {
		return "-" + Integer.toUnsignedString(key.id().hashCode());
	}

	@Override
	protected void body(List<byte[]> keys, List<byte[]> arguments) {
		context().addPassing(bucket(), arguments);
		context().addKeys(id(), keys);
		keys.add(context().layout().cleared(id()));
		arguments.add(this.period.getBytes(StandardCharsets.UTF_8));
		if (this.restoredOnly) {
			arguments.add(Ascii.bytes("restored"));
		}
	}

	@Override
	protected void answered(Answer answer, long sentAt, long receivedAt) {
		switch (answer.kind()) {
			case 'F', 'R' -> {
				context().records().removeKeptKey(id());
				complete(true);
			}
			case 'N' -> complete(false);
			default -> fail(context().failure(answer));
		}
	}

}
