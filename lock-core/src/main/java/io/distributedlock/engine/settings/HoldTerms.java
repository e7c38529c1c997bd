package io.distributedlock.engine.settings;

import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;

import io.distributedlock.engine.time.Clock;

/**
 * How long a hold lasts, in nanoseconds. The times count from its start, so that all
 * holds with the same settings share one object.
 *
 * @param ttl what renewals ask for
 * @param renew whether the watchdog renews
 * @param minHold how long the key is not freed
 * @param maxHold after this time the watchdog stops renewing
 * @param floor renewals never set an end earlier than this
 * @param keepFor how long the key stays taken if it is kept, zero for the ttl
 * @param work whether the holder is some work that ends by itself, on whatever thread
 * @param backgroundRelease whether the caller does not wait for the reply to its release
 */
public record HoldTerms(long ttl, boolean renew, long minHold, long maxHold, long floor, long keepFor, boolean work,
		boolean backgroundRelease) {

	/**
	 * The owner has entered again: what it asks for can only lengthen the hold (rule
	 * E11).
	 * @param nested what it asks for
	 * @param after how long after the start it came
	 */
	public HoldTerms with(HoldTerms nested, long after) {
		long least = (nested.minHold > 0) ? Math.max(this.minHold, after + nested.minHold) : this.minHold;
		return new HoldTerms(Math.max(this.ttl, nested.ttl), this.renew || nested.renew, least, this.maxHold,
				this.floor, this.keepFor, this.work || nested.work, this.backgroundRelease);
	}

	/**
	 * The same, counted from the start of a hold that a nested lease has entered.
	 * @param start how long after the start it came
	 */
	public HoldTerms after(long start) {
		return (this.keepFor == 0 && this.minHold == 0) ? this
				: new HoldTerms(this.ttl, this.renew, (this.minHold > 0) ? Clock.plus(start, this.minHold) : 0,
						this.maxHold, this.floor, (this.keepFor > 0) ? Clock.plus(start, this.keepFor) : 0, this.work,
						this.backgroundRelease);
	}

	/**
	 * The key stays taken for a time from the start (rule E10).
	 * @param asked what the lease that is kept has asked for, zero for the ttl. What
	 * others of the same owner ask for is theirs: their work may fail
	 */
	public HoldTerms kept(long asked) {
		long least = (asked > 0) ? asked : this.ttl;
		return (this.minHold >= least) ? this : new HoldTerms(this.ttl, this.renew, least,
				Math.max(this.maxHold, least), this.floor, this.keepFor, this.work, this.backgroundRelease);
	}

	public HoldTerms withFloor(long raised) {
		return (raised <= this.floor) ? this : new HoldTerms(this.ttl, this.renew, this.minHold, this.maxHold, raised,
				this.keepFor, this.work, this.backgroundRelease);
	}

	/**
	 * The terms that one engine has met. They come from settings in the code, so there
	 * are few; if a program computes them, those beyond the limit are not shared.
	 */
	public static final class Known {

		private static final int LIMIT = 256;

		private final ConcurrentMap<HoldTerms, HoldTerms> known = new ConcurrentHashMap<>();

		HoldTerms share(HoldTerms terms) {
			HoldTerms shared = this.known.get(terms);
			if (shared != null) {
				return shared;
			}
			if (this.known.size() < LIMIT) {
				this.known.putIfAbsent(terms, terms);
			}
			return terms;
		}

	}

}
