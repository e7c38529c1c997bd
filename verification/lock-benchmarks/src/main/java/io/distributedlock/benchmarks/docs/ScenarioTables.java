package io.distributedlock.benchmarks.docs;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

import io.distributedlock.benchmarks.peer.Peer;
import io.distributedlock.benchmarks.peer.Peers;
import io.distributedlock.benchmarks.report.Results;
import io.distributedlock.benchmarks.report.RunResult;
import io.distributedlock.benchmarks.report.Spread;
import io.distributedlock.benchmarks.scenario.Scenarios;

/**
 * Tables of the scenarios on Redis: two for the page, and one with all figures of
 * throughput.
 */
final class ScenarioTables {

	private static final List<Column> LOAD = List.of(new Column("p50 µs", RunResult::p50Micros),
			new Column("p99 µs", RunResult::p99Micros), new Column("max µs", RunResult::maxMicros),
			new Column("Jain threads", RunResult::jainThreads), new Column("Jain JVMs", RunResult::jainJvms),
			new Column("server commands", RunResult::serverCommandsPerCycle),
			new Column("server µs", RunResult::serverCommandMicrosPerCycle),
			new Column("server CPU µs", RunResult::serverCpuMicrosPerCycle),
			new Column("client CPU µs", RunResult::clientCpuMicrosPerCycle),
			new Column("bytes", RunResult::allocatedBytesPerCycle));

	private static final List<Column> HELD = List.of(Column.more("client CPU, % of a core", "clientCpuPercent"),
			Column.more("client CPU µs per renewal", "clientCpuMicrosPerRenewal"),
			Column.more("server CPU, % of a core", "serverCpuPercent"),
			Column.more("heap bytes per lease", "heapBytesPerLease"), Column.more("lost", "lost"),
			Column.more("taking them, s", "takingSeconds"));

	private static final List<Column> WAKE_UP = List.of(new Column("p50 µs", RunResult::p50Micros),
			new Column("p99 µs", RunResult::p99Micros), new Column("max µs", RunResult::maxMicros),
			new Column("PING p50 µs", RunResult::pingMicros), Column.more("p50 in round trips", "roundTrips"));

	private static final List<Column> TAKE_OVER = List.of(new Column("median s", (run) -> run.p50Micros() / 1e6),
			new Column("longest s", (run) -> run.maxMicros() / 1e6));

	private static final List<Column> VIRTUAL = List.of(new Column("until all had it, s", RunResult::seconds),
			new Column("p50 ms", (run) -> run.p50Micros() / 1e3), new Column("p99 ms", (run) -> run.p99Micros() / 1e3),
			Column.more("still waiting after 60 s", "stuck"), Column.more("exceptions", "failed"));

	private final List<RunResult> runs;

	ScenarioTables(List<RunResult> runs) {
		this.runs = runs;
	}

	private List<Group> groups(boolean ofThroughput) {
		Set<Group> groups = new LinkedHashSet<>();
		// In the order of scenarios, whatever order they were measured in.
		Scenarios.all()
			.forEach((scenario) -> this.runs.stream()
				.filter((run) -> run.scenario().equals(scenario.name()))
				.mapToDouble(RunResult::sectionMicros)
				.distinct()
				.sorted()
				.forEach((section) -> groups.add(new Group(scenario.name(), section))));
		return groups.stream().filter((group) -> (columns(group.scenario()) == LOAD) == ofThroughput).toList();
	}

	private Results of(Group group) {
		return Results.of(this.runs, group.scenario(), group.sectionMicros());
	}

	private List<String> peersOf(List<Group> groups) {
		return Peers.all()
			.stream()
			.map(Peer::name)
			.filter((peer) -> groups.stream().anyMatch((group) -> of(group).has(peer)))
			.toList();
	}

	/** Returns a row for each scenario of throughput, and a column for each peer. */
	Table throughput() {
		List<String> peers = peersOf(groups(true));
		Table table = new Table(row("cycles or tries/s", peers, (peer) -> Peers.get(peer).title()));
		groups(true).forEach((group) -> table.add(medians(group.title(), group, peers, RunResult::cyclesPerSecond)));
		return table;
	}

	/**
	 * Returns a row for each figure of the other scenarios, and a column for each peer.
	 */
	Table others() {
		List<String> peers = peersOf(groups(false));
		Table table = new Table(row("figure", peers, (peer) -> Peers.get(peer).title()));
		for (Group group : groups(false)) {
			columns(group.scenario()).forEach((column) -> table
				.add(medians("`" + group.scenario() + "`: " + column.title(), group, peers, column.figure())));
		}
		return table;
	}

	private List<String> medians(String title, Group group, List<String> peers, ToDoubleFunction<RunResult> figure) {
		Results results = of(group);
		return row(title, peers, (peer) -> results.has(peer)
				? Spread.format(results.median(peer, figure)) + remarks(results.of(peer)) : "-");
	}

	/** Returns what a reader has to know of a median. */
	private static String remarks(List<RunResult> runs) {
		long violations = runs.stream().mapToLong(RunResult::violations).sum();
		return ((runs.size() == 1) ? " (1 run)" : "") + failures(runs)
				+ ((violations > 0) ? " (" + violations + " violations)" : "");
	}

	private static List<String> row(String title, List<String> peers, Function<String, String> cell) {
		return Stream.concat(Stream.of(title), peers.stream().map(cell)).toList();
	}

	/** Returns a row for each scenario of throughput and each peer, with all figures. */
	Table details() {
		List<String> header = new ArrayList<>(
				List.of("scenario", "critical section µs", "peer", "cycles or tries/s", "min to max", "x raw"));
		LOAD.forEach((column) -> header.add(column.title()));
		header.addAll(List.of("violations", "runs"));
		Table table = new Table(header);
		groups(true).forEach((group) -> of(group).peers().forEach((peer) -> table.add(details(group, peer))));
		return table;
	}

	private List<String> details(Group group, String peer) {
		Results results = of(group);
		Spread throughput = results.spread(peer, RunResult::cyclesPerSecond);
		List<String> row = new ArrayList<>(
				List.of(group.scenario(), String.valueOf(Math.round(group.sectionMicros())), Peers.get(peer).title()));
		row.add(Spread.format(throughput.median()));
		row.add(Spread.format(throughput.min()) + " to " + Spread.format(throughput.max()));
		row.add(results.ratio(peer, Peers.RAW, RunResult::cyclesPerSecond)
			.map((ratio) -> Spread.format(ratio.median()))
			.orElse("-"));
		LOAD.forEach((column) -> row.add(Spread.format(results.median(peer, column.figure()))));
		row.add(String.valueOf(results.of(peer).stream().mapToLong(RunResult::violations).sum()));
		row.add(runs(results.of(peer)));
		return row;
	}

	static String runs(List<RunResult> runs) {
		return runs.size() + failures(runs);
	}

	private static String failures(List<RunResult> runs) {
		long failed = runs.stream().filter((run) -> !run.sound()).count();
		return (failed > 0) ? " (" + failed + " failed)" : "";
	}

	private static List<Column> columns(String scenario) {
		if (scenario.startsWith("held")) {
			return HELD;
		}
		return switch (scenario) {
			case "wake-up" -> WAKE_UP;
			case "take-over" -> TAKE_OVER;
			case "virtual-10000" -> VIRTUAL;
			default -> LOAD;
		};
	}

	private record Group(String scenario, double sectionMicros) {

		String title() {
			String section = (this.sectionMicros == 0) ? "" : ", critical section " + ((this.sectionMicros < 1000)
					? Math.round(this.sectionMicros) + " µs" : Math.round(this.sectionMicros / 1000) + " ms");
			return "`" + this.scenario + "`: " + Scenarios.get(this.scenario).title() + section;
		}

	}

	private record Column(String title, ToDoubleFunction<RunResult> figure) {

		static Column more(String title, String key) {
			return new Column(title, (run) -> run.figure(key));
		}

	}

}
