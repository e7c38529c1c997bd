package io.distributedlock.benchmarks.plan;

import java.time.Duration;

/**
 * The keys that the calls of a fleet lock.
 */
public enum FleetKeys {

	/** All calls lock the same key. */
	ONE(1, 0, 1),

	/** A call locks two of 20 equally popular accounts. */
	TRANSFERS(20, 0, 2),

	/** A call locks three of 1,000 products of unequal popularity. */
	CARTS(1000, 1, 3),

	/** A call locks one of 1,000 products of unequal popularity. */
	PRODUCTS(1000, 1, 1);

	/** The wait time of a cart. */
	public static final Duration CART_WAIT_TIME = Duration.ofMillis(500);

	private final int count;

	private final int skew;

	private final int perCall;

	FleetKeys(int count, int skew, int perCall) {
		this.count = count;
		this.skew = skew;
		this.perCall = perCall;
	}

	/**
	 * Returns the number of different keys.
	 * @return the number of keys
	 */
	public int count() {
		return this.count;
	}

	/**
	 * Returns the exponent of the Zipf distribution from which keys are drawn.
	 * @return the exponent, which is zero for equally popular keys
	 */
	public int skew() {
		return this.skew;
	}

	/**
	 * Returns how many keys one call locks.
	 * @return the number of keys
	 */
	public int perCall() {
		return this.perCall;
	}

}
