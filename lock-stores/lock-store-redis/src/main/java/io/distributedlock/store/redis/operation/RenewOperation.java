package io.distributedlock.store.redis.operation;

import java.util.List;

import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.store.redis.dispatch.Operation;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;

/**
 * Keeps a grant or a share alive.
 */
public final class RenewOperation extends StoreOperation<RenewReply> {

	private final RenewCommand command;

	private final boolean shared;

	public RenewOperation(StoreContext context, RenewCommand command, boolean shared, long deadline) {
		super(context, shared ? LockScript.SHARE_RENEW : LockScript.RENEW, command.key(), deadline);
		this.command = command;
		this.shared = shared;
	}

	@Override
	protected void header(List<? extends Operation<?>> all, List<byte[]> keys, List<byte[]> arguments) {
		if (this.shared) {
			// Only so that in a Cluster all keys begin with one of the bucket.
			keys.add(context().layout().mark(bucket()));
		}
	}

	@Override
	protected void body(List<byte[]> keys, List<byte[]> arguments) {
		keys.add(context().layout().record(id()));
		if (this.shared) {
			keys.add(context().layout().shares(id()));
			keys.add(context().layout().owners(id()));
		}
		arguments.add(Ascii.bytes(this.command.attempt().toString() + this.command.ttl().toMillis()));
	}

	@Override
	protected long usefulUntil(long sentAt) {
		return withinHalf(this.command.ttl(), sentAt);
	}

	@Override
	protected String grantKinds() {
		return "Y";
	}

	@Override
	protected void answered(Answer answer, long sentAt, long receivedAt) {
		switch (answer.kind()) {
			case 'Y' -> {
				prolong(this.command.attempt(), sentAt, this.command.ttl());
				complete(RenewReply.RENEWED);
			}
			case 'N' -> missing(context().records().get(this.command.attempt()), RenewReply.NOT_OWNER);
			default -> fail(context().failure(answer));
		}
	}

}
