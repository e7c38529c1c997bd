package io.distributedlock.store.redis.operation;

import java.time.Duration;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.dispatch.Operation;
import io.distributedlock.store.redis.primary.Primaries;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.protocol.RedisErrors;
import io.distributedlock.store.redis.recovery.HeldRecord;
import org.jspecify.annotations.Nullable;

/**
 * An operation of a store, of which it knows what its script has to be told.
 *
 * @param <R> type of the result
 */
abstract class StoreOperation<R> extends Operation<R> {

	private static final int MOST_RESENDS = 3;

	private final StoreContext context;

	/** Used by one thread at a time: an operation is in one call at a time. */
	private int resends;

	private boolean restored;

	StoreOperation(StoreContext context, LockScript script, LockKey key, long deadline) {
		this(context, script, key.id(), deadline);
	}

	StoreOperation(StoreContext context, LockScript script, String id, long deadline) {
		this(context, script, id, context.layout().bucket(id), deadline);
	}

	StoreOperation(StoreContext context, LockScript script, String id, int bucket, long deadline) {
		super(script, id, bucket, deadline);
		this.context = context;
	}

	final StoreContext context() {
		return this.context;
	}

	@Override
	protected final void serverTime(long micros, long sentAt, long receivedAt) {
		this.context.clock(bucket()).observe(micros, sentAt, receivedAt);
	}

	/**
	 * Remembers a record that the script has written, before the caller learns of it.
	 */
	final void hold(char kind, AttemptId attempt, long firstToken, long tokens, long sentAt, Duration ttl) {
		if (this.context.keepsRecords()) {
			HeldRecord record = new HeldRecord(id(), kind, attempt, firstToken, sentAt);
			record.lastToken(firstToken + tokens - 1);
			confirm(record, sentAt);
			this.context.records().add(record, primary(), sentAt, ttl);
		}
	}

	/**
	 * Remembers that the script has renewed a record.
	 * @return the record, or null if this instance does not keep it
	 */
	final @Nullable HeldRecord prolong(AttemptId attempt, long sentAt, Duration ttl) {
		HeldRecord record = this.context.records().get(attempt);
		if (record != null) {
			record.prolong(sentAt, ttl);
			confirm(record, sentAt);
		}
		return record;
	}

	/**
	 * Records that a grant which counts has confirmed a record.
	 */
	final void confirm(HeldRecord record, long sentAt) {
		Primaries primaries = this.context.primaries();
		record.confirmed(primaries.replication().grantConfirmsUntil(primaries.of(bucket()), sentAt));
	}

	/**
	 * Handles the reply that the holder has no record. On a new primary, the record is
	 * restored once, and this operation is repeated.
	 * @param record what this instance knows of the record
	 * @param notOwner the result if the lock is lost
	 */
	final void missing(@Nullable HeldRecord record, R notOwner) {
		if (record == null || this.restored || !record.isRestorable(this.context.primaries())
				|| record.remaining(System.nanoTime()) <= 0) {
			lost(record, notOwner);
			return;
		}
		this.restored = true;
		RecoverOperation recovery = new RecoverOperation(this.context, record, deadline());
		recovery.whenComplete((found, failure) -> {
			if (failure instanceof StoreException known) {
				fail(known);
			}
			else if (found) {
				this.context.submit(this);
			}
			else {
				lost(record, notOwner);
			}
		});
		this.context.submit(recovery);
	}

	private void lost(@Nullable HeldRecord record, R notOwner) {
		if (record != null) {
			this.context.records().remove(record);
		}
		complete(notOwner);
	}

	/**
	 * The server found the command too late. If the answer came in time, then its clock
	 * is not where it was expected: it was never seen before, or was set, or another
	 * server took over. Then it is sent again, with a limit by the clock as it is now.
	 * @param serverTime what the server's clock says
	 * @param receivedAt when the answer came
	 */
	final void late(long serverTime, long receivedAt) {
		this.context.clock(bucket()).reset(serverTime, receivedAt);
		if (deadline() - receivedAt > 0 && this.resends < MOST_RESENDS) {
			this.resends++;
			this.context.resend(this);
			return;
		}
		fail(RedisErrors.late(this.context.address()));
	}

}
