package io.distributedlock.store.redis.operation;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.redis.dispatch.Operation;
import io.distributedlock.store.redis.primary.ServerReport;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.recovery.HeldRecord;

/**
 * Checks the record of a held lock, and restores it if the server permits that. The
 * result is whether the record exists afterwards.
 */
final class RecoverOperation extends StoreOperation<Boolean> {

	private static final int DIGITS = 16;

	private static final char DETACHED = 'd';

	private final HeldRecord record;

	private final String formerPrimary;

	RecoverOperation(StoreContext context, HeldRecord record, long deadline) {
		super(context, LockScript.RECOVER, record.id(), deadline);
		this.record = record;
		this.formerPrimary = Objects.requireNonNull(record.primary(), "primary");
		record.beginRestoration(deadline);
	}

	@Override
	protected void header(List<? extends Operation<?>> all, List<byte[]> keys, List<byte[]> arguments) {
		context().addRecoveryHeader(bucket(), keys, arguments);
	}

	@Override
	protected void body(List<byte[]> keys, List<byte[]> arguments) {
		context().addRecordKeys(this.record, keys);
		long millis = Math.max(0, TimeUnit.NANOSECONDS.toMillis(this.record.remaining(System.nanoTime()))) + 1;
		byte[] holder = new byte[1 + AttemptId.TEXT_LENGTH + 3 * DIGITS + this.formerPrimary.length()
				+ Ascii.digits(millis)];
		holder[0] = (byte) kind();
		int at = Ascii.put(holder, 1, this.record.attempt());
		Ascii.pad(holder, at, this.record.firstToken(), DIGITS);
		Ascii.pad(holder, at + DIGITS, this.record.lastToken(), DIGITS);
		at = Ascii.put(holder, at + 2 * DIGITS, this.formerPrimary);
		Ascii.pad(holder, at, context().clock(bucket()).at(deadline()), DIGITS);
		Ascii.put(holder, at + DIGITS, millis);
		arguments.add(holder);
	}

	private char kind() {
		return this.record.isDetached() ? DETACHED : this.record.kind();
	}

	@Override
	protected void answered(Answer answer, long sentAt, long receivedAt) {
		switch (answer.kind()) {
			case 'Y' -> {
				this.record.primary(primary());
				this.record.found(sentAt);
				complete(true);
			}
			case 'M' -> complete(false);
			case 'L' -> late(ServerReport.of(answer.report()).time(), receivedAt);
			default -> fail(context().failure(answer));
		}
	}

}
