package io.distributedlock.store.redis.operation;

import java.util.List;

import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.store.redis.dispatch.Operation;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;

/**
 * Keeps a grant alive.
 */
public final class RenewOperation extends StoreOperation<RenewReply> {

	private final RenewCommand command;

	public RenewOperation(StoreContext context, RenewCommand command, long deadline) {
		super(context, LockScript.RENEW, command.key(), deadline);
		this.command = command;
	}

	@Override
	protected void header(List<? extends Operation<?>> all, List<byte[]> keys, List<byte[]> arguments) {
		// Nothing is common to all.
	}

	@Override
	protected void body(List<byte[]> keys, List<byte[]> arguments) {
		keys.add(context().layout().record(id()));
		arguments.add(Ascii.bytes(this.command.attempt().toString() + this.command.ttl().toMillis()));
	}

	@Override
	protected boolean mayGrant() {
		return true;
	}

	@Override
	protected boolean isGrant(Answer answer) {
		return answer.kind() == 'Y';
	}

	@Override
	protected void answered(Answer answer, long sentAt, long receivedAt) {
		switch (answer.kind()) {
			case 'Y' -> complete(RenewReply.RENEWED);
			case 'N' -> complete(RenewReply.NOT_OWNER);
			default -> fail(context().failure(answer));
		}
	}

}
