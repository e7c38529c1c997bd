package io.distributedlock.benchmarks.report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

import io.distributedlock.benchmarks.plan.FleetScenario;
import io.distributedlock.benchmarks.report.FleetResults.Row;

/**
 * The results of the fleets as Markdown, for the console and for the documentation.
 */
public final class FleetReport {

	private static final String INTRODUCTION = """
			# Fleet results

			`run.sh fleet-docs` generates this file. The [method](README.md#fleets) describes the scenarios, contenders and columns.
			""";

	private FleetReport() {
	}

	/**
	 * Returns the console output after one measurement.
	 */
	public static String progress(Row row) {
		return "%s: %s calls/s, longest wait %s ms, %d timeouts".formatted(row.name(),
				Report.number(row.callsPerSecond()), Report.number(row.longestWaitMillis()), row.timeouts());
	}

	/**
	 * Returns the results, the goals and the environment.
	 * @param padded whether to align the columns
	 */
	public static String tables(FleetResults results, boolean padded) {
		List<List<String>> lines = new ArrayList<>();
		lines.add(List.of("fleet", "contender", "calls/s", "longest wait ms", "timeouts", "overlaps", "errors",
				"commands", "scripts", "server µs", "leases of an instance", "JIT %"));
		for (FleetScenario scenario : FleetScenario.ALL) {
			results.rows()
				.stream()
				.filter((row) -> row.scenario().equals(scenario))
				.map(FleetReport::cells)
				.forEach(lines::add);
		}
		Environment environment = results.environment();
		return Report.markdown(lines, 2, padded) + "\n" + Report.markdown(FleetGoals.of(results.rows()), 2, padded)
				+ """

						- Run: %s, commit `%s`, %s, measurements of %d s, warm-up of %d s
						- Machine: %s
						- Server: %s
						- Libraries: %s
						""".formatted(environment.date(), environment.commit(), environment.measuredNetwork(),
						environment.turnMillis() / 1000, environment.warmUpSeconds(), environment.machine(),
						results.rows().get(0).server(), String.join(", ", environment.libraries()))
				+ ((environment.release() != null) ? "- Release: `" + environment.release() + "`\n" : "");
	}

	private static List<String> cells(Row row) {
		String shares = row.shares()
			.stream()
			.map((share) -> share.fewest() + " to " + share.most())
			.collect(Collectors.joining("; release: "));
		return List.of(row.scenario().id(), row.contender().id(), Report.number(row.callsPerSecond()),
				Report.number(row.longestWaitMillis()), Long.toString(row.timeouts()), Long.toString(row.overlaps()),
				Long.toString(row.errors()), row.onRedis() ? Report.number(row.commands()) : "-",
				row.onRedis() ? Quartiles.format(row.scripts()) : "-", Report.number(row.serverCpuMicros()), shares,
				Report.number(row.compilerShare() * 100));
	}

	/**
	 * Writes the chart of the first run, and the tables of all runs.
	 */
	public static void write(List<FleetResults> runs, Path page, Path tables) throws IOException {
		String text = DocsPage.replace(Files.readString(page), "fleet",
				"""
						![Throughput and longest wait against the number of instances](benchmarks/fleet.svg)

						The [fleet results](../../verification/lock-benchmarks/fleet-results.md) add timeouts, Redis commands, and 100 instances whose callers pause.
						""");
		Path charts = Files.createDirectories(page.resolveSibling("benchmarks"));
		Files.writeString(charts.resolve("fleet.svg"), FleetChart.of(runs.get(0).rows()));
		Files.writeString(page, text);
		StringBuilder sections = new StringBuilder(INTRODUCTION);
		for (FleetResults run : runs) {
			sections.append("\n## %s (%s)\n\n%s".formatted(run.rows().get(0).server(), run.environment().network(),
					tables(run, false)));
		}
		Files.writeString(tables, sections);
	}

}
