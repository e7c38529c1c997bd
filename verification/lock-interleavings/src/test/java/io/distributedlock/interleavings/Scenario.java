package io.distributedlock.interleavings;

/**
 * A few threads that use one or two engines.
 *
 * @param name selects it in {@code run.sh}
 * @param script starts the threads
 */
record Scenario(String name, Script script) {

	interface Script {

		void run(World world) throws Exception;

	}

}
