package io.distributedlock.benchmarks.driver;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

import io.distributedlock.benchmarks.plan.Contender;
import io.distributedlock.benchmarks.plan.Contender.Client;
import io.distributedlock.benchmarks.plan.Library;
import io.distributedlock.benchmarks.plan.ShopScenario;

/**
 * The options of {@code run.sh shop}.
 *
 * @param database whether the locks are in the database instead of Redis
 * @param scenarios the selected scenarios
 * @param contenders the selected contenders
 * @param rounds the measured rounds
 * @param common the options that all runs have
 */
public record ShopOptions(boolean database, List<ShopScenario> scenarios, List<Contender> contenders, int rounds,
		Options common) {

	private static final Set<String> NAMES = Set.of("--only", "--contenders", "--rounds", "--turn", "--warm-up",
			"--round-trip", "--jvm", "--out", "--store", "--release");

	/**
	 * Reads options. If an option is repeated, the last value applies.
	 * @param defaultOut the result file, unless the options name another
	 * @throws IllegalArgumentException if an option is invalid
	 */
	public static ShopOptions parse(List<String> arguments, Path defaultOut) {
		Map<String, String> values = Options.values(arguments, NAMES);
		String store = values.getOrDefault("--store", "redis");
		Options.requireKnown("store", List.of(store), List.of("redis", "postgres"));
		boolean database = store.equals("postgres");
		String release = values.get("--release");
		List<Contender> contenders = select("contender", Options.split(values, "--contenders", ","),
				Stream.of(Library.OURS, Library.RELEASE, Library.REDISSON, Library.SPRING_INTEGRATION, Library.NATIVE)
					.filter((library) -> !database || library != Library.REDISSON)
					.filter((library) -> release != null || library != Library.RELEASE)
					.map((library) -> Contender.of(library, Client.DEFAULT))
					.toList(),
				Contender::id);
		List<ShopScenario> available = contenders.contains(ShopDriver.OURS)
				? Stream.concat(ShopScenario.COMPARED.stream(), ShopScenario.GROWTH.stream()).toList()
				: ShopScenario.COMPARED;
		Options common = new Options(List.of(), Duration.ofMillis(Options.number(values, "--turn", 1000, 1)),
				Duration.ofSeconds(Options.number(values, "--warm-up", 900, 0)), Options.roundTrip(values),
				(release != null) ? Path.of(release).toAbsolutePath().normalize() : null,
				Options.split(values, "--jvm", " +"),
				Path.of(values.getOrDefault("--out", defaultOut.toString())).toAbsolutePath());
		return new ShopOptions(
				database, select("scenario", Options.split(values, "--only", ","),
						database ? ShopScenario.DATABASE : available, ShopScenario::id),
				contenders, Options.number(values, "--rounds", 9, 1), common);
	}

	private static <T> List<T> select(String what, List<String> names, List<T> available, Function<T, String> id) {
		Options.requireKnown(what, names, available.stream().map(id).toList());
		return available.stream().filter((each) -> names.isEmpty() || names.contains(id.apply(each))).toList();
	}

}
