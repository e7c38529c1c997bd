package io.distributedlock.store.redis.operation;

import java.time.Duration;
import java.util.List;

import io.distributedlock.spi.DowngradeCommand;
import io.distributedlock.spi.DowngradeReply;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.recovery.HeldRecord;
import org.jspecify.annotations.Nullable;

/**
 * Turns a grant into a reader's share.
 */
public final class DowngradeOperation extends ShareOperation<DowngradeReply> {

	private final DowngradeCommand command;

	private final @Nullable HeldRecord writer;

	public DowngradeOperation(StoreContext context, DowngradeCommand command, long deadline) {
		super(context, LockScript.DOWNGRADE, command.key().id(), deadline);
		this.command = command;
		this.writer = context.records().get(command.attempt());
		if (this.writer != null) {
			this.writer.beginDowngrade();
		}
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
			case 'D' -> {
				// The holder keeps a deadline that is later than the ttl.
				long left = (this.writer != null) ? this.writer.remaining(sentAt) : 0;
				hold(HeldRecord.READER, this.command.reader(), answer.number(0), 1, sentAt,
						Duration.ofNanos(Math.max(left, this.command.ttl().toNanos())));
				context().records().remove(this.command.attempt());
				complete(new DowngradeReply.Downgraded(answer.number(0)));
			}
			case 'N' -> missing(this.writer, new DowngradeReply.NotOwner());
			default -> fail(context().failure(answer));
		}
	}

}
