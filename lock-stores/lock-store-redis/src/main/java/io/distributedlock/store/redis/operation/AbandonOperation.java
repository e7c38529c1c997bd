package io.distributedlock.store.redis.operation;

import java.util.List;

import org.jspecify.annotations.Nullable;

import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;

/**
 * Takes away whatever an attempt has.
 */
public final class AbandonOperation extends StoreOperation<@Nullable Void> {

	private final AbandonCommand command;

	public AbandonOperation(StoreContext context, AbandonCommand command, long deadline) {
		super(context, LockScript.ABANDON, command.key(), deadline);
		this.command = command;
		context.records().released(context.records().remove(command.attempt()));
	}

	@Override
	protected void body(List<byte[]> keys, List<byte[]> arguments) {
		arguments.add(context().instance());
		context().addPassing(bucket(), arguments);
		context().addKeys(id(), keys);
		arguments.add(Ascii.bytes(this.command.attempt().toString()));
	}

	@Override
	protected void answered(Answer answer, long sentAt, long receivedAt) {
		switch (answer.kind()) {
			case 'F', 'R' -> complete(null);
			default -> fail(context().failure(answer));
		}
	}

}
