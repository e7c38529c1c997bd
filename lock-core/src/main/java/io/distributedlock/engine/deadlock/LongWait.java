package io.distributedlock.engine.deadlock;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;

import io.distributedlock.Lease;
import io.distributedlock.LockException;
import io.distributedlock.LockOwner;
import io.distributedlock.engine.gate.Hold;
import io.distributedlock.engine.gate.KeyGate;
import io.distributedlock.engine.gate.LeaseHandle;
import io.distributedlock.engine.gate.StoreGates;
import io.distributedlock.engine.gate.Waiter;
import io.distributedlock.spi.AttemptId;
import org.jspecify.annotations.Nullable;

/**
 * A caller that has waited for longer than the threshold, and whose owner holds
 * something: it may be part of a deadlock.
 */
public final class LongWait {

	/** Stands for this wait, and never for another one, in all JVMs. */
	final String id = AttemptId.random().toString();

	final StoreGates gates;

	final KeyGate gate;

	final Waiter waiter;

	/** In microseconds of the wall clock. */
	final long since;

	/** How many probes it has started. Used by the timer thread alone. */
	int probes;

	private volatile @Nullable Future<?> timer;

	private volatile boolean ended;

	LongWait(StoreGates gates, KeyGate gate, Waiter waiter, long since) {
		this.gates = gates;
		this.gate = gate;
		this.waiter = waiter;
		this.since = since;
	}

	LockOwner owner() {
		return this.waiter.owner();
	}

	String keyId() {
		return this.gate.key().id();
	}

	WaitStep.Kind wanted() {
		return WaitStep.Kind.wantedBy(this.waiter.profile());
	}

	/** Tells whether it waits, and for somebody else rather than for the store. */
	boolean isBlocked() {
		return !this.ended && this.waiter.isWaiting() && this.waiter.isBusy();
	}

	/**
	 * Tells whether the caller has {@linkplain #end gone}. One that was granted the lock
	 * has not: it may be put back in line before it has noticed.
	 */
	boolean isOver() {
		return this.ended;
	}

	WaitStep step(String address, long hold) {
		return new WaitStep(this.id, address, hold, owner().toString(), keyId(), wanted(), this.since);
	}

	/**
	 * Returns the leases of this engine that stay open while the caller waits: those of
	 * its owner and of the enclosing asynchronous calls. A thread may release its lease
	 * without waiting for the calls that it has started.
	 */
	List<LeaseHandle> held() {
		List<Lease> leases = new ArrayList<>(owner().enclosingLeases(null));
		leases.removeIf((lease) -> lease.owner().isThread());
		leases.addAll(owner().leases());
		List<LeaseHandle> held = new ArrayList<>();
		for (Lease lease : leases) {
			if (lease instanceof LeaseHandle handle && handle.gate().context() == this.gates.context()
					&& handle.isHeld()) {
				held.add(handle);
			}
		}
		return held;
	}

	/**
	 * Returns whether the caller holds only keys that precede the one it waits for, as in
	 * {@code lockAll}. Such waits alone cannot form a cycle, because the keys would have
	 * to increase all the way around it.
	 */
	boolean isInKeyOrder() {
		return held().stream().allMatch((lease) -> lease.gate().key().id().compareTo(keyId()) < 0);
	}

	/**
	 * Returns the {@linkplain #held held leases} that another caller may be waiting for.
	 * That caller does not wait for the leases that it is nested in.
	 * @param other its wait, or null if it is in another JVM
	 */
	List<LeaseHandle> heldAgainst(@Nullable LongWait other) {
		List<LeaseHandle> held = held();
		if (other != null) {
			held.removeAll(other.gates.openLeases(other.gate.key(), other.owner()));
		}
		return held;
	}

	/**
	 * Names a hold within this JVM. Not by its token: readers share one.
	 */
	static long idOf(Hold hold) {
		return hold.startedAt() + 1;
	}

	/**
	 * Returns the hold by which the owner has a lock in the way of somebody who wants it.
	 * @param store whose lock
	 * @param key id of the lock
	 * @param wanted how it is wanted
	 * @param other the wait of the caller that wants it, or null if it is in another JVM
	 * @return which hold, zero if the owner is not in the way
	 */
	long holdInTheWay(StoreGates store, String key, WaitStep.Kind wanted, @Nullable LongWait other) {
		for (LeaseHandle lease : heldAgainst(other)) {
			KeyGate where = lease.gate();
			if (where.gates() == store && where.key().id().equals(key)
					&& wanted.waitsFor(WaitStep.Kind.heldAt(where))) {
				return idOf(lease.hold());
			}
		}
		return 0;
	}

	/**
	 * The caller stops waiting and gets an exception, unless its fate is decided already.
	 * Its place in the queue is given up as if its time were over.
	 */
	void fail(LockException exception) {
		this.gate.turnAway(this.waiter, exception);
	}

	void timer(Future<?> next) {
		this.timer = next;
		if (this.ended) {
			next.cancel(false);
		}
	}

	void end() {
		this.ended = true;
		Future<?> pending = this.timer;
		if (pending != null) {
			pending.cancel(false);
		}
	}

}
