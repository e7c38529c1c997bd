package io.distributedlock.store.redis.operation;

import java.util.List;

import io.distributedlock.spi.ExtendCommand;
import io.distributedlock.spi.ExtendReply;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;

/**
 * Gives a share its full ttl if nobody waits.
 */
public final class ShareExtendOperation extends ShareOperation<ExtendReply> {

	private final ExtendCommand command;

	public ShareExtendOperation(StoreContext context, ExtendCommand command, long deadline) {
		super(context, LockScript.SHARE_EXTEND, command.key().id(), deadline);
		this.command = command;
	}

	@Override
	protected void body(List<byte[]> keys, List<byte[]> arguments) {
		arguments.add(Ascii.bytes(this.command.attempt().toString()));
		arguments.add(Ascii.bytes(this.command.ttl().toMillis()));
	}

	@Override
	protected String grantKinds() {
		return "X";
	}

	@Override
	protected void answered(Answer answer, long sentAt, long receivedAt) {
		switch (answer.kind()) {
			case 'X' -> {
				prolong(this.command.attempt(), sentAt, this.command.ttl());
				complete(new ExtendReply.Extended(answer.number(0), 1));
			}
			case 'Y' -> complete(new ExtendReply.Yield());
			case 'N' -> missing(context().records().get(this.command.attempt()), new ExtendReply.NotOwner());
			default -> fail(context().failure(answer));
		}
	}

}
