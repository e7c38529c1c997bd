package io.distributedlock.benchmarks.report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import io.distributedlock.benchmarks.plan.Scenario;
import io.distributedlock.benchmarks.report.Results.Comparison;

/**
 * Writes the results of one run into the documentation. It replaces the text between
 * {@code <!-- generated: NAME -->} and {@code <!-- end of NAME -->}. The release is left
 * out, because the page compares libraries and not versions.
 */
public final class DocsPage {

	private DocsPage() {
	}

	/**
	 * Updates the page, and the charts in the directory {@code benchmarks} next to it. A
	 * scenario that the run does not contain loses its figures, so that the page never
	 * mixes two runs.
	 */
	public static void write(Results results, Path page) throws IOException {
		List<Comparison> comparisons = results.comparisons()
			.stream()
			.map(Comparison::withoutRelease)
			.filter((comparison) -> !comparison.measurements().isEmpty())
			.toList();
		Map<String, String> parts = new HashMap<>();
		parts.put("environment", Report.environment(results));
		parts.put("summary", Report.summary(comparisons, false));
		Scenario.all().forEach((scenario) -> parts.put(scenario.id(), scenario.title() + ": not measured.\n"));
		for (Comparison comparison : comparisons) {
			parts.put(comparison.scenario(), "![%s](benchmarks/%s.svg)\n\n%s".formatted(comparison.title(),
					comparison.scenario(), Report.table(comparison, false)));
		}
		String text = Files.readString(page);
		for (Map.Entry<String, String> part : parts.entrySet()) {
			text = replace(text, part.getKey(), part.getValue());
		}
		Path charts = Files.createDirectories(page.resolveSibling("benchmarks"));
		for (Scenario scenario : Scenario.all()) {
			Files.deleteIfExists(charts.resolve(scenario.id() + ".svg"));
		}
		for (Comparison comparison : comparisons) {
			Files.writeString(charts.resolve(comparison.scenario() + ".svg"), Chart.of(comparison));
		}
		Files.writeString(page, text);
	}

	private static String replace(String text, String name, String content) {
		String begin = "<!-- generated: " + name + " -->";
		String end = "<!-- end of " + name + " -->";
		int from = text.indexOf(begin);
		int to = text.indexOf(end);
		if (from < 0 || to < from) {
			throw new IllegalArgumentException("The page needs the lines '" + begin + "' and '" + end + "'.");
		}
		return text.substring(0, from) + begin + "\n\n" + content + "\n" + text.substring(to);
	}

}
