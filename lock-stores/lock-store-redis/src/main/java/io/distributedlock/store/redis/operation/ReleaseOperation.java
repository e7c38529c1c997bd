package io.distributedlock.store.redis.operation;

import java.time.Duration;
import java.util.List;

import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;

/**
 * Gives a grant back.
 */
public final class ReleaseOperation extends LeaseOperation<ReleaseReply> {

	private static final ReleaseReply FREED = new ReleaseReply.Released(false);

	/** Replaces the kind of the record in the argument. */
	private static final byte DETACHED = 'd';

	private final AttemptId attempt;

	private final Duration keepFor;

	private final EndingRecord ending;

	private boolean detached;

	public ReleaseOperation(StoreContext context, ReleaseCommand command, long deadline) {
		this(context, command.key().id(), command.attempt(), command.keepFor(),
				EndingRecord.begin(context, command.attempt(), command.keepFor()), deadline);
	}

	private ReleaseOperation(StoreContext context, String id, AttemptId attempt, Duration keepFor, EndingRecord ending,
			long deadline) {
		super(context, id, deadline);
		this.attempt = attempt;
		this.keepFor = keepFor;
		this.ending = ending;
	}

	/**
	 * Releases a detached lock, and notifies the instance that would restore it.
	 */
	public static ReleaseOperation ofDetachedLock(StoreContext context, ReleaseCommand command, long deadline) {
		ReleaseOperation release = new ReleaseOperation(context, command, deadline);
		release.detached = true;
		return release;
	}

	/**
	 * Repeats a release that the server may have missed.
	 */
	static ReleaseOperation repeat(StoreContext context, String id, AttemptId attempt, long deadline) {
		return new ReleaseOperation(context, id, attempt, Duration.ZERO, EndingRecord.none(context), deadline);
	}

	/**
	 * Completes a release that would also have created a holder, which a pause forbids.
	 */
	static void replace(StoreOperation<ReleaseReply> paused, ReleaseCommand command, EndingRecord ending) {
		ReleaseOperation release = new ReleaseOperation(paused.context(), command.key().id(), command.attempt(),
				Duration.ZERO, ending, paused.deadline());
		release.whenComplete((reply, failure) -> {
			if (failure instanceof StoreException known) {
				paused.fail(known);
			}
			else {
				paused.complete(reply);
			}
		});
		paused.context().submit(release);
	}

	@Override
	protected void body(List<byte[]> keys, List<byte[]> arguments) {
		context().addLeaseKeys(id(), keys);
		long millis = this.ending.kept() ? millis(this.keepFor) : 0;
		byte[] argument = new byte[HOLDER_LENGTH + ((millis > 0) ? Ascii.digits(millis) : 0)];
		putHolder(argument, 0, this.attempt);
		if (this.detached) {
			argument[1] = DETACHED;
		}
		if (millis > 0) {
			Ascii.put(argument, HOLDER_LENGTH, millis);
		}
		arguments.add(argument);
	}

	/**
	 * Rounds up: the lock must stay taken for at least that long.
	 */
	private static long millis(Duration keepFor) {
		return keepFor.plusNanos(999_999).toMillis();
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
		released(FREED);
	}

	@Override
	protected void answered(Answer answer, long sentAt, long receivedAt) {
		switch (answer.kind()) {
			case 'F' -> released(FREED);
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
