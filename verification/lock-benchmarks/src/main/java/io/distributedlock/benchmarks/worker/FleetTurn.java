package io.distributedlock.benchmarks.worker;

import io.distributedlock.benchmarks.plan.FleetKeys;
import io.distributedlock.benchmarks.plan.FleetLock;
import io.distributedlock.benchmarks.plan.FleetScenario;

/**
 * A request from the driver to a {@link FleetWorker}. The load begins immediately, so
 * that the queue has formed when the measurement starts. The times are values of
 * {@link System#nanoTime()}.
 *
 * @param scenario the worker's part of the fleet
 * @param kind the kind of lock
 * @param start when the measurement starts
 * @param end when no further call begins
 */
public record FleetTurn(FleetScenario scenario, FleetLock kind, long start, long end) {

	static FleetTurn parse(String line) {
		String[] fields = line.split(" ");
		FleetScenario scenario = new FleetScenario(Integer.parseInt(fields[0]), Integer.parseInt(fields[1]),
				Integer.parseInt(fields[2]), Integer.parseInt(fields[3]), Integer.parseInt(fields[7]),
				FleetKeys.valueOf(fields[8]));
		return new FleetTurn(scenario, FleetLock.valueOf(fields[4]), Long.parseLong(fields[5]),
				Long.parseLong(fields[6]));
	}

	/**
	 * Returns the line that the driver sends.
	 */
	public String toLine() {
		return this.scenario.instances() + " " + this.scenario.threads() + " " + this.scenario.holdMillis() + " "
				+ this.scenario.pauseMillis() + " " + this.kind + " " + this.start + " " + this.end + " "
				+ this.scenario.rate() + " " + this.scenario.keys();
	}

}
