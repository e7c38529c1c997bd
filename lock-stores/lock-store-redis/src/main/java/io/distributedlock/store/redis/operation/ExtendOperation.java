package io.distributedlock.store.redis.operation;

import java.util.List;

import io.distributedlock.spi.ExtendCommand;
import io.distributedlock.spi.ExtendReply;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.recovery.HeldRecord;

/**
 * Asks for more tokens for a grant.
 */
public final class ExtendOperation extends StoreOperation<ExtendReply> {

	private final ExtendCommand command;

	public ExtendOperation(StoreContext context, ExtendCommand command, long deadline) {
		super(context, LockScript.EXTEND, command.key(), deadline);
		this.command = command;
	}

	@Override
	protected void body(List<byte[]> keys, List<byte[]> arguments) {
		keys.add(context().layout().mark(bucket()));
		context().addKeys(id(), keys);
		arguments.add(Ascii.bytes(this.command.attempt().toString()));
		arguments.add(Ascii.bytes(this.command.ttl().toMillis()));
		arguments.add(Ascii.bytes(this.command.tokens()));
	}

	@Override
	protected String grantKinds() {
		return "X";
	}

	@Override
	protected void answered(Answer answer, long sentAt, long receivedAt) {
		switch (answer.kind()) {
			case 'X' -> {
				HeldRecord record = prolong(this.command.attempt(), sentAt, this.command.ttl());
				if (record != null) {
					record.lastToken(answer.number(0) + answer.number(1) - 1);
				}
				complete(new ExtendReply.Extended(answer.number(0), (int) answer.number(1)));
			}
			case 'Y' -> complete(new ExtendReply.Yield());
			case 'N' -> missing(context().records().get(this.command.attempt()), new ExtendReply.NotOwner());
			default -> fail(context().failure(answer));
		}
	}

}
