package io.distributedlock.engine.gate;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;

import io.distributedlock.Lease;
import io.distributedlock.LockMode;
import io.distributedlock.LockOwner;
import io.distributedlock.LossReason;
import io.distributedlock.engine.settings.HoldTerms;
import io.distributedlock.engine.settings.Profile;
import io.distributedlock.engine.time.Clock;
import io.distributedlock.spi.StoreException;
import org.jspecify.annotations.Nullable;

/**
 * One owner's use of a grant: a fencing token, and the leases that the owner has opened
 * under it (more than one if it re-entered, rule E11). Owners that are nested in these
 * leases add theirs (rule E19).
 * <p>
 * There is one for every lease that an application holds, so what only nested leases and
 * extensions need is not there without them.
 */
public final class Hold {

	/**
	 * {@code HELD -> CLOSING -> RELEASED | LOST}, or {@code HELD -> LOST}. Closing means
	 * that the release is under way and the store's answer decides.
	 */
	enum State {

		HELD, CLOSING, RELEASED, LOST

	}

	private static final AtomicReferenceFieldUpdater<Hold, HoldTerms> TERMS = AtomicReferenceFieldUpdater
		.newUpdater(Hold.class, HoldTerms.class, "terms");

	/** Replaced under the gate's mutex when a writer goes on as a reader. */
	volatile Grant grant;

	final LockOwner owner;

	final long token;

	final long startedAt;

	/** The lease that began the hold; all others are nested. */
	final LeaseHandle opener;

	/** Nested leases and extensions replace them by longer ones. */
	private volatile HoldTerms terms;

	/** Written under the gate's mutex. */
	volatile State state = State.HELD;

	/** Why the store has not confirmed the release, null if it has. */
	volatile @Nullable StoreException silence;

	/**
	 * The release has reserved the lock for another JVM. Written before the outcome of
	 * the release completes, and read after that.
	 */
	boolean handedOver;

	/** Null until the loss is told; the deadline may have passed before. */
	private volatile @Nullable Loss loss;

	/** Runs when the first lease is closed. Written before the caller receives it. */
	public Runnable onClose = () -> {
	};

	// Guarded by the gate's mutex.

	private boolean openerClosed;

	/** The end of the longest period of the closed leases (rule E10). */
	long periodEnd;

	/**
	 * Null until the hold is re-entered. The reference is also read without the mutex.
	 */
	private volatile @Nullable NestedLeases nested;

	// Only the watchdog's thread uses these two.

	boolean longHoldReported;

	boolean ownerGoneReported;

	Hold(Grant grant, LockOwner owner, long token, long startedAt, HoldTerms terms) {
		this.grant = grant;
		this.owner = owner;
		this.token = token;
		this.startedAt = startedAt;
		this.terms = terms;
		this.opener = new LeaseHandle(this, grant.gate.isForReaders(), terms);
	}

	/**
	 * Returns the owner of the outermost open lease. A nested call can outlive the owner
	 * that began the hold.
	 */
	public LockOwner owner() {
		NestedLeases leases = this.nested;
		LockOwner successor = (leases != null) ? leases.successor : null;
		return (successor != null) ? successor : this.owner;
	}

	public long startedAt() {
		return this.startedAt;
	}

	public HoldTerms terms() {
		return this.terms;
	}

	/**
	 * The owner enters again. Called under the gate's mutex.
	 */
	void nest(NestedLease lease, HoldTerms asked, long now) {
		if (this.nested == null) {
			this.nested = new NestedLeases();
		}
		this.nested.open.add(lease);
		TERMS.updateAndGet(this, (before) -> before.with(asked, now - this.startedAt));
	}

	/**
	 * Tells whether the owner has ever entered again, so that somebody has seen the token
	 * even if the opener has not.
	 */
	boolean wasReentered() {
		return this.nested != null;
	}

	/**
	 * Returns whether an owner has an open lease of this hold or is nested in one. Called
	 * under the gate's mutex.
	 */
	boolean encloses(LockOwner caller) {
		List<Lease> enclosing = caller.enclosingLeases(this.opener.key());
		for (LeaseHandle lease : openLeases()) {
			if (lease.owner() == caller || enclosing.contains(lease)) {
				return true;
			}
		}
		return false;
	}

	/**
	 * Returns a lease that prevents a caller from re-entering, or null if there is none
	 * (rule E19). The caller's own leases and its enclosing leases never do, and readers
	 * do not conflict with each other. Called under the gate's mutex.
	 */
	@Nullable LeaseHandle conflict(Waiter waiter, long now) {
		List<Lease> enclosing = waiter.owner.enclosingLeases(this.opener.key());
		for (LeaseHandle lease : openLeases()) {
			boolean bothRead = waiter.profile.reads() && lease.mode() == LockMode.READ;
			if (lease.owner() != waiter.owner && !bothRead && !enclosing.contains(lease)) {
				return lease;
			}
		}
		return keptAgainst(waiter, now);
	}

	/**
	 * Returns the closed nested lease whose keep period excludes a caller, or null if
	 * there is none. The period excludes other owners, and requests of the same owner
	 * that would keep the key again. Called under the gate's mutex.
	 */
	@Nullable NestedLease keptAgainst(Waiter caller, long now) {
		NestedLease kept = (this.nested != null) ? this.nested.kept : null;
		return (kept != null && now < kept.keepEnd
				&& (kept.owner() != caller.owner || caller.profile.terms().keepFor() > 0)) ? kept : null;
	}

	/**
	 * Takes a lease from those that are open. Called under the gate's mutex.
	 * @return true if it was the last one
	 */
	boolean close(LeaseHandle lease) {
		this.periodEnd = Math.max(this.periodEnd, Clock.plus(this.startedAt, lease.period));
		boolean wasOpen;
		if (lease == this.opener) {
			wasOpen = !this.openerClosed;
			this.openerClosed = true;
			this.onClose.run();
		}
		else {
			wasOpen = this.nested != null && lease instanceof NestedLease inner && this.nested.close(inner);
		}
		if (this.openerClosed && this.nested != null && !this.nested.open.isEmpty()) {
			this.nested.successor = this.nested.open.get(0).owner();
		}
		return wasOpen && openLeases().isEmpty();
	}

	/**
	 * Returns the leases that are not closed, outermost first. Called under the gate's
	 * mutex.
	 */
	List<LeaseHandle> openLeases() {
		if (this.nested == null) {
			return this.openerClosed ? List.of() : List.of(this.opener);
		}
		List<LeaseHandle> open = new ArrayList<>(this.nested.open.size() + 1);
		if (!this.openerClosed) {
			open.add(this.opener);
		}
		open.addAll(this.nested.open);
		return open;
	}

	boolean isHeld(long now) {
		return this.state == State.HELD && isGrantAlive(now) && !(this.grant.gate.isForReaders() && isOverdue(now));
	}

	/** The deadline of a grant that was replaced meanwhile says nothing. */
	private boolean isGrantAlive(long now) {
		Grant asked = this.grant;
		boolean alive = asked.isAlive(now);
		while (!alive && asked != this.grant) {
			asked = this.grant;
			alive = asked.isAlive(now);
		}
		return alive;
	}

	/**
	 * Tells whether the owner has lost the lock, perhaps without anybody having told so.
	 * What was given back was not lost.
	 */
	boolean isLost(long now) {
		// The state comes last: a deadline that passes after the release says nothing.
		boolean over = !isGrantAlive(now) || (this.grant.gate.isForReaders() && isOverdue(now));
		State current = this.state;
		return current == State.LOST || (over && current == State.HELD);
	}

	/**
	 * The lock is lost. Called under the gate's mutex.
	 */
	void lost(LossReason reason, long now) {
		this.loss = new Loss((reason == LossReason.EXPIRED) ? reasonToExpire(now) : reason, now);
		this.state = State.LOST;
	}

	/**
	 * Returns why the lock was lost, and when that was noticed.
	 */
	Loss loss(long now) {
		Loss told = this.loss;
		return (told != null) ? told : new Loss(reasonToExpire(now), now);
	}

	/** Returns why the lock was lost, as far as that was told. */
	LossReason lossReason() {
		Loss told = this.loss;
		return (told != null) ? told.reason() : LossReason.EXPIRED;
	}

	/**
	 * Tells whether any of its leases was opened to write. Called under the gate's mutex.
	 */
	boolean writes() {
		return openLeases().stream().anyMatch((lease) -> lease.mode() == LockMode.WRITE);
	}

	/**
	 * Tells whether the hold has lasted for longer than it could if its grant were not
	 * renewed for others: max-hold and one ttl, or as long as it was extended.
	 */
	boolean isOverdue(long now) {
		HoldTerms asked = this.terms;
		return now - this.startedAt >= Math.max(Clock.plus(asked.maxHold(), asked.ttl()), asked.floor());
	}

	/**
	 * Before this moment the key is not freed, unless a lease cancels its minimum hold.
	 */
	long minHoldEnd() {
		return Clock.plus(this.startedAt, this.terms.minHold());
	}

	/** Renewals never set an end earlier than this. */
	long floorEnd() {
		return Clock.plus(this.startedAt, this.terms.floor());
	}

	void raiseFloor(long moment) {
		TERMS.updateAndGet(this, (before) -> before.withFloor(moment - this.startedAt));
	}

	/**
	 * Keeps the key taken afterwards.
	 * @param asked the terms of the lease that says so
	 */
	void keep(HoldTerms asked) {
		TERMS.updateAndGet(this, (before) -> before.kept(asked.keepFor()));
	}

	boolean isOverMaxHold(long now) {
		return now - this.startedAt >= this.terms.maxHold();
	}

	/**
	 * Returns why the watchdog did not renew, if it did not try.
	 */
	private LossReason reasonToExpire(long now) {
		if (isOverMaxHold(now)) {
			return LossReason.MAX_HOLD;
		}
		return owner().isGone() ? LossReason.OWNER_GONE : LossReason.EXPIRED;
	}

	/**
	 * Returns the ttl that a renewal sent now has to ask for.
	 */
	long renewalTtl(long now) {
		HoldTerms asked = this.terms;
		long least = Clock.plus(this.startedAt, Math.max(asked.floor(), asked.minHold())) - now;
		// What drift takes away is asked for on top.
		return Math.max(asked.ttl(), (least > 0) ? Profile.ttlFor(least) : 0);
	}

	/**
	 * How a hold was lost.
	 *
	 * @param reason why
	 * @param noticedAt when
	 */
	record Loss(LossReason reason, long noticedAt) {
	}

}
