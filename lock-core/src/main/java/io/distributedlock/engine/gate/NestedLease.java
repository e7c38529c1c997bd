package io.distributedlock.engine.gate;

import io.distributedlock.LockOwner;
import io.distributedlock.engine.settings.HoldTerms;
import io.distributedlock.engine.time.Clock;

/**
 * A lease that re-enters a hold. Its owner is the owner of the hold, or an owner that is
 * nested in one of the hold's leases.
 */
final class NestedLease extends LeaseHandle {

	private final LockOwner owner;

	/** When the period ends that {@link #keep()} requests. */
	final long keepEnd;

	private volatile boolean kept;

	NestedLease(Hold hold, Waiter waiter, long now) {
		super(hold, waiter.profile.reads(), waiter.profile.terms().after(now - hold.startedAt));
		HoldTerms terms = waiter.profile.terms();
		this.owner = waiter.owner;
		this.keepEnd = Clock.plus(now, (terms.keepFor() > 0) ? terms.keepFor() : terms.ttl());
	}

	@Override
	public LockOwner owner() {
		return this.owner;
	}

	@Override
	public void keep() {
		super.keep();
		this.kept = true;
	}

	boolean isKept() {
		return this.kept;
	}

}
