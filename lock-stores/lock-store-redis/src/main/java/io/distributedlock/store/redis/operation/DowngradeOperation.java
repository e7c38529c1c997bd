package io.distributedlock.store.redis.operation;

import java.util.List;

import io.distributedlock.spi.DowngradeCommand;
import io.distributedlock.spi.DowngradeReply;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;

/**
 * Turns a grant into a reader's share.
 */
public final class DowngradeOperation extends ShareOperation<DowngradeReply> {

	private final DowngradeCommand command;

	public DowngradeOperation(StoreContext context, DowngradeCommand command, long deadline) {
		super(context, LockScript.DOWNGRADE, command.key(), deadline);
		this.command = command;
	}

	@Override
	protected void body(List<byte[]> keys, List<byte[]> arguments) {
		arguments.add(Ascii.bytes(this.command.reader().toString()));
		arguments.add(Ascii.bytes(this.command.attempt().toString()));
		arguments.add(Ascii.bytes(this.command.ttl().toMillis()));
	}

	@Override
	protected String grantKinds() {
		return "D";
	}

	@Override
	protected void answered(Answer answer, long sentAt, long receivedAt) {
		switch (answer.kind()) {
			case 'D' -> complete(new DowngradeReply.Downgraded(answer.number(0)));
			case 'N' -> complete(new DowngradeReply.NotOwner());
			default -> fail(context().failure(answer));
		}
	}

}
