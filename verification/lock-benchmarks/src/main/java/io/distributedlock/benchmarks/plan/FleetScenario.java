package io.distributedlock.benchmarks.plan;

import java.util.List;

/**
 * Many instances whose threads all request one key.
 *
 * @param instances the number of instances
 * @param threads the threads of each instance
 * @param holdMillis how long a thread sleeps while it holds the lock
 * @param pauseMillis the mean pause of a thread between two calls
 */
public record FleetScenario(int instances, int threads, int holdMillis, int pauseMillis) {

	/** In ascending order of size, because a JVM never removes an instance. */
	public static final List<FleetScenario> ALL = List.of(new FleetScenario(3, 4, 1, 0), new FleetScenario(3, 8, 1, 0),
			new FleetScenario(10, 4, 1, 0), new FleetScenario(20, 4, 1, 0), new FleetScenario(80, 4, 1, 0),
			new FleetScenario(100, 4, 1, 0), new FleetScenario(100, 8, 2, 1000));

	/**
	 * Returns the name on the command line and in tables, such as {@code 20x4}.
	 */
	public String id() {
		return this.instances + "x" + this.threads;
	}

	/**
	 * Returns the part of this fleet that one of several JVMs runs.
	 */
	public FleetScenario part(int index, int jvms) {
		return new FleetScenario((this.instances + index) / jvms, this.threads, this.holdMillis, this.pauseMillis);
	}

}
