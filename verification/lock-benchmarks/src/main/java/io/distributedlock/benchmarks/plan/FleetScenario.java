package io.distributedlock.benchmarks.plan;

import java.util.List;
import java.util.Locale;

/**
 * Many instances whose threads compete for the same keys.
 *
 * @param instances the number of instances
 * @param threads the threads of each instance
 * @param holdMillis how long a thread sleeps while it holds the lock, for each permit
 * @param pauseMillis the mean pause of a thread between two calls
 * @param rate the calls per second that arrive at each instance regardless of the
 * replies, or zero
 * @param keys the keys that the calls lock
 */
public record FleetScenario(int instances, int threads, int holdMillis, int pauseMillis, int rate, FleetKeys keys) {

	/** In ascending order of size, because a JVM never removes an instance. */
	public static final List<FleetScenario> ALL = List.of(new FleetScenario(3, 4, 1, 0), new FleetScenario(3, 8, 1, 0),
			new FleetScenario(4, 4, 10, 0), new FleetScenario(4, 25, 1, 0),
			new FleetScenario(4, 8, 10, 0, 0, FleetKeys.TRANSFERS),
			new FleetScenario(4, 200, 10, 0, 150, FleetKeys.CARTS),
			new FleetScenario(4, 16, 10, 0, 0, FleetKeys.PRODUCTS), rush(100), rush(200), rush(400), rush(2000),
			new FleetScenario(10, 4, 1, 0), new FleetScenario(20, 4, 1, 0), new FleetScenario(80, 4, 1, 0),
			new FleetScenario(100, 4, 1, 0), new FleetScenario(100, 8, 2, 1000));

	/**
	 * Creates a scenario in which each thread waits for a reply before its next call.
	 */
	public FleetScenario(int instances, int threads, int holdMillis, int pauseMillis) {
		this(instances, threads, holdMillis, pauseMillis, 0, FleetKeys.ONE);
	}

	/** The threads suffice for about twice the expected number of waiting callers. */
	private static FleetScenario rush(int callsPerSecond) {
		return new FleetScenario(10, 10 + callsPerSecond / 25, 5, 0, callsPerSecond / 10, FleetKeys.ONE);
	}

	/**
	 * Returns whether calls arrive at a fixed rate.
	 */
	public boolean hasRate() {
		return this.rate > 0;
	}

	/**
	 * Returns whether all calls lock the same key.
	 */
	public boolean hasOneKey() {
		return this.keys == FleetKeys.ONE;
	}

	/**
	 * Returns whether calls for one key arrive at a fixed rate.
	 */
	public boolean hasRateOnOneKey() {
		return hasRate() && hasOneKey();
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
		if (!hasOneKey()) {
			return this.keys.name().toLowerCase(Locale.ROOT);
		}
		return hasRate() ? "rush-" + offeredLoad() : this.instances + "x" + this.threads;
	}

	/**
	 * Returns the part of this fleet that one of several JVMs runs.
	 */
	public FleetScenario part(int index, int jvms) {
		return new FleetScenario((this.instances + index) / jvms, this.threads, this.holdMillis, this.pauseMillis,
				this.rate, this.keys);
	}

}
