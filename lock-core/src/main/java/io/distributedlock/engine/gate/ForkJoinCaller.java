package io.distributedlock.engine.gate;

import java.util.concurrent.ForkJoinTask;

import io.distributedlock.LockContext;
import io.distributedlock.LockOwner;
import io.distributedlock.concurrent.ForkJoinWaits;
import io.distributedlock.hook.Internals;
import org.jspecify.annotations.Nullable;

/**
 * A caller on a thread of a {@code ForkJoinPool}. Its thread sets the depth before the
 * caller waits, and before another thread acts for the caller.
 */
public final class ForkJoinCaller {

	private final Thread thread = Thread.currentThread();

	private final LockOwner owner = LockContext.owner();

	private final int bindingDepth = ForkJoinWaits.atBinding();

	/** The number of waits that this task runs inside, or -1 if not yet counted. */
	private volatile int depth = -1;

	ForkJoinCaller() {
	}

	/** Returns the calling task, or null on a thread of another kind. */
	public static @Nullable ForkJoinCaller current() {
		return ForkJoinTask.inForkJoinPool() ? new ForkJoinCaller().counted() : null;
	}

	ForkJoinCaller counted() {
		if (this.depth < 0) {
			this.depth = ForkJoinWaits.count();
		}
		return this;
	}

	/** Returns whether this task reaches a lease only because it shares a thread. */
	boolean runsInsideWaitOf(LeaseHandle lease) {
		ForkJoinCaller holder = lease.task;
		int holderDepth = (holder != null && holder.thread == this.thread && holder.owner == this.owner)
				? holder.counted().depth : this.bindingDepth;
		return holderDepth < counted().depth && !hasBoundSharedOwner()
				&& (lease.owner() == this.owner || this.owner.enclosingLeases(lease.key()).contains(lease));
	}

	/** A nested owner is its own body's owner, and only the library binds it. */
	private boolean hasBoundSharedOwner() {
		return this.bindingDepth == this.depth && Internals.ACCESS.forBody(this.owner) != this.owner;
	}

}
