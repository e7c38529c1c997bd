package io.distributedlock.store.redis.operation;

import java.time.Duration;
import java.util.List;

import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StorePausedException;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.recovery.HeldRecord;

/**
 * Gives a grant back; the next caller in strict order has the lock at once if it is of
 * this instance.
 */
public final class FairReleaseOperation extends StoreOperation<ReleaseReply> {

	private final ReleaseCommand command;

	private final EndingRecord ending;

	private final Duration ttl;

	public FairReleaseOperation(StoreContext context, ReleaseCommand command, Duration ttl, long deadline) {
		super(context, LockScript.FAIR_RELEASE, command.key(), deadline);
		this.command = command;
		this.ending = EndingRecord.begin(context, command.attempt(), Duration.ZERO);
		this.ttl = ttl;
	}

	@Override
	protected void body(List<byte[]> keys, List<byte[]> arguments) {
		keys.add(context().layout().mark(bucket()));
		context().addKeys(id(), keys);
		arguments.add(context().instance());
		context().addPassing(bucket(), arguments);
		arguments.add(Ascii.bytes(this.command.attempt().toString()));
		arguments.add(Ascii.bytes(this.ttl.toMillis()));
		arguments.add(Ascii.bytes(context().clock(bucket()).at(deadline())));
	}

	@Override
	protected boolean createsHolder() {
		return true;
	}

	@Override
	protected void paused(StorePausedException pause) {
		ReleaseOperation.replace(this, this.command, this.ending);
	}

	@Override
	protected String grantKinds() {
		return "P";
	}

	/**
	 * The old grant has ended all the same, and asking for the next one again will say
	 * what is wrong.
	 */
	@Override
	protected void unacknowledged(StoreException failure) {
		released(new ReleaseReply.Released(true));
	}

	@Override
	protected void answered(Answer answer, long sentAt, long receivedAt) {
		switch (answer.kind()) {
			case 'P' -> {
				AttemptId next = AttemptId.parse(answer.text(0));
				hold(HeldRecord.EXCLUSIVE, next, answer.number(1), 1, sentAt, this.ttl);
				released(new ReleaseReply.Passed(next, answer.number(1)));
			}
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
