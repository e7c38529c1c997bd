package io.distributedlock.benchmarks.report;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

import io.distributedlock.benchmarks.plan.Contender;
import io.distributedlock.benchmarks.plan.Library;
import io.distributedlock.benchmarks.report.Results.Comparison;
import io.distributedlock.benchmarks.report.Results.Measurement;
import org.jspecify.annotations.Nullable;

/**
 * The results as Markdown, for the console and for the documentation.
 */
public final class Report {

	private Report() {
	}

	/**
	 * Returns the console output for one scenario.
	 */
	public static String scenario(Comparison comparison) {
		return "%n%s: %s (warm-up %.0f s, measurement %.0f s)%n%n%s".formatted(comparison.scenario(),
				comparison.title(), comparison.warmUpSeconds(), comparison.measuredSeconds(), table(comparison, true));
	}

	/**
	 * Returns the console output at the end of a run.
	 */
	public static String conclusion(Results results) {
		return "\n" + summary(results.comparisons(), true) + "\n" + environment(List.of(results));
	}

	static String environment(List<Results> runs) {
		List<Comparison> comparisons = runs.stream().flatMap((run) -> run.comparisons().stream()).toList();
		List<Measurement> all = comparisons.stream().flatMap((each) -> each.measurements().stream()).toList();
		List<String> lines = new ArrayList<>();
		lines.add(describe(runs.stream().map(Results::environment).toList()));
		runs.forEach((run) -> lines.add("Machine: " + run.environment().machine()));
		lines.add("Servers: "
				+ comparisons.stream().map(Comparison::server).distinct().collect(Collectors.joining(", ")));
		runs.forEach((run) -> lines.add("Libraries: " + String.join(", ", run.environment().libraries())));
		lines.add("Violations of mutual exclusion: %d. Errors: %d.".formatted(
				all.stream().mapToLong(Measurement::violations).sum(),
				all.stream().mapToLong(Measurement::errors).sum()));
		return lines.stream().distinct().collect(Collectors.joining("\n- ", "- ", "\n"));
	}

	/**
	 * Describes the runs on one network in one line.
	 */
	private static String describe(List<Environment> runs) {
		String release = distinct(runs, Environment::release);
		return "Measurement: commit `%s`, %s (measured: %s µs), turns of %s ms, warm-up limit of %s s for each JVM"
			.formatted(distinct(runs, Environment::commit), runs.get(0).network(),
					range(runs, Environment::measuredRoundTripMicros), range(runs, Environment::turnMillis),
					range(runs, Environment::warmUpSeconds))
				+ (release.isEmpty() ? "" : ", release `" + release + "`");
	}

	private static String distinct(List<Environment> runs, Function<Environment, @Nullable String> commit) {
		return runs.stream().map(commit).filter(Objects::nonNull).distinct().collect(Collectors.joining("`, `"));
	}

	private static String range(List<Environment> runs, ToDoubleFunction<Environment> value) {
		DoubleSummaryStatistics values = runs.stream().mapToDouble(value).summaryStatistics();
		return DoubleStream.of(values.getMin(), values.getMax())
			.mapToObj((bound) -> String.format(Locale.ROOT, "%,.0f", bound))
			.distinct()
			.collect(Collectors.joining(" to "));
	}

	/**
	 * Returns a row for each contender.
	 * @param console whether to use the ids, and to add the columns that show whether the
	 * measurement is valid
	 */
	static String table(Comparison comparison, boolean console) {
		List<List<String>> rows = new ArrayList<>();
		List<String> header = new ArrayList<>(
				List.of("contender", "ratio of " + comparison.reference().rounds().size() + " rounds",
						comparison.time() ? "median µs" : "cycles/s", comparison.time() ? "p90 µs" : "p99 µs"));
		// The processor time of a wake-up is mostly that of the benchmark's own polling.
		header
			.addAll(comparison.time() ? List.of() : List.of("client CPU µs", "server CPU µs", "proxy CPU µs", "bytes"));
		header.addAll(console ? List.of("JIT %", "foreign %", "errors", "violations") : List.of());
		rows.add(header);
		for (Measurement row : comparison.measurements()) {
			List<String> cells = new ArrayList<>(List.of(name(row, console),
					(row != comparison.reference()) ? row.relativeTo(comparison.reference()).toString() : "1",
					number(Quartiles.of(row.rounds()).median()), number(row.tailMicros())));
			cells.addAll(comparison.time() ? List.of() : List.of(number(row.clientCpuMicros()),
					number(row.serverCpuMicros()), number(row.proxyCpuMicros()), number(row.bytes())));
			cells.addAll(console ? List.of(number(row.compilerShare() * 100), number(row.foreignShare() * 100),
					Long.toString(row.errors()), Long.toString(row.violations())) : List.of());
			rows.add(cells);
		}
		return markdown(rows, 1, console);
	}

	/**
	 * Returns the ratios of this library to the fastest peers, and on the console also to
	 * the release.
	 */
	static String summary(List<Comparison> comparisons, boolean console) {
		List<List<String>> rows = new ArrayList<>();
		List<String> header = new ArrayList<>(List.of("scenario", "contender", "to the fastest peer on the same client",
				"to the fastest peer that can wait"));
		header.addAll(console ? List.of("to the release") : List.of());
		rows.add(header);
		for (Comparison comparison : comparisons) {
			for (Measurement row : comparison.measurements()) {
				Contender ours = row.contender();
				if (!ours.library().isOurs() || ours.twin()) {
					continue;
				}
				String scenario = (console ? comparison.scenario() : comparison.title())
						+ (comparison.time() ? " (time)" : "");
				List<String> cells = new ArrayList<>(List.of(scenario, name(row, console),
						toFastest(comparison, row, console,
								(other) -> other.library().isPeer() && other.client() == ours.client()),
						toFastest(comparison, row, console,
								(other) -> other.library().isPeer() && other.library().canWait())));
				cells.addAll(console
						? List.of(toFastest(comparison, row, true,
								(other) -> other.library() == Library.RELEASE && other.client() == ours.client()))
						: List.of());
				rows.add(cells);
			}
		}
		return markdown(rows, header.size(), console);
	}

	/**
	 * Returns the ratio to the candidate against which a contender does worst.
	 */
	private static String toFastest(Comparison comparison, Measurement row, boolean console,
			Predicate<Contender> candidates) {
		return fastest(comparison, row, candidates).map((other) -> row.relativeTo(other) + ", " + name(other, console))
			.orElse("-");
	}

	static Optional<Measurement> fastest(Comparison comparison, Measurement row, Predicate<Contender> candidates) {
		int sign = comparison.time() ? -1 : 1;
		return comparison.measurements()
			.stream()
			.filter((other) -> !other.contender().twin() && candidates.test(other.contender()))
			.min(Comparator.comparingDouble((other) -> sign * row.relativeTo(other).median()));
	}

	static String name(Measurement row, boolean console) {
		return console ? row.contender().id() : row.contender().title();
	}

	static String number(double value) {
		return String.format(Locale.ROOT, (value < 10) ? "%.1f" : "%,.0f", value);
	}

	static String markdown(List<List<String>> rows, int textColumns, boolean padded) {
		int columns = rows.get(0).size();
		List<List<String>> lines = new ArrayList<>(rows);
		lines.add(1,
				IntStream.range(0, columns).mapToObj((column) -> (column < textColumns) ? "---" : "---:").toList());
		StringBuilder text = new StringBuilder();
		for (List<String> line : lines) {
			for (int i = 0; i < columns; i++) {
				int column = i;
				int width = padded ? lines.stream().mapToInt((each) -> each.get(column).length()).max().orElse(1) : 1;
				text.append(("| %" + ((column < textColumns) ? "-" : "") + width + "s ").formatted(line.get(column)));
			}
			text.append("|\n");
		}
		return text.toString();
	}

}
