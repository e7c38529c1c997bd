package io.distributedlock.benchmarks.report;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

import io.distributedlock.benchmarks.plan.Contender;
import io.distributedlock.benchmarks.plan.Library;
import tools.jackson.databind.json.JsonMapper;

/**
 * The result file of one run.
 *
 * @param environment where and how the run took place
 * @param comparisons the result of each scenario
 */
public record Results(Environment environment, List<Comparison> comparisons) {

	/**
	 * Reads a result file.
	 */
	public static Results read(Path file) {
		return JsonMapper.shared().readValue(file, Results.class);
	}

	/**
	 * Writes a result file.
	 */
	public void write(Path file) {
		JsonMapper.shared().writerWithDefaultPrettyPrinter().writeValue(file, this);
	}

	/**
	 * Describes each contender that had a violation or an error, or did no work.
	 */
	public List<String> failures() {
		List<String> failures = new ArrayList<>();
		for (Comparison comparison : this.comparisons) {
			for (Measurement row : comparison.measurements()) {
				boolean worked = row.rounds().stream().anyMatch((value) -> value > 0);
				if (row.violations() > 0 || row.errors() > 0 || !worked) {
					failures
						.add("%s, %s: %d violations, %d errors%s".formatted(comparison.scenario(), row.contender().id(),
								row.violations(), row.errors(), worked ? "" : ", no completed cycle"));
				}
			}
		}
		return failures;
	}

	/**
	 * The result of one scenario.
	 *
	 * @param scenario the scenario's id
	 * @param title the scenario's title
	 * @param server the server's name and version
	 * @param time whether the values are times, so that lower is better
	 * @param warmUpSeconds how long startup and warm-up took
	 * @param measuredSeconds how long the rounds took
	 * @param measurements the contenders
	 */
	public record Comparison(String scenario, String title, String server, boolean time, double warmUpSeconds,
			double measuredSeconds, List<Measurement> measurements) {

		Measurement reference() {
			return this.measurements.stream()
				.filter((row) -> row.contender().library() == Library.OURS)
				.findFirst()
				.orElse(this.measurements.get(0));
		}

		Comparison withoutRelease() {
			return new Comparison(this.scenario, this.title, this.server, this.time, this.warmUpSeconds,
					this.measuredSeconds,
					this.measurements.stream().filter((row) -> row.contender().library() != Library.RELEASE).toList());
		}

	}

	/**
	 * One contender in one scenario.
	 *
	 * @param contender the contender
	 * @param rounds for each round, the cycles per second or the median time in
	 * microseconds
	 * @param clientCpuMicros the processor time of its JVMs for each cycle
	 * @param serverCpuMicros the processor time of the server for each cycle
	 * @param proxyCpuMicros the processor time of the delaying proxy for each cycle
	 * @param bytes the bytes allocated for each cycle
	 * @param tailMicros the 99th percentile of a cycle's duration, or the 90th in a
	 * scenario that measures a time, which has too few calls for the 99th
	 * @param compilerShare the time of the JIT compiler, relative to the measured time
	 * @param foreignShare the processor time that other processes or the hypervisor took,
	 * relative to the measured time
	 * @param errors the calls that failed
	 * @param violations how often two threads were in one critical section
	 */
	public record Measurement(Contender contender, List<Double> rounds, double clientCpuMicros, double serverCpuMicros,
			double proxyCpuMicros, double bytes, double tailMicros, double compilerShare, double foreignShare,
			long errors, long violations) {

		Quartiles relativeTo(Measurement other) {
			return Quartiles.ofRatios(this.rounds, other.rounds);
		}

	}

}
