package io.distributedlock.engine.gate;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.function.Function;

import io.distributedlock.LockException;
import io.distributedlock.LockOwner;
import org.jspecify.annotations.Nullable;

/**
 * The callers at a gate, in order of arrival. Callers that have cancelled themselves stay
 * in it until they are met or become too many; the counts never include one that has
 * reported so. Guarded by the gate's mutex.
 */
final class WaiterLine {

	/** Cancelled callers that may stay, besides as many as wait. */
	private static final int SLACK = 16;

	/**
	 * Stands for the line of a gate that has none, as long as no caller waits. Nobody may
	 * be added to it.
	 */
	static final WaiterLine NOBODY = new WaiterLine();

	private final ArrayDeque<Waiter> waiters = new ArrayDeque<>(2);

	private int size;

	/** Those of them that want more than one answer. */
	private int patient;

	/** Those that have not been told that somebody else has the lock. */
	private int unannounced;

	/** Those whose owner may have other callers in the line. */
	private int sharing;

	/** The number of callers for each owner. Created when it is first needed. */
	private @Nullable Map<LockOwner, Integer> owners;

	/** The caller that was granted the lock and may not have noticed yet. */
	private @Nullable Waiter starting;

	/** Returns how many wait. */
	int size() {
		return this.size;
	}

	/** Tells whether anybody wants more than one answer. */
	boolean hasPatient() {
		return this.patient > 0;
	}

	/** Tells whether somebody waits, and all who do want more than one answer. */
	boolean onlyPatient() {
		return this.size > 0 && this.size == this.patient && head() != null;
	}

	void add(Waiter waiter, boolean knownBusy) {
		waiter.busy = knownBusy;
		this.waiters.add(waiter);
		count(waiter, 1);
	}

	private void count(Waiter waiter, int change) {
		this.size += change;
		if (waiter.waits()) {
			this.patient += change;
		}
		if (!waiter.busy) {
			this.unannounced += change;
		}
		if (waiter.sharesOwner) {
			this.sharing += change;
		}
		if (this.owners != null) {
			index(this.owners, waiter, change > 0);
		}
	}

	private static void index(Map<LockOwner, Integer> owners, Waiter waiter, boolean present) {
		if (waiter.indexed != present) {
			waiter.indexed = present;
			owners.merge(waiter.owner, present ? 1 : -1,
					(count, change) -> (count + change > 0) ? count + change : null);
		}
	}

	/** Returns whether a caller of an owner may be in the line, without a scan. */
	private boolean mayContain(LockOwner owner) {
		Map<LockOwner, Integer> known = this.owners;
		if (known == null) {
			if (this.size <= SLACK) {
				return true;
			}
			known = new HashMap<>();
			for (Waiter waiter : this.waiters) {
				index(known, waiter, waiter.isWaiting());
			}
			this.owners = known;
		}
		return known.containsKey(owner);
	}

	/** Returns the first caller that still waits. */
	@Nullable Waiter head() {
		Waiter first = this.waiters.peek();
		while (first != null && !first.isWaiting()) {
			this.waiters.poll();
			first = this.waiters.peek();
		}
		return first;
	}

	/** Takes the head out of the line; {@link #gone} follows when its fate is known. */
	void pollHead() {
		this.waiters.poll();
	}

	/** A caller that was polled, or that has cancelled itself, waits no longer. */
	void gone(Waiter waiter) {
		count(waiter, -1);
		// The last caller is removed at once, because its key can be large.
		if (this.waiters.size() > ((this.size > 0) ? 2 * this.size + SLACK : 0)) {
			this.waiters.removeIf((other) -> !other.isWaiting());
		}
	}

	@Nullable Waiter starting() {
		return this.starting;
	}

	void starting(@Nullable Waiter waiter) {
		this.starting = waiter;
	}

	/** The caller that was granted the lock is the first in line again. */
	void putBack(Waiter waiter) {
		this.starting = null;
		this.waiters.addFirst(waiter);
		count(waiter, 1);
	}

	/** Refuses those that want just one answer. */
	void refuseImpatient(Effects effects, Function<Waiter, LockException> exception) {
		if (this.size > this.patient) {
			refuse(effects, true, exception);
		}
	}

	void refuseAll(Effects effects, Function<Waiter, LockException> exception) {
		refuse(effects, false, exception);
	}

	private void refuse(Effects effects, boolean onlyImpatient, Function<Waiter, LockException> exception) {
		// Callers that do not wait have arrived last.
		Iterator<Waiter> all = onlyImpatient ? this.waiters.descendingIterator() : this.waiters.iterator();
		while (all.hasNext() && (!onlyImpatient || this.size > this.patient)) {
			Waiter waiter = all.next();
			if ((!onlyImpatient || !waiter.waits()) && waiter.isWaiting()) {
				all.remove();
				if (waiter.refuse(exception.apply(waiter))) {
					count(waiter, -1);
					effects.deliver(waiter);
				}
			}
		}
	}

	/** Records a holder for the callers that know of none. They have arrived last. */
	void waitsFor(@Nullable Object holder) {
		if (this.size == 0 || holder == null) {
			return;
		}
		for (Iterator<Waiter> latestFirst = this.waiters.descendingIterator(); latestFirst.hasNext();) {
			Waiter waiter = latestFirst.next();
			if (waiter.waitedFor != null) {
				return;
			}
			waiter.waitedFor = holder;
		}
	}

	/** Tells those who do not know yet that somebody else has the lock. */
	void announce(Effects effects) {
		if (this.unannounced == 0) {
			return;
		}
		Iterator<Waiter> latestFirst = this.waiters.descendingIterator();
		while (this.unannounced > 0 && latestFirst.hasNext()) {
			Waiter waiter = latestFirst.next();
			if (!waiter.busy && waiter.isWaiting()) {
				waiter.busy = true;
				this.unannounced--;
				effects.deliver(waiter);
			}
		}
	}

	/**
	 * Grants all that wait for the owner of a hold that has just begun (rule E11). One of
	 * two callers with the same owner may be the thread that the owner stands for, which
	 * does not know of the other, so it is enough if one of them shares.
	 */
	void grantSameOwner(Hold begun, Waiter opener, long now, Effects effects) {
		if ((this.sharing == 0 && !opener.sharesOwner) || !mayContain(begun.owner)) {
			return;
		}
		Iterator<Waiter> all = this.waiters.iterator();
		while (all.hasNext()) {
			Waiter waiter = all.next();
			if (waiter.owner == begun.owner && waiter.isWaiting()) {
				all.remove();
				NestedLease nested = new NestedLease(begun, waiter, now);
				if (waiter.grant(nested)) {
					count(waiter, -1);
					begun.nest(nested, waiter.profile.terms(), now);
					effects.deliver(waiter);
				}
			}
		}
	}

}
