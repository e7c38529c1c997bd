package io.distributedlock.store.redis.dispatch;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.PendingCommand;
import io.distributedlock.spi.internal.StorePausedException;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.LockScript;
import org.jspecify.annotations.Nullable;

/**
 * One command for one lock. It is its own result, and ends by its deadline.
 *
 * @param <R> type of the result
 */
public abstract class Operation<R> extends PendingCommand<R> {

	private final LockScript script;

	private final String id;

	private final int bucket;

	/**
	 * The thread that is submitting this operation and may be blocked by it. Only that
	 * thread writes the field, and other threads never find themselves in it.
	 */
	private @Nullable Thread blockedCaller;

	/** The failure of a transmission that was repeated. */
	private volatile @Nullable StoreException lostReply;

	/** The id of the primary that has replied, if it is known. */
	private @Nullable String primary;

	protected Operation(LockScript script, String id, int bucket, long deadline) {
		super(deadline);
		this.script = script;
		this.id = id;
		this.bucket = bucket;
	}

	final LockScript script() {
		return this.script;
	}

	protected final String id() {
		return this.id;
	}

	protected final int bucket() {
		return this.bucket;
	}

	final void blockedCaller(@Nullable Thread thread) {
		this.blockedCaller = thread;
	}

	/**
	 * Records that the operation is sent again, although it may have been executed.
	 */
	final void resentAfter(StoreException failure) {
		markPossiblyExecuted();
		this.lostReply = failure;
	}

	/**
	 * Processes the reply. If a resent operation finds that the caller is not the owner,
	 * its first execution may have released the lock, so the outcome remains unknown.
	 */
	final void deliver(Answer answer, @Nullable String primary, long sentAt, long receivedAt) {
		this.primary = primary;
		StoreException failure = this.lostReply;
		if (failure != null && this.script != LockScript.INSPECT && answer.kind() == 'N') {
			fail(failure);
		}
		else {
			answered(answer, sentAt, receivedAt);
		}
	}

	/**
	 * Returns the id of the primary that sent the answer which is being processed.
	 */
	protected final @Nullable String primary() {
		return this.primary;
	}

	final boolean mayBlockCurrentThread() {
		return this.blockedCaller == Thread.currentThread();
	}

	/**
	 * Puts the operations of one script call into the order that the script wants. Asked
	 * of any of them.
	 */
	protected List<? extends Operation<?>> inOrder(List<? extends Operation<?>> all) {
		return all;
	}

	/**
	 * Adds what is common to all operations of one script call. Asked of the first.
	 */
	protected void header(List<? extends Operation<?>> all, List<byte[]> keys, List<byte[]> arguments) {
	}

	/**
	 * Adds the keys and arguments of this operation.
	 */
	protected abstract void body(List<byte[]> keys, List<byte[]> arguments);

	/**
	 * Takes the answer.
	 * @param answer what the script said of this operation
	 * @param sentAt when the call was sent
	 * @param receivedAt when the answer came
	 */
	protected abstract void answered(Answer answer, long sentAt, long receivedAt);

	/**
	 * Returns whether the operation can create a holder, which a pause must prevent.
	 */
	protected boolean createsHolder() {
		return false;
	}

	/**
	 * Ends an operation that can create a holder, and was not executed during a pause.
	 */
	protected void paused(StorePausedException pause) {
		fail(pause);
	}

	/**
	 * Returns until when a grant may wait for replicas without becoming useless.
	 */
	protected long usefulUntil(long sentAt) {
		return deadline();
	}

	/**
	 * Returns the earlier of the deadline and the time at which half of a ttl remains.
	 */
	protected final long withinHalf(Duration ttl, long sentAt) {
		return sentAt + Math.min(deadline() - sentAt, TimeUnit.NANOSECONDS.convert(ttl) / 2);
	}

	/**
	 * Takes a time that the server of the bucket has reported.
	 */
	protected void serverTime(long micros, long sentAt, long receivedAt) {
	}

	/**
	 * Returns each {@link Answer#kind()} that reports a new or extended grant.
	 */
	protected String grantKinds() {
		return "";
	}

	/**
	 * Tells whether the script may make or prolong a grant for it.
	 */
	protected boolean mayGrant() {
		return !grantKinds().isEmpty();
	}

	/**
	 * Tells whether the script has done so.
	 */
	protected boolean isGrant(Answer answer) {
		return mayGrant() && grantKinds().indexOf(answer.kind()) >= 0;
	}

	/**
	 * The script has made or prolonged a grant, but replicas do not have it, so that it
	 * does not count.
	 */
	protected void unacknowledged(StoreException failure) {
		fail(failure);
	}

}
