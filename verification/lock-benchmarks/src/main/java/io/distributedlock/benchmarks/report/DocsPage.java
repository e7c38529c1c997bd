package io.distributedlock.benchmarks.report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

import io.distributedlock.benchmarks.plan.Scenario;
import io.distributedlock.benchmarks.report.Results.Comparison;

/**
 * Writes the results of runs into the documentation. It replaces the text between
 * {@code <!-- generated: NAME -->} and {@code <!-- end of NAME -->}. It omits the
 * release, because the documentation compares libraries and not versions.
 */
public final class DocsPage {

	static final String TABLES_INTRODUCTION = """
			# Benchmark results

			`run.sh` generates this file. It has the figures of the runs that [Benchmarks](../../docs/reference/benchmarks.md) describes. A ratio is the median
			of all rounds, followed by the first and third quartiles. Processor time and allocated bytes are given for one cycle. The p90 and the p99 are percentiles of
			a cycle's duration, including the wait for the lock.

			In a summary, a ratio above 1 means that this library is faster. Rows marked "(time)" compare median times, so a ratio below 1 is faster.
			""";

	private DocsPage() {
	}

	/**
	 * Updates the page, and the charts in the directory {@code benchmarks} next to it.
	 * Only scenarios with a marker on the page get a chart, which shows the first network
	 * that has results. The environment and the tables show the first network.
	 * @param runs the runs, of which the last one applies if several have the same
	 * scenario and network
	 * @param tables the file with all figures, in which the sections of other networks
	 * remain
	 */
	public static void write(List<Results> runs, Path page, Path tables) throws IOException {
		List<Section> sections = sections(runs);
		Section first = sections.get(0);
		requireOneEnvironment(first.runs().stream().map(Results::environment).toList());
		String text = replace(Files.readString(page), "environment", Report.environment(first.runs()));
		for (Overview overview : Overview.ALL) {
			if (text.contains(marker(overview.marker()))) {
				text = replace(text, overview.marker(), overview.table(first.comparisons()));
			}
		}
		Path charts = Files.createDirectories(page.resolveSibling("benchmarks"));
		for (Scenario scenario : Scenario.all()) {
			Path chart = charts.resolve(scenario.id() + ".svg");
			Files.deleteIfExists(chart);
			if (text.contains(marker(scenario.id()))) {
				text = replace(text, scenario.id(), writeChart(scenario, sections, chart));
			}
		}
		Files.writeString(page, text);
		writeSections(tables, TABLES_INTRODUCTION, sections.stream().map(Section::tables).toList());
	}

	/**
	 * Rejects runs whose figures must not appear on one page.
	 */
	static void requireOneEnvironment(List<Environment> runs) {
		List<String> origins = runs.stream().map((run) -> run.commit() + " on " + run.machine()).distinct().toList();
		if (origins.size() > 1) {
			throw new IllegalArgumentException("The page shows one commit on one machine, but the runs are of "
					+ origins + ". Pass only the result files of one of them.");
		}
	}

	/**
	 * Replaces the sections that have the same heading, and keeps the others.
	 */
	static void writeSections(Path file, String introduction, List<String> sections) throws IOException {
		String previous = Files.exists(file) ? Files.readString(file) : "";
		Map<String, String> byHeading = new LinkedHashMap<>();
		Stream.concat(Stream.of(previous.split("(?=\n## )")), sections.stream())
			.filter((section) -> section.startsWith("\n## "))
			.forEach((section) -> byHeading.put(section.substring(0, section.indexOf('\n', 1)), section));
		Files.writeString(file, introduction + String.join("", byHeading.values()));
	}

	/**
	 * Groups the runs by network: 1 ms first, and then in ascending order.
	 */
	private static List<Section> sections(List<Results> runs) {
		Map<Long, List<Results>> networks = new TreeMap<>();
		for (Results run : runs) {
			long millis = run.environment().roundTripMillis();
			networks.computeIfAbsent((millis != 1) ? millis : -1, (key) -> new ArrayList<>()).add(run);
		}
		return networks.values().stream().map(Section::new).toList();
	}

	private static String writeChart(Scenario scenario, List<Section> sections, Path chart) throws IOException {
		for (Section section : sections) {
			for (Comparison comparison : section.withoutRelease()) {
				if (comparison.scenario().equals(scenario.id())) {
					String title = section.title(comparison.title());
					Files.writeString(chart, Chart.of(comparison, title));
					return "![%s](benchmarks/%s)\n".formatted(title, chart.getFileName());
				}
			}
		}
		return scenario.title() + ": not measured.\n";
	}

	private static String marker(String name) {
		return "<!-- generated: " + name + " -->";
	}

	static String replace(String text, String name, String content) {
		String begin = marker(name);
		String end = "<!-- end of " + name + " -->";
		int from = text.indexOf(begin);
		int to = text.indexOf(end);
		if (from < 0 || to < from) {
			throw new IllegalArgumentException("The page needs the lines '" + begin + "' and '" + end + "'.");
		}
		return text.substring(0, from) + begin + "\n\n" + content + "\n" + text.substring(to);
	}

	/**
	 * The results on one network.
	 *
	 * @param runs the runs with the same round trip
	 */
	private record Section(List<Results> runs) {

		List<Comparison> comparisons() {
			Map<String, Comparison> latest = new LinkedHashMap<>();
			this.runs.forEach((run) -> run.comparisons().forEach((each) -> latest.put(each.scenario(), each)));
			return List.copyOf(latest.values());
		}

		List<Comparison> withoutRelease() {
			return comparisons().stream()
				.map(Comparison::withoutRelease)
				.filter((comparison) -> !comparison.measurements().isEmpty())
				.toList();
		}

		String title(String subject) {
			return subject + " (" + this.runs.get(0).environment().network() + ")";
		}

		String tables() {
			StringBuilder text = new StringBuilder("\n## %s\n\n%s\n%s".formatted(title("Summary"),
					Report.environment(this.runs), Report.summary(withoutRelease(), false)));
			for (Comparison comparison : withoutRelease()) {
				text.append("\n### %s\n\n%s".formatted(title(comparison.title()), Report.table(comparison, false)));
			}
			return text.toString();
		}

	}

}
