package io.distributedlock.benchmarks.report;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.BinaryOperator;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

import io.distributedlock.benchmarks.report.FleetResults.Row;
import io.distributedlock.benchmarks.report.FleetResults.Share;

/**
 * Compares the results of the fleets with this library's goals. A goal is left out if the
 * run lacks one of its measurements. The ratios only apply to Redis. Of several rounds,
 * the one with the longest wait applies.
 */
final class FleetGoals {

	private final List<List<String>> lines = new ArrayList<>(List.of(List.of("case", "goal", "measured", "met")));

	private final Map<String, Row> rows;

	private FleetGoals(List<Row> rows) {
		this.rows = rows.stream()
			.collect(Collectors.toMap(Row::name, (row) -> row,
					BinaryOperator.maxBy(Comparator.comparingDouble(Row::longestWaitMillis))));
	}

	static List<List<String>> of(List<Row> rows) {
		FleetGoals goals = new FleetGoals(rows);
		for (String name : List.of("20x4 ours", "80x4 ours")) {
			goals.noTimeouts(name);
			goals.ratio(name, Measure.LONGEST_WAIT, 1.5, name + "-fair");
			goals.ratio(name, Measure.THROUGHPUT, 1.3, name + "-fair");
		}
		goals.ratio("80x4 ours", Measure.THROUGHPUT, 4, "80x4 redisson");
		goals.noTimeouts("100x8 ours-fair");
		goals.ratio("100x8 ours-fair", Measure.THROUGHPUT, 0.6, "100x8 ours");
		goals.ratio("100x4 ours", Measure.COMMANDS, 2, "10x4 ours");
		for (Row row : rows) {
			if (row.contender().libraries().size() > 1) {
				long fewest = row.shares().stream().mapToLong(Share::fewest).min().orElse(0);
				goals.add(row, "no overlaps", Long.toString(row.overlaps()), row.overlaps() == 0);
				goals.add(row, "at least one lease for each instance", Long.toString(fewest), fewest > 0);
			}
		}
		return goals.lines;
	}

	private void noTimeouts(String name) {
		Row row = this.rows.get(name);
		if (row != null) {
			add(row, "no timeouts", Long.toString(row.timeouts()), row.timeouts() == 0);
		}
	}

	private void ratio(String name, Measure measure, double limit, String referenceName) {
		Row row = this.rows.get(name);
		Row reference = this.rows.get(referenceName);
		if (row != null && reference != null && row.onRedis()) {
			double ratio = measure.value.applyAsDouble(row) / measure.value.applyAsDouble(reference);
			add(row, measure.goal + " " + limit + " times that of " + referenceName, Quartiles.format(ratio),
					(measure != Measure.THROUGHPUT) ? ratio <= limit : ratio >= limit);
		}
	}

	private void add(Row row, String goal, String measured, boolean met) {
		this.lines.add(List.of(row.name(), goal, measured, met ? "yes" : "no"));
	}

	private enum Measure {

		THROUGHPUT("throughput at least", Row::callsPerSecond),

		LONGEST_WAIT("longest wait at most", Row::longestWaitMillis),

		COMMANDS("command count for each lease at most", Row::commands);

		private final String goal;

		private final ToDoubleFunction<Row> value;

		Measure(String goal, ToDoubleFunction<Row> value) {
			this.goal = goal;
			this.value = value;
		}

	}

}
