package io.distributedlock.test.contract;

/**
 * Chooses and prints the seed of a random test. The system property
 * {@code lock.test.seed} overrides the seed. The seed is printed before it is used, so it
 * is in the output however the test ends.
 */
public final class Seeds {

	private static final String PROPERTY = "lock.test.seed";

	private Seeds() {
	}

	/**
	 * Returns the seed of a test that makes the same choices in every run.
	 * @param defaultSeed the seed to use unless the system property is set
	 * @return the seed
	 */
	public static long fixed(long defaultSeed) {
		String configured = System.getProperty(PROPERTY);
		long seed = (configured != null) ? parse(configured) : defaultSeed;
		// Not a logger, because the logging configuration of a test could hide the line.
		System.out.println("Random seed of " + caller() + ": -D" + PROPERTY + "=" + seed);
		return seed;
	}

	/**
	 * Returns the seed of a test that makes different choices in every run.
	 * @return the value of the system property if it is set, otherwise a new seed
	 */
	public static long fresh() {
		return fixed(System.nanoTime());
	}

	private static long parse(String configured) {
		try {
			return Long.parseLong(configured);
		}
		catch (NumberFormatException ex) {
			throw new IllegalArgumentException("The system property " + PROPERTY + " is '" + configured
					+ "'. Set it to the whole number that the test printed, or remove it.", ex);
		}
	}

	private static String caller() {
		return StackWalker.getInstance()
			.walk((frames) -> frames.filter((frame) -> !frame.getClassName().equals(Seeds.class.getName()))
				.map((frame) -> frame.getClassName() + "." + frame.getMethodName())
				.findFirst())
			.orElse("a test");
	}

}
