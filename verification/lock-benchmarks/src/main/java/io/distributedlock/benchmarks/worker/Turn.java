package io.distributedlock.benchmarks.worker;

import io.distributedlock.benchmarks.plan.Load;

/**
 * A request from the driver to a worker. The times are values of
 * {@link System#nanoTime()}, which on Linux is the same clock in all processes.
 *
 * @param load what the worker does
 * @param start when the first cycles begin
 * @param end when no further cycle begins
 */
public record Turn(Load load, long start, long end) {

	static Turn parse(String line) {
		String[] fields = line.split(" ");
		Load load = new Load(Load.Kind.valueOf(fields[0]), Integer.parseInt(fields[1]), Integer.parseInt(fields[2]),
				Integer.parseInt(fields[5]));
		return new Turn(load, Long.parseLong(fields[3]), Long.parseLong(fields[4]));
	}

	/**
	 * Returns the line that the driver sends.
	 */
	public String toLine() {
		return this.load.kind() + " " + this.load.threads() + " " + this.load.holdMicros() + " " + this.start + " "
				+ this.end + " " + this.load.rate();
	}

}
