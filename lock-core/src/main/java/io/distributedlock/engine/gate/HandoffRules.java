package io.distributedlock.engine.gate;

import io.distributedlock.engine.settings.Profile;

/**
 * How callers of one JVM may hand a lock to each other without the store (rules E7 and
 * E8). Decides only; the {@link Gate} acts.
 *
 * @param leases leases of one block, and thus of one turn of this JVM
 * @param time longest turn of this JVM while others may wait, in nanoseconds
 */
public record HandoffRules(int leases, long time) {

	/** How many later callers may go before one that was granted the lock and sleeps. */
	private static final int MOST_OVERTAKING = 8;

	/** Blocks grow up to this size while no other JVM waits. */
	private static final int LARGEST_BLOCK = 1024;

	/** How often a caller is expected to come within one turn. */
	private static final int TOKENS_PER_CALLER = 8;

	/** Tells whether a caller may have a grant without the store. */
	boolean suits(Grant grant, Profile profile, long now) {
		return grant.ttl == profile.storeTtl() && profile.renew() && profile.minHold() == 0
				&& grant.remaining(now) >= grant.ttl / 2;
	}

	boolean isTurnOver(Grant grant, long now) {
		return now - grant.turnStart >= this.time;
	}

	boolean isHalfOfTurnOver(Grant grant, long now) {
		return now - grant.turnStart >= this.time / 2;
	}

	/**
	 * Tells whether a caller that is awake may go before one that was granted the lock
	 * and sleeps (docs/design/engine.md, overtaking). Only if it could have been handed
	 * the lock in the same way, and the sleeper keeps its place.
	 * @param given the sleeper's hold
	 */
	boolean mayOvertake(Waiter awake, Waiter sleeper, Grant grant, Hold given, long now) {
		if (sleeper.overtaken >= MOST_OVERTAKING || awake.sharesOwner || sleeper.sharesOwner) {
			return false;
		}
		// Nor may another call of the same owner have come into the hold that is to end.
		return !given.wasReentered() && grant.hasToken() && suits(grant, awake.profile, now)
				&& !isHalfOfTurnOver(grant, now) && sleeper.deadline - now >= this.time;
	}

	/**
	 * Returns how many tokens to ask for with a new grant. More than there are callers:
	 * who is served mostly comes again before the turn is over, and a turn that ends
	 * early costs all JVMs a way through the store. A lone caller needs no block.
	 */
	int blockSize(int callers) {
		return (callers <= 1) ? 1 : Math.min(this.leases, callers * TOKENS_PER_CALLER);
	}

	/**
	 * Tells whether it is time to ask for another block: at most half of the tokens are
	 * left, or of the turn's time.
	 */
	boolean needsBlock(Grant grant, long now) {
		return this.leases > 1 && (grant.isHalfUsed() || isHalfOfTurnOver(grant, now));
	}

	/** Returns the size of that block, larger the longer no other JVM has waited. */
	int nextBlock(Grant grant) {
		return grant.nextBlock(this.leases, LARGEST_BLOCK);
	}

}
