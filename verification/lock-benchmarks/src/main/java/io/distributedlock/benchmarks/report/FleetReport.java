package io.distributedlock.benchmarks.report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.benchmarks.plan.FleetLock;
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
	 * Returns the results and the environment.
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
		return Report.markdown(lines, 2, padded)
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
	 * Writes the chart of the runs on Redis, the page's table of the runs on databases,
	 * and the tables of all runs. The results of other servers remain in the tables.
	 */
	public static void write(List<FleetResults> runs, Path page, Path tables) throws IOException {
		DocsPage.requireOneEnvironment(runs.stream().map(FleetResults::environment).toList());
		Map<Boolean, List<Row>> onRedis = runs.stream()
			.flatMap((run) -> run.rows().stream())
			.filter((row) -> !row.scenario().hasRate() && !isLargeSemaphore(row) && !isContention(row))
			.collect(Collectors.partitioningBy(Row::onRedis));
		List<Row> redis = onRedis.getOrDefault(true, List.of());
		List<Row> databases = onRedis.getOrDefault(false, List.of());
		if (!databases.isEmpty()) {
			Files.writeString(page, DocsPage.replace(Files.readString(page), "database-fleets", medians(databases)));
		}
		Path charts = Files.createDirectories(page.resolveSibling("benchmarks"));
		if (!redis.isEmpty()) {
			Files.writeString(charts.resolve("fleet.svg"), FleetChart.of(redis));
		}
		List<Row> rush = runs.stream()
			.flatMap((run) -> run.rows().stream())
			.filter((row) -> row.onRedis() && row.scenario().hasRateOnOneKey())
			.toList();
		if (!rush.isEmpty()) {
			Files.writeString(charts.resolve("rush.svg"), FleetChart.ofRush(rush));
		}
		DocsPage.writeSections(tables, INTRODUCTION, runs.stream()
			.map((run) -> "\n## %s (%s)\n\n%s".formatted(heading(run), run.environment().network(), tables(run, false)))
			.toList());
	}

	private static boolean isLargeSemaphore(Row row) {
		return row.contender().kind() == FleetLock.LARGE_SEMAPHORE;
	}

	/** These loads hold their locks for longer than the fleets of the charts. */
	private static boolean isContention(Row row) {
		return !row.scenario().hasOneKey() || row.scenario().id().equals("4x4");
	}

	private static String heading(FleetResults run) {
		if (run.rows().stream().allMatch(FleetReport::isContention)) {
			return "Contention ("
					+ String.join(", ", run.rows().stream().map((row) -> row.scenario().id()).distinct().toList())
					+ ") on " + run.rows().get(0).server();
		}
		if (run.rows().stream().allMatch(FleetReport::isLargeSemaphore)) {
			return "Large semaphore on " + run.rows().get(0).server();
		}
		boolean rush = run.rows().stream().allMatch((row) -> row.scenario().hasRate());
		return (rush ? "Overload on " : "") + run.rows().get(0).server();
	}

	/**
	 * Returns a row for each server and fleet, with the medians of its measurements.
	 */
	private static String medians(List<Row> rows) {
		Map<List<String>, List<Row>> fleets = rows.stream()
			.collect(Collectors.groupingBy((row) -> List.of(row.server(), Integer.toString(row.scenario().instances())),
					LinkedHashMap::new, Collectors.toList()));
		List<List<String>> lines = new ArrayList<>();
		lines.add(List.of("database", "instances", "this library, calls/s", "wait", "own lock, calls/s", "wait",
				"Spring Integration, calls/s", "wait"));
		fleets.forEach((fleet,
				measured) -> lines.add(Stream
					.of(fleet, medians(measured, "ours"), medians(measured, "native"), medians(measured, "si"))
					.flatMap(List::stream)
					.toList()));
		return Report.markdown(lines, 1, false);
	}

	private static List<String> medians(List<Row> fleet, String contender) {
		List<Row> rows = fleet.stream().filter((row) -> row.contender().id().equals(contender)).toList();
		if (rows.isEmpty()) {
			return List.of("-", "-");
		}
		double calls = Quartiles.of(rows.stream().map(Row::callsPerSecond).toList()).median();
		double wait = Quartiles.of(rows.stream().map(Row::longestWaitMillis).toList()).median();
		boolean timeouts = rows.stream().anyMatch((row) -> row.timeouts() > 0);
		return List.of(Report.number(calls), timeouts ? "timeouts" : Report.number(wait) + " ms");
	}

}
