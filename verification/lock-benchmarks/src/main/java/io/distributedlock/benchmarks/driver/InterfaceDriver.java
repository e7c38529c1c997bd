package io.distributedlock.benchmarks.driver;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

import io.distributedlock.benchmarks.plan.Library;
import io.distributedlock.benchmarks.plan.Load;
import io.distributedlock.benchmarks.worker.InterfaceWorker;
import io.distributedlock.benchmarks.worker.Tally;
import io.distributedlock.benchmarks.worker.Tally.Count;
import io.distributedlock.benchmarks.worker.Turn;

/**
 * Prints the throughput of free locks through each interface: without replicas, with one
 * replica, and on a server that can evict keys.
 */
public final class InterfaceDriver {

	private static final List<String> INTERFACES = List.of("annotation", "template", "mono", "detached");

	private static final List<Comparison> COMPARISONS = List.of(
			new Comparison("plain", "Without replicas, against the release", "plain", Library.RELEASE),
			new Comparison("replica", "With one replica, against Redisson", "replica", Library.REDISSON),
			new Comparison("evicting", "With `volatile-lru`, against this version with `noeviction`", "plain",
					Library.OURS),
			new Comparison("evicting", "With `volatile-lru`, against Redisson", "evicting", Library.REDISSON));

	private final Map<String, RedisSetup> setups = new HashMap<>();

	private final Map<String, Entry> entries = new LinkedHashMap<>();

	private final Map<Comparison, StringBuilder> tables = new LinkedHashMap<>();

	private final List<String> failures = new ArrayList<>();

	private final Options options;

	private final boolean cluster;

	private InterfaceDriver(Options options, boolean cluster) {
		this.options = options;
		this.cluster = cluster;
	}

	/**
	 * Runs the command {@code interfaces}.
	 * @param directory the directory of the workers' logs
	 * @return the failures
	 */
	public static List<String> run(List<String> arguments, Path directory) throws IOException, InterruptedException {
		Map<String, String> values = Options.values(arguments, Set.of("--only", "--interfaces", "--threads", "--client",
				"--topology", "--release", "--rounds", "--turn", "--warm-up", "--round-trip", "--jvm"));
		List<String> only = select(values, "--only", List.of("plain", "replica", "evicting"));
		if (only.contains("plain") && !values.containsKey("--release")) {
			throw new IllegalArgumentException("Add --release DIR, or select --only replica,evicting.");
		}
		List<String> interfaces = select(values, "--interfaces", INTERFACES);
		List<String> threads = select(values, "--threads", List.of("1", "4", "16"));
		int rounds = Options.number(values, "--rounds", 16, 2);
		String client = select(values, "--client", List.of("lettuce", "jedis")).get(0);
		InterfaceDriver driver = new InterfaceDriver(
				RedisSetup.options(values, directory, List.of("-Dclient=" + client)),
				select(values, "--topology", List.of("standalone", "cluster")).get(0).equals("cluster"));
		try {
			driver.prepare(only, interfaces);
			for (String name : interfaces) {
				for (String count : threads) {
					driver.measure(name, Integer.parseInt(count), rounds);
				}
			}
		}
		finally {
			driver.setups.values().forEach(RedisSetup::close);
			driver.tables.values().forEach(System.out::print);
		}
		System.out.printf(Locale.ROOT, "%nThe measured round trip is %.0f µs. The workers' logs are in %s.%n",
				Network.measureMicros(driver.options.roundTrip()), directory);
		return driver.failures.stream().distinct().toList();
	}

	private static List<String> select(Map<String, String> values, String option, List<String> known) {
		List<String> selected = Options.split(values, option, ",");
		Options.requireKnown("value of " + option, selected, known);
		return selected.isEmpty() ? known : selected;
	}

	private void prepare(List<String> only, List<String> interfaces) throws IOException, InterruptedException {
		for (Comparison comparison : COMPARISONS) {
			if (only.contains(comparison.setup())) {
				entry(comparison.setup(), Library.OURS);
				entry(comparison.otherSetup(), comparison.other());
				this.tables.put(comparison, new StringBuilder("\n" + comparison.title()
						+ """


								| interface | threads | this version, cycles/s | other, cycles/s | ratio | WAIT per cycle | JIT % |
								| --- | ---: | ---: | ---: | ---: | ---: | ---: |
								"""));
			}
		}
		// One JVM at a time, so that its compiler has a processor.
		for (Entry entry : this.entries.values()) {
			long end = System.nanoTime() + this.options.warmUp().toNanos();
			for (int i = 0; i < interfaces.size() || System.nanoTime() - end < 0; i++) {
				turn(entry, interfaces.get(i % interfaces.size()), List.of(16, 4, 16, 1, 16).get(i % 5));
			}
		}
	}

	private Entry entry(String name, Library library) throws IOException {
		RedisSetup setup = this.setups.get(name);
		if (setup == null) {
			setup = new RedisSetup(this.options, this.cluster);
			this.setups.put(name, setup);
			if (name.equals("replica")) {
				setup.addReplica();
			}
			if (name.equals("evicting")) {
				setup.primary().command("CONFIG", "SET", "maxmemory", "1gb", "maxmemory-policy", "volatile-lru");
			}
		}
		String id = name + " " + library;
		Entry entry = this.entries.get(id);
		if (entry == null) {
			entry = new Entry(id, setup, setup.launch(name, library, InterfaceWorker.class), new ArrayList<>());
			this.entries.put(id, entry);
		}
		return entry;
	}

	private void measure(String name, int threads, int rounds) throws IOException, InterruptedException {
		System.err.println("Measuring " + name + " with " + threads + " threads");
		List<Entry> order = new ArrayList<>(this.entries.values());
		for (Entry entry : order) {
			turn(entry, name, threads);
			entry.samples().clear();
		}
		for (int round = 0; round < rounds; round++) {
			// Otherwise, each contender would always follow the same one.
			Collections.reverse(order);
			for (Entry entry : Driver.rotate(order, round / 2)) {
				entry.samples().add(turn(entry, name, threads));
			}
		}
		for (Map.Entry<Comparison, StringBuilder> table : this.tables.entrySet()) {
			Comparison comparison = table.getKey();
			Entry ours = entry(comparison.setup(), Library.OURS);
			Entry other = entry(comparison.otherSetup(), comparison.other());
			if (comparison.setup().equals("replica") && other.total().waits() == 0) {
				this.failures.add("Redisson sent no WAIT through the interface " + name);
			}
			table.getValue().append(line(name, threads, ours, other));
		}
	}

	private Sample turn(Entry entry, String name, int threads) throws IOException, InterruptedException {
		double waits = entry.setup().info("commandstats", "cmdstat_wait:calls=");
		long start = System.nanoTime() + Duration.ofMillis(8).toNanos();
		Turn turn = new Turn(new Load(Load.Kind.NEW_KEYS, threads, 0), start, start + this.options.turn().toNanos());
		Tally tally = Tally.parse(RedisSetup.request(entry.team(), name + " " + turn.toLine()));
		if (tally.get(Count.ERRORS) + tally.get(Count.VIOLATIONS) > 0) {
			this.failures.add(entry.id() + " had errors through the interface " + name);
		}
		if (!this.options.warmUp().isZero()) {
			Driver.awaitIdle(List.of(entry.team().jvms(1).get(0).toHandle()));
		}
		return new Sample(tally.get(Count.CYCLES_WITHIN_TURN),
				entry.setup().info("commandstats", "cmdstat_wait:calls=") - waits, tally.get(Count.COMPILER_MILLIS));
	}

	private String line(String name, int threads, Entry ours, Entry other) {
		double millis = this.options.turn().toMillis() * ours.samples().size();
		Sample first = ours.total();
		Sample second = other.total();
		double[] ratios = IntStream.range(0, ours.samples().size())
			.mapToDouble((round) -> ours.samples().get(round).cycles() / other.samples().get(round).cycles())
			.toArray();
		return String.format(Locale.ROOT, "| %s | %d | %,.0f | %,.0f | %s | %.2f, %.2f | %.0f, %.0f |\n", name, threads,
				first.cycles() * 1000 / millis, second.cycles() * 1000 / millis, trimmedMean(ratios),
				first.waits() / first.cycles(), second.waits() / second.cycles(), first.compilerMillis() * 100 / millis,
				second.compilerMillis() * 100 / millis);
	}

	/**
	 * Formats the mean without the lowest and the highest fifth, and twice its standard
	 * error, which is derived from the winsorized variance.
	 */
	private static String trimmedMean(double[] values) {
		double[] sorted = Arrays.stream(values).sorted().toArray();
		int cut = sorted.length / 5;
		int kept = sorted.length - 2 * cut;
		double[] winsorized = Arrays.stream(sorted)
			.map((value) -> Math.min(Math.max(value, sorted[cut]), sorted[cut + kept - 1]))
			.toArray();
		double center = Arrays.stream(winsorized).average().orElseThrow();
		double squares = Arrays.stream(winsorized).map((value) -> (value - center) * (value - center)).sum();
		return String.format(Locale.ROOT, "%.3f ± %.3f", Arrays.stream(sorted, cut, cut + kept).sum() / kept,
				2 * Math.sqrt(squares / (kept * (kept - 1))));
	}

	private record Comparison(String setup, String title, String otherSetup, Library other) {
	}

	private record Sample(double cycles, double waits, double compilerMillis) {
	}

	private record Entry(String id, RedisSetup setup, Team team, List<Sample> samples) {

		Sample total() {
			return this.samples.stream()
				.reduce(new Sample(0, 0, 0), (sum, next) -> new Sample(sum.cycles() + next.cycles(),
						sum.waits() + next.waits(), sum.compilerMillis() + next.compilerMillis()));
		}

	}

}
