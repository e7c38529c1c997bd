package io.distributedlock.store.redis.dispatch;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.LockScript;
import org.jspecify.annotations.Nullable;

/**
 * An operation whose result is the text of its reply. The reply {@code Y} is a grant.
 */
final class StubOperation extends Operation<String> {

	final List<Long> serverTimes = new ArrayList<>();

	private final boolean createsHolder;

	Duration ttl = Duration.ofHours(1);

	/** The last result of {@link #usefulUntil(long)}. */
	long usefulUntil;

	StubOperation(LockScript script, boolean createsHolder) {
		super(script, "stock", 0, System.nanoTime() + Duration.ofMinutes(1).toNanos());
		this.createsHolder = createsHolder;
	}

	@Nullable Throwable failure() {
		return handle((reply, failure) -> failure).getNow(null);
	}

	@Override
	protected void body(List<byte[]> keys, List<byte[]> arguments) {
	}

	@Override
	protected void answered(Answer answer, long sentAt, long receivedAt) {
		complete(answer.toString());
	}

	@Override
	protected boolean createsHolder() {
		return this.createsHolder;
	}

	@Override
	protected long usefulUntil(long sentAt) {
		this.usefulUntil = withinHalf(this.ttl, sentAt);
		return this.usefulUntil;
	}

	@Override
	protected String grantKinds() {
		return "Y";
	}

	@Override
	protected void serverTime(long micros, long sentAt, long receivedAt) {
		this.serverTimes.add(micros);
	}

}
