package io.distributedlock.store.redis.operation;

import java.time.Duration;
import java.util.List;

import io.distributedlock.spi.QueueingLockStore.Successor;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StorePausedException;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.recovery.HeldRecord;

/**
 * Gives a grant back and asks for the next one of this instance.
 */
public final class ExchangeOperation extends StoreOperation<ReleaseReply> {

	private final ReleaseCommand command;

	private final EndingRecord ending;

	private final Successor successor;

	public ExchangeOperation(StoreContext context, ReleaseCommand command, Successor successor, long deadline) {
		super(context, LockScript.EXCHANGE, command.key(), deadline);
		this.command = command;
		this.ending = EndingRecord.begin(context, command.attempt(), Duration.ZERO);
		this.successor = successor;
	}

	@Override
	protected void body(List<byte[]> keys, List<byte[]> arguments) {
		keys.add(context().layout().mark(bucket()));
		context().addQueueing(bucket(), arguments);
		context().addKeys(id(), keys);
		arguments.add(Ascii.bytes(this.command.attempt().toString()));
		arguments.add(Ascii.bytes(this.successor.attempt().toString()));
		arguments.add(Ascii.bytes(this.successor.ttl().toMillis()));
		arguments.add(Ascii.bytes(this.successor.tokens()));
		arguments.add(Ascii.bytes(context().clock(bucket()).at(deadline())));
		arguments.add(Ascii.bytes(String.valueOf(context().entryKind())));
	}

	@Override
	protected boolean createsHolder() {
		return true;
	}

	@Override
	protected void paused(StorePausedException pause) {
		ReleaseOperation.replace(this, this.command, this.ending);
	}

	@Override
	protected String grantKinds() {
		return "S";
	}

	/**
	 * The old grant has ended all the same, and asking for the successor again will say
	 * what is wrong.
	 */
	@Override
	protected void unacknowledged(StoreException failure) {
		released(new ReleaseReply.Queued(false));
	}

	@Override
	protected void answered(Answer answer, long sentAt, long receivedAt) {
		switch (answer.kind()) {
			case 'S' -> {
				int tokens = (int) answer.number(1);
				hold(HeldRecord.EXCLUSIVE, this.successor.attempt(), answer.number(0), tokens, sentAt,
						this.successor.ttl());
				released(new ReleaseReply.Succeeded(answer.number(0), tokens));
			}
			case 'Q' -> released(new ReleaseReply.Queued(answer.number(0) == 1));
			case 'N' -> missing(this.ending.record(), new ReleaseReply.NotOwner());
			default -> fail(context().failure(answer));
		}
	}

	@Override
	protected void beforeFailure(boolean mayHaveExecuted) {
		this.ending.failed();
	}

	private void released(ReleaseReply reply) {
		this.ending.released();
		complete(reply);
	}

}
