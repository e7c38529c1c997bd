package io.distributedlock.benchmarks.driver;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

import io.distributedlock.benchmarks.plan.Contender;
import io.distributedlock.benchmarks.plan.Library;
import io.distributedlock.benchmarks.plan.Scenario;
import org.jspecify.annotations.Nullable;

/**
 * The options of a run.
 *
 * @param scenarios the selected scenarios, with their contenders and rounds
 * @param turn the length of a turn
 * @param warmUp the longest warm-up of a new JVM
 * @param roundTrip the round trip to the server, or zero for no proxy
 * @param release a compiled checkout to compare with
 * @param jvmOptions additional options of the worker JVMs
 * @param out the result file
 */
public record Options(List<Scenario> scenarios, Duration turn, Duration warmUp, Duration roundTrip,
		@Nullable Path release, List<String> jvmOptions, Path out) {

	private static final Set<String> NAMES = Set.of("--only", "--contenders", "--release", "--twin", "--rounds",
			"--turn", "--warm-up", "--round-trip", "--jvm", "--out");

	/**
	 * Reads options. If an option is repeated, the last value applies.
	 * @param defaultOut the result file, unless the options name another
	 * @throws IllegalArgumentException if an option is invalid
	 */
	public static Options parse(List<String> arguments, Path defaultOut) {
		Map<String, String> values = values(arguments, NAMES);
		String release = values.get("--release");
		return new Options(select(values), Duration.ofMillis(number(values, "--turn", 300, 1)),
				Duration.ofSeconds(number(values, "--warm-up", 18, 0)), roundTrip(values),
				(release != null) ? Path.of(release).toAbsolutePath().normalize() : null, split(values, "--jvm", " +"),
				Path.of(values.getOrDefault("--out", defaultOut.toString())).toAbsolutePath());
	}

	static Duration roundTrip(Map<String, String> values) {
		return Duration.ofMillis(number(values, "--round-trip", 1, 0));
	}

	static Map<String, String> values(List<String> arguments, Set<String> names) {
		Map<String, String> values = new HashMap<>();
		for (int i = 0; i < arguments.size(); i += 2) {
			requireKnown("option", List.of(arguments.get(i)), names);
			if (i + 1 == arguments.size()) {
				throw new IllegalArgumentException(arguments.get(i) + " needs a value.");
			}
			values.put(arguments.get(i), arguments.get(i + 1));
		}
		return values;
	}

	private static List<Scenario> select(Map<String, String> values) {
		List<String> only = split(values, "--only", ",");
		List<String> known = new ArrayList<>();
		Scenario.all().forEach((scenario) -> known.addAll(List.of(scenario.id(), scenario.group().id())));
		requireKnown("scenario or group", only, known);
		List<Scenario> scenarios = Scenario.all()
			.stream()
			.filter((scenario) -> only.isEmpty() || only.contains(scenario.id())
					|| only.contains(scenario.group().id()))
			.toList();
		List<String> contenders = split(values, "--contenders", ",");
		List<String> twins = split(values, "--twin", ",");
		requireKnown("contender", contenders, ids(scenarios));
		boolean release = values.containsKey("--release");
		if (!release && contenders.stream().anyMatch((id) -> id.startsWith("release"))) {
			throw new IllegalArgumentException("The contenders of a release need --release DIR.");
		}
		List<Scenario> selected = new ArrayList<>();
		for (Scenario scenario : scenarios) {
			List<Contender> chosen = new ArrayList<>();
			for (Contender contender : scenario.contenders()) {
				if ((contenders.isEmpty() || contenders.contains(contender.id()))
						&& (release || contender.library() != Library.RELEASE)) {
					chosen.add(contender);
					if (twins.contains(contender.id())) {
						chosen.add(new Contender(contender.library(), contender.client(), true));
					}
				}
			}
			if (!chosen.isEmpty()) {
				selected.add(scenario.with(chosen, number(values, "--rounds", scenario.rounds(), 1)));
			}
		}
		requireKnown("contender for --twin", twins, ids(selected));
		return selected;
	}

	private static List<String> ids(List<Scenario> scenarios) {
		return scenarios.stream().flatMap((scenario) -> scenario.contenders().stream()).map(Contender::id).toList();
	}

	static void requireKnown(String what, List<String> names, Collection<String> known) {
		for (String name : names) {
			if (!known.contains(name)) {
				throw new IllegalArgumentException("Unknown " + what + " '" + name + "'. Use one of: "
						+ String.join(", ", known.stream().distinct().sorted().toList()));
			}
		}
	}

	static List<String> split(Map<String, String> values, String name, String separator) {
		String value = values.getOrDefault(name, "").strip();
		return value.isEmpty() ? List.of() : List.of(value.split(separator));
	}

	static int number(Map<String, String> values, String name, int defaultValue, int least) {
		String value = values.getOrDefault(name, Integer.toString(defaultValue));
		if (!value.matches("\\d{1,4}") || Integer.parseInt(value) < least) {
			throw new IllegalArgumentException(
					name + " needs a whole number from " + least + " to 9999, not '" + value + "'.");
		}
		return Integer.parseInt(value);
	}

}
