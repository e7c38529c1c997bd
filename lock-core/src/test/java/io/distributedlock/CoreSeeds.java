package io.distributedlock;

/**
 * Chooses and prints the seed of a random test, as {@code Seeds} in {@code lock-test}
 * does for all other modules. This module cannot use that class, because
 * {@code lock-test} depends on it.
 */
public final class CoreSeeds {

	private CoreSeeds() {
	}

	public static long fixed(long defaultSeed) {
		long seed = Long.parseLong(System.getProperty("lock.test.seed", String.valueOf(defaultSeed)));
		System.out.println("Random seed: -Dlock.test.seed=" + seed);
		return seed;
	}

	public static long fresh() {
		return fixed(System.nanoTime());
	}

}
