package io.distributedlock.store.redis.operation;

import java.time.Duration;
import java.util.List;

import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;

/**
 * Gives a grant back.
 */
public final class ReleaseOperation extends LeaseOperation<ReleaseReply> {

	private static final ReleaseReply FREED = new ReleaseReply.Released(false);

	private final ReleaseCommand command;

	public ReleaseOperation(StoreContext context, ReleaseCommand command, long deadline) {
		super(context, command.key(), deadline);
		this.command = command;
	}

	@Override
	protected void body(List<byte[]> keys, List<byte[]> arguments) {
		context().addLeaseKeys(id(), keys);
		Duration keepFor = this.command.keepFor();
		long millis = (keepFor.isZero() || keepFor.isNegative()) ? 0 : millis(keepFor);
		byte[] argument = new byte[HOLDER_LENGTH + ((millis > 0) ? Ascii.digits(millis) : 0)];
		putHolder(argument, 0, this.command.attempt());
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

	@Override
	protected void answered(Answer answer, long sentAt, long receivedAt) {
		switch (answer.kind()) {
			case 'F' -> complete(FREED);
			case 'R' -> complete(new ReleaseReply.Released(true));
			case 'N' -> complete(new ReleaseReply.NotOwner());
			default -> fail(context().failure(answer));
		}
	}

}
