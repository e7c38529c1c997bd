package io.distributedlock.benchmarks.report;

import java.util.ArrayList;
import java.util.List;

import io.distributedlock.benchmarks.plan.Contender;
import io.distributedlock.benchmarks.plan.Contender.Client;
import io.distributedlock.benchmarks.plan.Library;
import io.distributedlock.benchmarks.report.Results.Comparison;
import io.distributedlock.benchmarks.report.Results.Measurement;

/**
 * Compares throughput with this library's goals: against the fastest peer with a round
 * trip of 1 ms, and against the release on loopback.
 */
final class Goals {

	private Goals() {
	}

	/**
	 * Returns a table and an empty line, or nothing if no goal was measured.
	 */
	static String table(List<Comparison> comparisons, long roundTripMillis, boolean console) {
		List<List<String>> rows = new ArrayList<>();
		rows.add(List.of("scenario", "contender", "compared with", "cycles/s", "its cycles/s", "two bare commands",
				"ratio", "goal", "met"));
		for (Comparison comparison : comparisons) {
			double goal = goal(comparison, roundTripMillis);
			for (Measurement row : comparison.measurements()) {
				Contender ours = row.contender();
				if (goal > 0 && ours.library() == Library.OURS && !ours.twin()) {
					Report.fastest(comparison, row, (other) -> isReference(other, ours, roundTripMillis))
						.ifPresent((other) -> rows.add(cells(comparison, row, other, goal, console)));
				}
			}
		}
		return (rows.size() > 1) ? Report.markdown(rows, 3, console) + "\n" : "";
	}

	/**
	 * Returns the lowest acceptable ratio, or zero if there is no goal.
	 */
	private static double goal(Comparison comparison, long roundTripMillis) {
		if (comparison.time() || roundTripMillis > 1) {
			return 0;
		}
		if (roundTripMillis == 0) {
			return 0.9;
		}
		return switch (comparison.scenario()) {
			// Two round trips are the limit for all libraries.
			case "new-1", "new-4", "new-16" -> 0.97;
			case "postgres-rejected-4", "mysql-rejected-4" -> 1;
			case "postgres-min-hold-4", "mysql-min-hold-4", "new-64", "postgres-1", "postgres-4", "postgres-16" -> 1.5;
			case "mysql-1", "mysql-4", "mysql-16", "mariadb-1", "mariadb-4", "mariadb-16" -> 2;
			default -> 0;
		};
	}

	private static boolean isReference(Contender other, Contender ours, long roundTripMillis) {
		return hasComparableClient(ours, other)
				&& ((roundTripMillis > 0) ? other.library().isPeer() : other.library() == Library.RELEASE);
	}

	static boolean hasComparableClient(Contender ours, Contender other) {
		return other.client() == ours.client() || other.client() == Client.DEFAULT;
	}

	private static List<String> cells(Comparison comparison, Measurement row, Measurement other, double goal,
			boolean console) {
		Client client = row.contender().client();
		Contender bare = Contender.of(Library.RAW, (client != Client.JEDIS) ? client : Client.SOCKET);
		Quartiles ratio = row.relativeTo(other);
		return List.of(console ? comparison.scenario() : comparison.title(), Report.name(row, console),
				Report.name(other, console), median(row), median(other),
				Report.fastest(comparison, row, bare::equals).map(Goals::median).orElse("-"), ratio.toString(),
				Quartiles.format(goal), (ratio.median() >= goal) ? "yes" : "no");
	}

	private static String median(Measurement row) {
		return Report.number(Quartiles.of(row.rounds()).median());
	}

}
