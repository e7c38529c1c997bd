package io.distributedlock.benchmarks.report;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;

import io.distributedlock.benchmarks.plan.Contender;
import io.distributedlock.benchmarks.plan.Contender.Client;
import io.distributedlock.benchmarks.plan.Library;
import io.distributedlock.benchmarks.report.Results.Comparison;
import io.distributedlock.benchmarks.report.Results.Measurement;

/**
 * A table of the benchmark page. It omits the peer's throughput, because the median of
 * the ratios is not the quotient of the two medians.
 *
 * @param marker the name of the table's marker on the page
 * @param scenarios the ids of the scenarios, in the order of the rows
 * @param comparable whether this library's contender is compared with a peer
 */
record Overview(String marker, List<String> scenarios, BiPredicate<Contender, Contender> comparable) {

	/**
	 * The tables of the page. The client matters little on contended keys, where some
	 * peers run on only one client.
	 */
	static final List<Overview> ALL = List.of(
			new Overview("new-keys",
					List.of("new-1", "new-4", "new-16", "new-64", "postgres-4", "mysql-4", "mariadb-4", "mariadb-16",
							"etcd-16", "zookeeper-16"),
					Overview::hasComparableClient),
			new Overview("contended-keys", List.of("hot-3x8-work", "fair-3x8", "zipf-64", "transfers"),
					(ours, peer) -> true));

	private static boolean hasComparableClient(Contender ours, Contender other) {
		return other.client() == ours.client() || other.client() == Client.DEFAULT;
	}

	String table(List<Comparison> comparisons) {
		List<List<String>> rows = new ArrayList<>();
		rows.add(List.of("scenario", "client", "fastest peer", "cycles/s of this library", "ratio to the peer"));
		for (String scenario : this.scenarios) {
			comparisons.stream()
				.filter((comparison) -> comparison.scenario().equals(scenario))
				.forEach((comparison) -> addRows(comparison, rows));
		}
		return Report.markdown(rows, 3, false);
	}

	private void addRows(Comparison comparison, List<List<String>> rows) {
		for (Measurement row : comparison.measurements()) {
			Contender ours = row.contender();
			boolean background = ours.library() == Library.BACKGROUND && ours.client() == Client.LETTUCE
					&& comparison.scenario().equals("new-4");
			String title = comparison.title() + (background ? ", `background-release`" : "");
			if ((ours.library() == Library.OURS || background) && !ours.twin()) {
				Report
					.fastest(comparison, row, (other) -> other.library().isPeer() && this.comparable.test(ours, other))
					.ifPresent((peer) -> rows.add(List.of(title, client(ours), peer.contender().title(),
							Report.number(Quartiles.of(row.rounds()).median()), row.relativeTo(peer).toString())));
			}
		}
	}

	private static String client(Contender contender) {
		return switch (contender.client()) {
			case LETTUCE -> "Lettuce";
			case JEDIS -> "Jedis";
			default -> "-";
		};
	}

}
