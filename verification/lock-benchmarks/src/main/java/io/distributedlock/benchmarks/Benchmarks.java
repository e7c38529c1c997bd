package io.distributedlock.benchmarks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

import io.distributedlock.benchmarks.driver.Driver;
import io.distributedlock.benchmarks.driver.FaultDriver;
import io.distributedlock.benchmarks.driver.FleetDriver;
import io.distributedlock.benchmarks.driver.FleetOptions;
import io.distributedlock.benchmarks.driver.HoldingDriver;
import io.distributedlock.benchmarks.driver.InstalledServers;
import io.distributedlock.benchmarks.driver.InterfaceDriver;
import io.distributedlock.benchmarks.driver.Network;
import io.distributedlock.benchmarks.driver.Options;
import io.distributedlock.benchmarks.driver.ShopDriver;
import io.distributedlock.benchmarks.driver.ShopOptions;
import io.distributedlock.benchmarks.plan.Group;
import io.distributedlock.benchmarks.plan.Scenario;
import io.distributedlock.benchmarks.report.DocsPage;
import io.distributedlock.benchmarks.report.Environment;
import io.distributedlock.benchmarks.report.FleetReport;
import io.distributedlock.benchmarks.report.FleetResults;
import io.distributedlock.benchmarks.report.Report;
import io.distributedlock.benchmarks.report.Results;
import io.distributedlock.benchmarks.report.ShopResults;

/**
 * The commands of {@code run.sh}, which also describes them.
 */
public final class Benchmarks {

	private static final String LOGS = "verification/lock-benchmarks/target/benchmarks";

	private Benchmarks() {
	}

	/**
	 * Runs a command. The exit code is 1 if a contender failed, and 2 for invalid
	 * arguments.
	 * @param args the root of the checkout, the command, and its arguments
	 */
	public static void main(String[] args) throws IOException, InterruptedException {
		try {
			Path root = Path.of(args[0]);
			List<String> arguments = List.of(args).subList(2, args.length);
			List<String> failures = switch (args[1]) {
				case "fleet", "fleet-docs" -> runFleet(root, args[1], arguments);
				case "shop", "shop-docs" -> runShop(root, args[1], arguments);
				case "faults" -> FaultDriver.run(arguments);
				case "interfaces" -> InterfaceDriver.run(arguments, root.resolve(LOGS).resolve(args[1]));
				case "held" -> HoldingDriver.run(arguments, root.resolve(LOGS).resolve(args[1]));
				default -> run(root, args[1], arguments);
			};
			failures.forEach((failure) -> System.err.println("FAILED: " + failure));
			System.exit(failures.isEmpty() ? 0 : 1);
		}
		catch (IllegalArgumentException ex) {
			System.err.println(ex.getMessage());
			System.exit(2);
		}
	}

	private static List<String> run(Path root, String command, List<String> arguments)
			throws IOException, InterruptedException {
		Path file = root.resolve("verification/lock-benchmarks/target/benchmarks/results.json");
		if (command.equals("all")) {
			return measure(root, Options.parse(arguments, file)).failures();
		}
		List<Results> runs = resultFiles(arguments, file, "all").stream().map(Results::read).toList();
		if (command.equals("docs")) {
			DocsPage.write(runs, root.resolve("docs/reference/benchmarks.md"),
					root.resolve("verification/lock-benchmarks/results.md"));
		}
		else {
			for (Results results : runs) {
				results.comparisons().forEach((comparison) -> System.out.print(Report.scenario(comparison)));
				System.out.print(Report.conclusion(results));
			}
		}
		return runs.stream().flatMap((run) -> run.failures().stream()).toList();
	}

	private static List<String> runFleet(Path root, String command, List<String> arguments)
			throws IOException, InterruptedException {
		Path module = root.resolve("verification/lock-benchmarks");
		Path file = module.resolve("target/benchmarks/fleet/results.json");
		if (command.equals("fleet-docs")) {
			List<FleetResults> runs = resultFiles(arguments, file, "fleet").stream().map(FleetResults::read).toList();
			FleetReport.write(runs, root.resolve("docs/reference/benchmarks.md"), module.resolve("fleet-results.md"));
			return runs.stream().flatMap((run) -> run.failures().stream()).toList();
		}
		FleetOptions options = FleetOptions.parse(arguments, file);
		InstalledServers.missing(options.store()).ifPresent((remedy) -> {
			throw new IllegalArgumentException(
					"The server for --store " + options.store().id() + " is missing; " + remedy);
		});
		Options common = options.common();
		FleetResults results = new FleetResults(environment(root, common), new ArrayList<>());
		FleetDriver.run(options, (row) -> {
			System.out.println(FleetReport.progress(row));
			results.rows().add(row);
			results.write(common.out());
		});
		System.out.print("\n" + FleetReport.tables(results, true));
		System.out.println("- Results, with the workers' logs beside them: " + common.out());
		return results.failures();
	}

	private static List<String> runShop(Path root, String command, List<String> arguments)
			throws IOException, InterruptedException {
		Path module = root.resolve("verification/lock-benchmarks");
		Path file = module.resolve("target/benchmarks/shop/results.json");
		if (command.equals("shop-docs")) {
			for (Path each : resultFiles(arguments, file, "shop")) {
				ShopResults.read(each)
					.writeDocs(root.resolve("docs/reference/benchmarks.md"), module.resolve("results.md"));
			}
			return List.of();
		}
		ShopOptions options = ShopOptions.parse(arguments, file);
		Files.createDirectories(options.common().out().resolveSibling("logs"));
		ShopResults results = new ShopResults(environment(root, options.common()), new ArrayList<>());
		try {
			ShopDriver.run(options, results.samples()::add);
			return List.of();
		}
		finally {
			System.out.print("\n" + results.table());
			results.write(options.common().out());
			System.out.println("- Results, with the workers' logs beside them: " + options.common().out());
		}
	}

	private static Environment environment(Path root, Options options) throws IOException {
		return Environment.of(root, options.release(), options.turn(), options.warmUp(), options.roundTrip(),
				Network.measureMicros(options.roundTrip()));
	}

	private static List<Path> resultFiles(List<String> arguments, Path defaultFile, String command) {
		List<Path> files = arguments.isEmpty() ? List.of(defaultFile) : arguments.stream().map(Path::of).toList();
		for (Path file : files) {
			if (!Files.isRegularFile(file)) {
				throw new IllegalArgumentException(
						"There is no result file " + file + ". Create it with 'run.sh " + command + "'.");
			}
		}
		return files;
	}

	private static Results measure(Path root, Options options) throws IOException, InterruptedException {
		Results results = new Results(environment(root, options), new ArrayList<>());
		Files.createDirectories(options.out().resolveSibling("logs"));
		for (Group group : Group.values()) {
			List<Scenario> scenarios = options.scenarios()
				.stream()
				.filter((scenario) -> scenario.group() == group)
				.toList();
			Optional<String> missing = scenarios.isEmpty() ? Optional.empty() : InstalledServers.missing(group);
			if (missing.isPresent()) {
				System.out.println("\nSKIPPED: the scenarios on " + group.id() + "; " + missing.get());
			}
			else if (!scenarios.isEmpty()) {
				try (Driver driver = new Driver(group, options)) {
					driver.run(scenarios, (comparison) -> {
						System.out.print(Report.scenario(comparison));
						results.comparisons().add(comparison);
						results.write(options.out());
					});
				}
			}
		}
		System.out
			.println(Report.conclusion(results) + "- Results, with the workers' logs beside them: " + options.out());
		return results;
	}

}
