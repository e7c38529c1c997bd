package io.distributedlock.benchmarks.driver;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

import io.distributedlock.benchmarks.plan.FleetContender;
import io.distributedlock.benchmarks.plan.FleetScenario;
import io.distributedlock.benchmarks.plan.Group;
import io.distributedlock.benchmarks.plan.Library;

/**
 * The options of {@code run.sh fleet}.
 *
 * @param store the store
 * @param scenarios the selected scenarios
 * @param contenders the selected contenders
 * @param allCombinations whether each contender runs in each scenario
 * @param rounds how often each measurement is repeated
 * @param common the options that all runs have, where a turn is one measurement
 */
public record FleetOptions(Group store, List<FleetScenario> scenarios, List<FleetContender> contenders,
		boolean allCombinations, int rounds, Options common) {

	private static final Set<String> NAMES = Set.of("--only", "--contenders", "--release", "--seconds", "--warm-up",
			"--rounds", "--round-trip", "--store", "--jvm", "--out");

	/**
	 * On two processors, the optimizing compiler would still occupy one of them after a
	 * minute. The first tier completes within the warm-up.
	 */
	private static final List<String> JVM_OPTIONS = List.of("-Xmx1g", "-XX:TieredStopAtLevel=1");

	/**
	 * Reads options. If an option is repeated, the last value applies.
	 * @param defaultOut the result file, unless the options name another
	 * @throws IllegalArgumentException if an option is invalid
	 */
	public static FleetOptions parse(List<String> arguments, Path defaultOut) {
		Map<String, String> values = Options.values(arguments, NAMES);
		List<String> only = Options.split(values, "--only", ",");
		List<String> names = Options.split(values, "--contenders", ",");
		Options.requireKnown("scenario", only, FleetScenario.ALL.stream().map(FleetScenario::id).toList());
		Group store = store(values.getOrDefault("--store", "redis"));
		List<FleetContender> available = FleetContender.ALL.stream()
			.filter((each) -> supports(each.libraries().get(0), store))
			.toList();
		Options.requireKnown("contender", names, available.stream().map(FleetContender::id).toList());
		String release = values.get("--release");
		List<FleetContender> contenders = available.stream()
			.filter((each) -> names.isEmpty() ? release != null || !each.needsRelease() : names.contains(each.id()))
			.toList();
		if (release == null && contenders.stream().anyMatch(FleetContender::needsRelease)) {
			throw new IllegalArgumentException("The contenders of a release need --release DIR.");
		}
		List<String> jvmOptions = new ArrayList<>(JVM_OPTIONS);
		jvmOptions.addAll(Options.split(values, "--jvm", " +"));
		Options common = new Options(List.of(), Duration.ofSeconds(Options.number(values, "--seconds", 6, 1)),
				Duration.ofSeconds(Options.number(values, "--warm-up", 8, 0)), Options.roundTrip(values),
				(release != null) ? Path.of(release).toAbsolutePath().normalize() : null, jvmOptions,
				Path.of(values.getOrDefault("--out", defaultOut.toString())).toAbsolutePath());
		return new FleetOptions(store,
				FleetScenario.ALL.stream().filter((each) -> only.isEmpty() || only.contains(each.id())).toList(),
				contenders, !only.isEmpty() && !names.isEmpty(), Options.number(values, "--rounds", 1, 1), common);
	}

	private static boolean supports(Library library, Group store) {
		return switch (library) {
			case REDISSON -> store == Group.REDIS;
			case CURATOR -> store == Group.ZOOKEEPER;
			case NATIVE -> store.isDatabase();
			case SPRING_INTEGRATION -> store == Group.REDIS || store.isDatabase();
			default -> true;
		};
	}

	private static Group store(String id) {
		List<Group> stores = List.of(Group.REDIS, Group.POSTGRES, Group.MYSQL, Group.MARIADB, Group.ETCD,
				Group.ZOOKEEPER);
		List<String> ids = stores.stream().map(Group::id).toList();
		Options.requireKnown("store", List.of(id), ids);
		return stores.get(ids.indexOf(id));
	}

	boolean includes(FleetContender contender, FleetScenario scenario) {
		// With several keys, overlaps are detected only for exclusive locks. The
		// database's own lock would need a connection for each key of a call.
		boolean supported = scenario.hasOneKey()
				|| (contender.kind().permits() == 1 && !contender.libraries().contains(Library.NATIVE));
		return supported && (this.allCombinations || contender.runsByDefault(scenario));
	}

}
