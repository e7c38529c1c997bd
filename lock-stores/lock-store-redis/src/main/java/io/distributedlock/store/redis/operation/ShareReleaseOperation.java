package io.distributedlock.store.redis.operation;

import java.time.Duration;
import java.util.List;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.recovery.HeldRecord;

/**
 * Gives a share back, or takes away whatever an attempt for one has.
 */
public final class ShareReleaseOperation extends ShareOperation<ReleaseReply> {

	private final AttemptId attempt;

	private final boolean abandon;

	private final Duration keepFor;

	private final EndingRecord ending;

	private ShareReleaseOperation(StoreContext context, String id, AttemptId attempt, boolean abandon, Duration keepFor,
			long deadline) {
		super(context, LockScript.SHARE_RELEASE, id, deadline);
		this.attempt = attempt;
		this.abandon = abandon;
		this.keepFor = keepFor;
		this.ending = EndingRecord.begin(context, attempt, keepFor);
	}

	public static ShareReleaseOperation release(StoreContext context, LockKey key, AttemptId attempt, Duration keepFor,
			long deadline) {
		return new ShareReleaseOperation(context, key.id(), attempt, false, keepFor, deadline);
	}

	public static ShareReleaseOperation abandon(StoreContext context, LockKey key, AttemptId attempt, long deadline) {
		return new ShareReleaseOperation(context, key.id(), attempt, true, Duration.ZERO, deadline);
	}

	/**
	 * Repeats a release that the server may have missed.
	 */
	static ShareReleaseOperation repeat(StoreContext context, HeldRecord record, long deadline) {
		return new ShareReleaseOperation(context, record.id(), record.attempt(), false, Duration.ZERO, deadline);
	}

	@Override
	protected void body(List<byte[]> keys, List<byte[]> arguments) {
		arguments.add(Ascii.bytes(this.attempt.toString()));
		arguments.add(Ascii.bytes(this.abandon ? "a" : "r"));
		// Rounds up: the room must stay taken for at least that long.
		arguments.add(Ascii.bytes(this.keepFor.plusNanos(999_999).toMillis()));
	}

	/**
	 * A kept key must survive a failover, as a held lock must.
	 */
	@Override
	protected String grantKinds() {
		return this.ending.kept() ? "F" : "";
	}

	/**
	 * The primary has executed the release, so it is not repeated.
	 */
	@Override
	protected void unacknowledged(StoreException failure) {
		released(new ReleaseReply.Released(false));
	}

	@Override
	protected void answered(Answer answer, long sentAt, long receivedAt) {
		switch (answer.kind()) {
			case 'F' -> released(new ReleaseReply.Released(false));
			case 'R' -> released(new ReleaseReply.Released(true));
			case 'N' -> missing(this.ending.record(), new ReleaseReply.NotOwner());
			default -> fail(context().failure(answer));
		}
	}

	@Override
	protected void beforeFailure(boolean mayHaveExecuted) {
		this.ending.failed();
	}

	private void released(ReleaseReply reply) {
		this.ending.released();
		complete(reply);
	}

}
