package io.distributedlock.benchmarks.plan;

import java.util.List;

/**
 * Many instances whose threads all request one key.
 *
 * @param instances the number of instances
 * @param threads the threads of each instance
 * @param holdMillis how long a thread sleeps while it holds the lock, for each permit
 * @param pauseMillis the mean pause of a thread between two calls
 * @param rate the calls per second that arrive at each instance regardless of the
 * replies, or zero
 */
public record FleetScenario(int instances, int threads, int holdMillis, int pauseMillis, int rate) {

	/** In ascending order of size, because a JVM never removes an instance. */
	public static final List<FleetScenario> ALL = List.of(new FleetScenario(3, 4, 1, 0), new FleetScenario(3, 8, 1, 0),
			new FleetScenario(4, 25, 1, 0), rush(100), rush(200), rush(400), rush(2000), new FleetScenario(10, 4, 1, 0),
			new FleetScenario(20, 4, 1, 0), new FleetScenario(80, 4, 1, 0), new FleetScenario(100, 4, 1, 0),
			new FleetScenario(100, 8, 2, 1000));

	/**
	 * Creates a scenario in which each thread waits for a reply before its next call.
	 */
	public FleetScenario(int instances, int threads, int holdMillis, int pauseMillis) {
		this(instances, threads, holdMillis, pauseMillis, 0);
	}

	/** The threads suffice for about twice the expected number of waiting callers. */
	private static FleetScenario rush(int callsPerSecond) {
		return new FleetScenario(10, 10 + callsPerSecond / 25, 5, 0, callsPerSecond / 10);
	}

	/**
	 * Returns whether calls arrive at a fixed rate.
	 */
	public boolean hasRate() {
		return this.rate > 0;
	}

	/**
	 * Returns the calls per second that arrive at all instances.
	 */
	public int offeredLoad() {
		return this.instances * this.rate;
	}

	/**
	 * Returns the name on the command line and in tables, such as {@code 20x4}.
	 */
	public String id() {
		return hasRate() ? "rush-" + offeredLoad() : this.instances + "x" + this.threads;
	}

	/**
	 * Returns the part of this fleet that one of several JVMs runs.
	 */
	public FleetScenario part(int index, int jvms) {
		return new FleetScenario((this.instances + index) / jvms, this.threads, this.holdMillis, this.pauseMillis,
				this.rate);
	}

}
