package io.distributedlock.store.redis.operation;

import java.util.List;

import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.Share;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.recovery.HeldRecord;

/**
 * Asks for a share of a lock.
 */
public final class ShareAcquireOperation extends ShareOperation<AcquireReply> {

	private final SharedAcquireCommand command;

	public ShareAcquireOperation(StoreContext context, SharedAcquireCommand command, long deadline) {
		super(context, LockScript.SHARE, command.key().id(), deadline);
		this.command = command;
	}

	@Override
	protected void body(List<byte[]> keys, List<byte[]> arguments) {
		int permits = switch (this.command.share()) {
			case Share.Permits(int limit) -> limit;
			case Share.Readers() -> 0;
		};
		arguments.add(Ascii.bytes(this.command.attempt().toString()));
		arguments.add(Ascii.bytes((permits > 0) ? "+" : "*"));
		arguments.add(Ascii.bytes(permits));
		arguments.add(Ascii.bytes(this.command.ttl().toMillis()));
		arguments.add(Ascii.bytes(context().clock(bucket()).at(deadline())));
		arguments.add(Ascii.bytes(this.command.queue() ? String.valueOf(context().entryKind()) : "n"));
	}

	@Override
	protected boolean createsHolder() {
		return true;
	}

	@Override
	protected String grantKinds() {
		return "g";
	}

	@Override
	protected void answered(Answer answer, long sentAt, long receivedAt) {
		switch (answer.kind()) {
			case 'g' -> {
				context().clock(bucket()).observe(answer.number(2), sentAt, receivedAt);
				char kind = switch (this.command.share()) {
					case Share.Permits _ -> HeldRecord.PERMIT;
					case Share.Readers _ -> HeldRecord.READER;
				};
				hold(kind, this.command.attempt(), answer.number(0), 1, sentAt, this.command.ttl());
				complete(new AcquireReply.Granted(answer.number(0), 1));
			}
			case 'R' -> {
				context().clock(bucket()).observe(answer.number(2), sentAt, receivedAt);
				String holder = answer.textToEnd(3);
				complete(new AcquireReply.Refused(holder.isEmpty() ? null : holder,
						AcquireOperation.freeIn(answer.number(1)), answer.number(0) == 1));
			}
			case 'L' -> late(answer.number(0), receivedAt);
			default -> fail(context().failure(answer));
		}
	}

}
