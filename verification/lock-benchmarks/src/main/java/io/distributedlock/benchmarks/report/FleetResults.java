package io.distributedlock.benchmarks.report;

import java.nio.file.Path;
import java.util.List;

import io.distributedlock.benchmarks.plan.FleetContender;
import io.distributedlock.benchmarks.plan.FleetScenario;
import tools.jackson.databind.json.JsonMapper;

/**
 * The result file of {@code run.sh fleet}.
 *
 * @param environment where and how the run took place
 * @param rows the result of each contender in each scenario
 */
public record FleetResults(Environment environment, List<Row> rows) {

	/**
	 * Reads a result file.
	 */
	public static FleetResults read(Path file) {
		return JsonMapper.shared().readValue(file, FleetResults.class);
	}

	/**
	 * Writes a result file.
	 */
	public void write(Path file) {
		JsonMapper.shared().writerWithDefaultPrettyPrinter().writeValue(file, this);
	}

	/**
	 * Describes each contender that had an overlap or an error, or did no work.
	 */
	public List<String> failures() {
		return this.rows.stream()
			.filter((row) -> row.overlaps() > 0 || row.errors() > 0 || !row.worked())
			.map((row) -> "%s: %d overlaps, %d errors%s".formatted(row.name(), row.overlaps(), row.errors(),
					row.worked() ? "" : ", no lease"))
			.toList();
	}

	/**
	 * One contender in one scenario.
	 *
	 * @param scenario the scenario
	 * @param contender the contender
	 * @param server the server's name and version
	 * @param callsPerSecond the rate of the calls that acquired the lock
	 * @param longestWaitMillis the longest time until a call acquired the lock or timed
	 * out
	 * @param timeouts the calls that timed out
	 * @param commands the Redis commands for each lease, including those inside scripts,
	 * or zero on a database
	 * @param scripts the script calls for each lease
	 * @param serverCpuMicros the processor time of the server for each lease
	 * @param shares the leases of an instance, for each of the contender's libraries
	 * @param compilerShare the time of the JIT compiler, relative to the measured time
	 * @param overlaps how often two threads were in the critical section
	 * @param errors the calls that failed
	 * @param worked whether any call acquired the lock
	 */
	public record Row(FleetScenario scenario, FleetContender contender, String server, double callsPerSecond,
			double longestWaitMillis, long timeouts, double commands, double scripts, double serverCpuMicros,
			List<Share> shares, double compilerShare, long overlaps, long errors, boolean worked) {

		boolean onRedis() {
			return this.commands > 0;
		}

		String name() {
			return this.scenario.id() + " " + this.contender.id();
		}

	}

	/**
	 * How evenly the instances of one library were served.
	 *
	 * @param fewest the leases of the instance that had the fewest
	 * @param most the leases of the instance that had the most
	 */
	public record Share(long fewest, long most) {

	}

}
