package io.distributedlock.store.redis.operation;

import java.time.Duration;
import java.util.List;

import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;

/**
 * Gives a grant back; the next caller in strict order has the lock at once if it is of
 * this instance.
 */
public final class FairReleaseOperation extends StoreOperation<ReleaseReply> {

	private final ReleaseCommand command;

	private final Duration ttl;

	public FairReleaseOperation(StoreContext context, ReleaseCommand command, Duration ttl, long deadline) {
		super(context, LockScript.FAIR_RELEASE, command.key(), deadline);
		this.command = command;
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
	protected String grantKinds() {
		return "P";
	}

	/**
	 * The old grant has ended all the same, and asking for the next one again will say
	 * what is wrong.
	 */
	@Override
	protected void unacknowledged(StoreException failure) {
		complete(new ReleaseReply.Released(true));
	}

	@Override
	protected void answered(Answer answer, long sentAt, long receivedAt) {
		switch (answer.kind()) {
			case 'P' -> complete(new ReleaseReply.Passed(AttemptId.parse(answer.text(0)), answer.number(1)));
			case 'F' -> complete(new ReleaseReply.Released(false));
			case 'R' -> complete(new ReleaseReply.Released(true));
			case 'N' -> complete(new ReleaseReply.NotOwner());
			default -> fail(context().failure(answer));
		}
	}

}
