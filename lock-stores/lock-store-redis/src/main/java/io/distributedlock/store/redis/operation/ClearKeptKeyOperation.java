package io.distributedlock.store.redis.operation;

import java.nio.charset.StandardCharsets;
import java.util.List;

import io.distributedlock.LockKey;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.LockScript;

/**
 * Ends the kept period that an {@link InspectOperation} has reported.
 */
public final class ClearKeptKeyOperation extends StoreOperation<Boolean> {

	private final String period;

	public ClearKeptKeyOperation(StoreContext context, LockKey key, String period, long deadline) {
		super(context, LockScript.CLEAR_KEPT_KEY, key, deadline);
		String suffix = suffix(key);
		this.period = period.endsWith(suffix) ? period.substring(0, period.length() - suffix.length()) : "";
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
