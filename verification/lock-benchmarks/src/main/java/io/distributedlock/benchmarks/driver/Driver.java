package io.distributedlock.benchmarks.driver;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.IntStream;

import io.distributedlock.benchmarks.plan.Contender;
import io.distributedlock.benchmarks.plan.Group;
import io.distributedlock.benchmarks.plan.Load;
import io.distributedlock.benchmarks.plan.Scenario;
import io.distributedlock.benchmarks.report.Results.Comparison;
import io.distributedlock.benchmarks.report.Results.Measurement;
import io.distributedlock.benchmarks.worker.Tally;
import io.distributedlock.benchmarks.worker.Tally.Count;

/**
 * Runs the scenarios of one group. Each contender keeps its JVMs for all of them, and
 * only one contender works at a time.
 */
public final class Driver implements AutoCloseable {

	/** A JVM is warm when the compiler uses less than this share of a turn. */
	private static final double COMPILER_SHARE = 0.05;

	private static final int WARM_TURNS = 3;

	/** With fewer cycles, an idle compiler only means that no threshold was reached. */
	private static final long WARM_CYCLES = 10_000;

	/** Processor time advances in steps of 10 ms, so a busy thread shows in this time. */
	private static final Duration IDLE = Duration.ofMillis(20);

	private static final Duration LONGEST_WAIT_FOR_IDLE = Duration.ofSeconds(1);

	private final Map<Contender, Team> teams = new ConcurrentHashMap<>();

	private final AtomicBoolean closed = new AtomicBoolean();

	private final Thread shutdownHook = new Thread(this::stop);

	private final Group group;

	private final Options options;

	private final ClassPath classPath;

	private final Server server;

	private final Network network;

	private int prefixes;

	/**
	 * Starts the server of a group.
	 */
	public Driver(Group group, Options options) throws IOException, InterruptedException {
		this.group = group;
		this.options = options;
		this.classPath = new ClassPath(System.getProperty("java.class.path"), options.release());
		this.server = Server.start(group);
		this.network = new Network(this.server.port(), options.roundTrip());
		Runtime.getRuntime().addShutdownHook(this.shutdownHook);
	}

	/**
	 * Returns the order of the turns in a round. Each round begins one contender later.
	 */
	static <T> List<T> rotate(List<T> contenders, int round) {
		List<T> order = new ArrayList<>(contenders);
		Collections.rotate(order, -round);
		return order;
	}

	/**
	 * Runs scenarios, and passes on each result as soon as it is complete.
	 */
	public void run(List<Scenario> scenarios, Consumer<Comparison> results) throws IOException, InterruptedException {
		for (int i = 0; i < scenarios.size(); i++) {
			Scenario scenario = scenarios.get(i);
			List<Scenario> later = scenarios.subList(i + 1, scenarios.size());
			// The check takes contended code paths, which would change the compiled code
			// for a later scenario with the same kind of load.
			results.accept(compare(scenario,
					later.stream().noneMatch((next) -> next.load().kind() == scenario.load().kind())));
			for (Contender contender : scenario.contenders()) {
				if (later.stream().noneMatch((next) -> next.contenders().contains(contender))) {
					team(contender).stop();
					this.teams.remove(contender);
				}
			}
		}
	}

	private Comparison compare(Scenario scenario, boolean check) throws IOException, InterruptedException {
		long began = System.nanoTime();
		List<Entry> entries = prepare(scenario);
		long warm = System.nanoTime();
		for (int round = 0; round < scenario.rounds(); round++) {
			for (Entry entry : rotate(entries, round)) {
				Tally tally = measuredTurn(entry, scenario.load());
				double nanos = this.options.turn().toNanos() + tally.get(Count.RELEASE_NANOS);
				entry.values.add(
						scenario.measuresTime() ? tally.micros(50) : tally.get(Count.CYCLES_WITHIN_TURN) * 1e9 / nanos);
				entry.measured.add(tally);
			}
		}
		List<Measurement> measurements = new ArrayList<>();
		for (Entry entry : entries) {
			if (check) {
				entry.unmeasured.add(entry.team.turn(entry.jvms, scenario.load().check()));
			}
			measurements.add(entry.toMeasurement(this.options.turn(), scenario.measuresTime() ? 90 : 99));
		}
		return new Comparison(scenario.id(), scenario.title(), this.server.version(), scenario.measuresTime(),
				(warm - began) / 1e9, (System.nanoTime() - warm) / 1e9, measurements);
	}

	private List<Entry> prepare(Scenario scenario) throws IOException, InterruptedException {
		for (Contender contender : scenario.contenders()) {
			team(contender).launch(scenario.jvms());
		}
		List<Entry> entries = new ArrayList<>();
		List<List<Process>> launched = new ArrayList<>();
		for (Contender contender : scenario.contenders()) {
			launched.add(team(contender).awaitLaunched());
			entries.add(new Entry(contender, team(contender), team(contender).jvms(scenario.jvms())));
		}
		Duration limit = this.options.warmUp();
		for (int i = 0; i < entries.size(); i++) {
			Entry entry = entries.get(i);
			if (scenario.jvms() > 1) {
				// The compilers of all JVMs share the processors with the load.
				warmUp(entry, entry.jvms, scenario.load().warmUp(), 0, limit.multipliedBy(scenario.jvms()));
				continue;
			}
			List<Process> cold = launched.get(i);
			if (!cold.isEmpty() && !limit.isZero()) {
				warmUp(entry, cold, this.group.warmUp(this.options.roundTrip()), WARM_CYCLES, limit);
			}
			warmUp(entry, entry.jvms, scenario.load().warmUp(), 0, limit.dividedBy(3));
		}
		return entries;
	}

	private Team team(Contender contender) throws IOException {
		Team team = this.teams.get(contender);
		if (team == null) {
			team = new Team(contender, this.group, this.network.port(), "c%02d".formatted(this.prefixes++),
					this.classPath, this.options);
			this.teams.put(contender, team);
		}
		return team;
	}

	/**
	 * Runs at least one turn, and more until the compiler is almost idle or the limit has
	 * passed.
	 */
	private void warmUp(Entry entry, List<Process> jvms, Load load, long leastCycles, Duration limit)
			throws IOException, InterruptedException {
		long end = System.nanoTime() + limit.toNanos();
		long cycles = 0;
		int warmTurns = 0;
		do {
			Tally tally = entry.team.turn(jvms, load);
			entry.unmeasured.add(tally);
			cycles += tally.get(Count.CYCLES);
			boolean warm = cycles >= leastCycles * jvms.size()
					&& tally.get(Count.COMPILER_MILLIS) < COMPILER_SHARE * this.options.turn().toMillis();
			warmTurns = warm ? warmTurns + 1 : 0;
			if (cycles >= leastCycles * jvms.size() && !limit.isZero()) {
				// The compiler gets the processors, and a compilation is only counted
				// when it has completed.
				awaitIdle(handles(jvms));
			}
		}
		while (warmTurns < WARM_TURNS && System.nanoTime() - end < 0);
	}

	/**
	 * Runs a turn, and waits until the contender and the server are idle. Work that
	 * continues after the turn is thus charged to this contender, and does not slow down
	 * the next one.
	 */
	private Tally measuredTurn(Entry entry, Load load) throws IOException, InterruptedException {
		List<ProcessHandle> processes = new ArrayList<>(handles(entry.jvms));
		processes.addAll(this.server.processes());
		long machine = machineCpuNanos();
		long proxy = this.network.cpuNanos();
		long[] before = cpuNanos(processes);
		Tally tally = entry.team.turn(entry.jvms, load);
		long[] after = this.options.warmUp().isZero() ? cpuNanos(processes) : awaitIdle(processes);
		tally.add(Count.MACHINE_CPU_NANOS, machineCpuNanos() - machine);
		tally.add(Count.PROXY_CPU_NANOS, this.network.cpuNanos() - proxy);
		for (int i = 0; i < before.length; i++) {
			// A process that has exited reports no time.
			tally.add((i < entry.jvms.size()) ? Count.CLIENT_CPU_NANOS : Count.SERVER_CPU_NANOS,
					Math.max(0, after[i] - before[i]));
		}
		return tally;
	}

	static long[] awaitIdle(List<ProcessHandle> processes) throws InterruptedException {
		long end = System.nanoTime() + LONGEST_WAIT_FOR_IDLE.toNanos();
		long[] now = cpuNanos(processes);
		long[] before;
		do {
			Thread.sleep(IDLE.toMillis());
			before = now;
			now = cpuNanos(processes);
		}
		while (!Arrays.equals(before, now) && System.nanoTime() - end < 0);
		return now;
	}

	static long[] cpuNanos(List<ProcessHandle> processes) {
		return processes.stream()
			.mapToLong((process) -> process.info().totalCpuDuration().orElse(Duration.ZERO).toNanos())
			.toArray();
	}

	/**
	 * Returns the time that the processors were busy or taken by the hypervisor, or zero
	 * on a system other than Linux.
	 */
	private static long machineCpuNanos() throws IOException {
		Path stat = Path.of("/proc/stat");
		if (!Files.isReadable(stat)) {
			return 0;
		}
		// The fields are user, nice, system, idle, iowait, irq, softirq and steal.
		String[] fields = Files.readAllLines(stat).get(0).split(" +");
		return IntStream.of(1, 2, 3, 6, 7, 8).mapToLong((field) -> Long.parseLong(fields[field])).sum() * 10_000_000;
	}

	private static List<ProcessHandle> handles(List<Process> jvms) {
		return jvms.stream().map(Process::toHandle).toList();
	}

	@Override
	public void close() {
		stop();
		Runtime.getRuntime().removeShutdownHook(this.shutdownHook);
	}

	private void stop() {
		if (this.closed.compareAndSet(false, true)) {
			this.teams.values().forEach(Team::stop);
			this.network.close();
			this.server.stop().run();
		}
	}

	/**
	 * A contender in one scenario.
	 */
	private static final class Entry {

		private final Contender contender;

		private final Team team;

		private final List<Process> jvms;

		private final List<Double> values = new ArrayList<>();

		private final Tally measured = new Tally();

		/** The warm-up and the check, of which only errors and violations are used. */
		private final Tally unmeasured = new Tally();

		Entry(Contender contender, Team team, List<Process> jvms) {
			this.contender = contender;
			this.team = team;
			this.jvms = jvms;
		}

		Measurement toMeasurement(Duration turn, int percentile) {
			Tally tally = this.measured;
			double cycles = Math.max(1, tally.get(Count.CYCLES));
			double nanos = turn.toNanos() * this.values.size();
			long foreign = tally.get(Count.MACHINE_CPU_NANOS) - tally.get(Count.CLIENT_CPU_NANOS)
					- tally.get(Count.SERVER_CPU_NANOS) - tally.get(Count.PROXY_CPU_NANOS);
			return new Measurement(this.contender, this.values, tally.get(Count.CLIENT_CPU_NANOS) / cycles / 1e3,
					tally.get(Count.SERVER_CPU_NANOS) / cycles / 1e3, tally.get(Count.PROXY_CPU_NANOS) / cycles / 1e3,
					tally.get(Count.BYTES) / cycles, tally.micros(percentile),
					tally.get(Count.COMPILER_MILLIS) * 1e6 / nanos, Math.max(0, foreign) / nanos,
					tally.get(Count.ERRORS) + this.unmeasured.get(Count.ERRORS),
					tally.get(Count.VIOLATIONS) + this.unmeasured.get(Count.VIOLATIONS));
		}

	}

}
