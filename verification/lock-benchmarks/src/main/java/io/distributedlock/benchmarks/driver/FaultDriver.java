package io.distributedlock.benchmarks.driver;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.ToLongFunction;

import io.distributedlock.benchmarks.driver.FaultRun.Fault;
import io.distributedlock.benchmarks.driver.FaultRun.Outcome;
import org.awaitility.Awaitility;

/**
 * Prints the second holders of this library and Redisson after each fault of Redis.
 */
public final class FaultDriver {

	private FaultDriver() {
	}

	/**
	 * Runs the command {@code faults}.
	 * @return the failures
	 */
	public static List<String> run(List<String> arguments) throws InterruptedException {
		Map<String, String> values = Options.values(arguments, Set.of("--only", "--runs", "--parallel"));
		List<String> only = Options.split(values, "--only", ",");
		Options.requireKnown("fault", only, Arrays.stream(Fault.values()).map(Fault::name).toList());
		int runs = Options.number(values, "--runs", 10, 1);
		// Otherwise, an exception in one run would end the waits of the others.
		Awaitility.doNotCatchUncaughtExceptionsByDefault();
		ExecutorService parallel = Executors.newFixedThreadPool(Options.number(values, "--parallel", 8, 1));
		ExecutorService threads = Executors.newCachedThreadPool();
		Map<Row, List<Future<Outcome>>> rows = new LinkedHashMap<>();
		for (int run = 0; run < runs; run++) {
			for (Fault fault : Fault.values()) {
				if (only.isEmpty() || only.contains(fault.name())) {
					for (String client : List.of((run % 2 == 0) ? "lettuce" : "jedis", "redisson")) {
						rows.computeIfAbsent(new Row(fault, !client.equals("redisson")), (row) -> new ArrayList<>())
							.add(parallel.submit(() -> new FaultRun(fault, threads).run(client)));
					}
				}
			}
		}
		List<String> failures = new ArrayList<>();
		StringBuilder table = new StringBuilder("""
				| event | library | runs | second holders | runs with one | granted before the event | granted later \
				| still held | runs without recovery |
				| --- | --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: |
				""");
		for (Map.Entry<Row, List<Future<Outcome>>> row : rows.entrySet()) {
			table.append(line(row.getKey(), row.getValue(), failures));
		}
		System.out.print("\nEach run has ten locks, and the figures are the sums of all runs.\n\n" + table);
		return failures;
	}

	private static String line(Row row, List<Future<Outcome>> runs, List<String> failures) throws InterruptedException {
		List<Outcome> outcomes = new ArrayList<>();
		for (Future<Outcome> run : runs) {
			try {
				Outcome outcome = run.get();
				outcomes.add(outcome);
				if (row.ours() && (outcome.secondHolders() > 0 || !outcome.recovered())) {
					failures.add(row + ": " + outcome);
				}
			}
			catch (ExecutionException ex) {
				ex.printStackTrace();
				failures.add(row + ": " + ex.getCause());
			}
		}
		return "| %s | %s | %d | %d | %d | %d | %d | %d | %d |\n".formatted(row.fault().title,
				row.ours() ? "this library" : "Redisson", outcomes.size(), sum(outcomes, Outcome::secondHolders),
				sum(outcomes, (outcome) -> Long.signum(outcome.secondHolders())), sum(outcomes, Outcome::granted),
				sum(outcomes, Outcome::grantedLater), sum(outcomes, Outcome::held),
				sum(outcomes, (outcome) -> outcome.recovered() ? 0 : 1));
	}

	private static long sum(List<Outcome> outcomes, ToLongFunction<Outcome> figure) {
		return outcomes.stream().mapToLong(figure).sum();
	}

	private record Row(Fault fault, boolean ours) {
	}

}
