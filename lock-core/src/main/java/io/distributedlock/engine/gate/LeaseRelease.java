package io.distributedlock.engine.gate;

import java.util.concurrent.CompletableFuture;

import io.distributedlock.engine.store.StoreBatch;
import io.distributedlock.engine.store.Waits;
import io.distributedlock.hook.Internals;
import io.distributedlock.spi.internal.SharedPool;

/**
 * The second half of a release, after {@link LeaseHandle#beginRelease()}. It waits for
 * the store's reply or leaves it to the background, and reports the end of the lease.
 */
public final class LeaseRelease {

	/** The result of a release that a deferral will make. Compared by identity. */
	static final KeyGate.Closing DEFERRED = new KeyGate.Closing(true, false, null);

	private LeaseRelease() {
	}

	/** Returns whether the lease was held until its release. */
	public static boolean end(LeaseHandle lease, KeyGate.Closing closing) {
		CompletableFuture<Boolean> reply = closing.reply();
		if (reply == null) {
			return endLocally(lease, closing);
		}
		StoreBatch.flush();
		if ((isInBackground(lease) || lacksConnection(lease, reply)) && continuesInBackground(lease, closing, reply)) {
			return true;
		}
		long start = lease.now();
		lease.gate().gates().answerWait().yieldUntil(reply::isDone);
		boolean held = Waits.get(reply);
		long end = lease.now();
		lease.gate().gates().answerWait().ended(end - start);
		return finish(lease, held, closing.last(), end);
	}

	public static CompletableFuture<Boolean> endAsync(LeaseHandle lease, KeyGate.Closing closing) {
		CompletableFuture<Boolean> reply = closing.reply();
		if (reply == null) {
			return CompletableFuture.completedFuture(endLocally(lease, closing));
		}
		if (isInBackground(lease) && continuesInBackground(lease, closing, reply)) {
			return CompletableFuture.completedFuture(true);
		}
		return reply.thenApplyAsync((held) -> finish(lease, held, closing.last(), lease.now()),
				lease.context().callbacks());
	}

	private static boolean endLocally(LeaseHandle lease, KeyGate.Closing closing) {
		if (closing == DEFERRED) {
			return lease.isHeld();
		}
		return closing != KeyGate.Closing.AGAIN && finish(lease, closing.held(), closing.last(), lease.now());
	}

	/**
	 * Returns whether the caller need not wait for the reply to its release (rule E21). A
	 * key that stays taken needs the reply: the release is what makes the store keep it.
	 */
	static boolean isInBackground(LeaseHandle lease) {
		return lease.asked.backgroundRelease() && lease.hold.terms().minHold() == 0;
	}

	/** The caller may itself have the connection that its release needs. */
	private static boolean lacksConnection(LeaseHandle lease, CompletableFuture<Boolean> reply) {
		SharedPool pool = lease.gate().calls().pool();
		return pool != null && pool.blocks(reply);
	}

	private static boolean continuesInBackground(LeaseHandle lease, KeyGate.Closing closing,
			CompletableFuture<Boolean> reply) {
		if (!closing.last() || reply.isDone() || !lease.gate().gates().backgroundReleases().add(lease, reply)) {
			return false;
		}
		Internals.ACCESS.closed(lease.owner(), lease);
		return true;
	}

	private static boolean finish(LeaseHandle lease, boolean held, boolean last, long now) {
		Internals.ACCESS.closed(lease.owner(), lease);
		lease.report(held, last, now);
		return held;
	}

}
