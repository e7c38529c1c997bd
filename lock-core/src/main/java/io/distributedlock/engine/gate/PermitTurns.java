package io.distributedlock.engine.gate;

/**
 * Decides whether a released permit is passed to a local caller, and how many of the
 * callers need an entry in the store's queue (rule E23). The {@link CallerGate} acts.
 * <p>
 * The wait times of other instances are unknown, so a handoff must not lengthen their
 * waits. A caller therefore receives a permit locally only when it is {@linkplain #isDue
 * due}, and one entry stands for only as many callers as its permit can serve. The
 * estimates affect only the order and the throughput. Guarded by the mutex of the key.
 */
final class PermitTurns {

	/** A shorter queue is served through its entries before any caller is due. */
	private static final int LONG_QUEUE = 4;

	private static final int AVERAGED_HOLDS = 8;

	/** A store that replies this quickly can take more requests, in nanoseconds. */
	private static final long QUICK_REPLY = 5_000_000;

	private final HandoffRules rules;

	/** The number of permits that were returned to the store. It may overflow. */
	private int returned;

	/** The store has served all entries that were queued before this time. */
	private long servedUntil = Long.MIN_VALUE;

	/** The latest reply granted a permit to a first request, so no caller was queued. */
	private boolean queueEmpty;

	/** The average part of a time slice that one hold uses. */
	private double usage = 1;

	private int samples;

	/** When a permit was last released while a caller was waiting. */
	private long releasedAt = Long.MIN_VALUE;

	/** How long the latest entry has been in the store's queue. */
	private long queueTime;

	/** Additional requests, which double in each round trip while permits are free. */
	private int probes;

	PermitTurns(HandoffRules rules) {
		this.rules = rules;
	}

	void arrived(Waiter waiter, int entries) {
		waiter.dueAfterReturns = this.returned + entries + 1;
	}

	void returned() {
		this.returned++;
	}

	void refused(Seat seat, long now) {
		this.queueEmpty = false;
		this.probes = 0;
		this.queueTime = Math.max(this.queueTime, now - seat.queuedAt);
	}

	/**
	 * Begins the time slice of a permit that the store has granted.
	 * @param latency the duration of the command that acquired it
	 */
	void granted(Seat seat, Grant grant, long latency) {
		this.servedUntil = Math.max(this.servedUntil, seat.queuedAt);
		this.queueTime = grant.turnStart - seat.queuedAt;
		this.queueEmpty = !seat.attempt.refused;
		this.probes = (this.queueEmpty && latency < QUICK_REPLY) ? Math.min(this.probes + 1, AskSchedule.PLACES) : 0;
		if (this.queueEmpty && latency >= QUICK_REPLY && this.releasedAt < seat.queuedAt) {
			// Permits are free, and no handoff has served a caller in a whole round trip.
			this.usage = 1;
			this.samples = 0;
		}
		grant.slice = this.rules.permitSlice(latency, this.queueTime, seat.waiter.profile.waitTime());
	}

	/**
	 * Records a release, and returns whether the next caller may have that permit.
	 * @param congested whether the store is so busy that further commands would delay the
	 * callers of other instances too
	 */
	boolean released(Seat held, Waiter next, boolean congested, long now) {
		Hold ended = held.hold();
		Grant grant = ended.grant;
		boolean suits = next.profile.permits() == held.waiter.profile.permits()
				&& this.rules.suitsPermit(ended, next.profile, now);
		this.releasedAt = now;
		long heldFor = now - ended.startedAt;
		double used = (suits && heldFor < grant.slice) ? (double) heldFor / grant.slice : 1;
		this.samples = Math.min(this.samples + 1, AVERAGED_HOLDS);
		this.usage += (used - this.usage) / this.samples;
		return suits && now - grant.turnStart < grant.slice && (congested || isDue(next));
	}

	/**
	 * Returns whether a caller of another instance that queued before this caller arrived
	 * has had its chance. Either the store has served a later entry, or this instance has
	 * returned a permit for each of its own earlier entries and one more. If the queue
	 * was empty, the reply to the next request reveals a new caller.
	 */
	private boolean isDue(Waiter waiter) {
		return this.queueEmpty || waiter.enteredAt < this.servedUntil || this.returned - waiter.dueAfterReturns >= 0;
	}

	/**
	 * Returns how many callers need an entry.
	 * @param callers how many would have one without local handoffs
	 * @param waitTime the wait time of the first caller
	 */
	int entries(int callers, long waitTime) {
		if (callers < LONG_QUEUE || !servesSeveralCallers(waitTime)) {
			return Integer.MAX_VALUE;
		}
		int callersPerEntry = callersPerEntry(waitTime);
		return Math.max(1, (callers + callersPerEntry / 2) / callersPerEntry) + this.probes;
	}

	/** Returns whether a permit is likely to be passed on within its time slice. */
	boolean servesSeveralCallers(long waitTime) {
		return callersPerEntry(waitTime) > 1;
	}

	private int callersPerEntry(long waitTime) {
		// A caller without an entry can wait for two passes through the store's queue.
		double passes = (double) waitTime / Math.max(1, this.queueTime);
		return (int) Math.min(this.rules.leases(), Math.min(1 / this.usage, 2 * passes));
	}

}
