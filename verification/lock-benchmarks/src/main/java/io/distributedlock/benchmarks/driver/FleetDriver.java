package io.distributedlock.benchmarks.driver;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Pattern;

import io.distributedlock.benchmarks.plan.Contender;
import io.distributedlock.benchmarks.plan.Contender.Client;
import io.distributedlock.benchmarks.plan.FleetContender;
import io.distributedlock.benchmarks.plan.FleetLock;
import io.distributedlock.benchmarks.plan.FleetScenario;
import io.distributedlock.benchmarks.plan.Group;
import io.distributedlock.benchmarks.plan.Library;
import io.distributedlock.benchmarks.report.FleetResults.Row;
import io.distributedlock.benchmarks.report.FleetResults.Share;
import io.distributedlock.benchmarks.worker.FleetTurn;
import io.distributedlock.benchmarks.worker.FleetWorker;
import io.distributedlock.benchmarks.worker.Tally;
import io.distributedlock.benchmarks.worker.Tally.Count;
import io.distributedlock.store.redis.server.RedisServerProcess;
import org.jspecify.annotations.Nullable;

/**
 * Runs the fleets of one library, or of one mix of libraries. They have their own JVMs
 * and server, so that the idle clients of other fleets do not affect the results.
 */
public final class FleetDriver {

	/** Few threads leave a processor to the compiler, and most calls reach the server. */
	private static final List<FleetScenario> WARM_UPS = List.of(new FleetScenario(3, 1, 0, 0),
			new FleetScenario(3, 2, 0, 1), new FleetScenario(3, 3, 0, 0));

	private static final Duration WARM_UP_TURN = Duration.ofMillis(300);

	/** The time under load before each measurement. */
	private static final Duration LEAD_IN = Duration.ofSeconds(2);

	private static final Pattern CALLS = Pattern.compile("cmdstat_(\\S+):calls=(\\d+)");

	private final @Nullable RedisServerProcess redis;

	private final Server server;

	private final Network network;

	private final List<Team> teams = new ArrayList<>();

	private final FleetOptions options;

	/** The turns since the last row, whose overlaps and errors the next row includes. */
	private Tally unmeasured = new Tally();

	private FleetDriver(FleetOptions options) throws IOException, InterruptedException {
		this.options = options;
		this.redis = (options.store() == Group.REDIS) ? RedisServerProcess.start() : null;
		this.server = (this.redis != null) ? Server.redis(this.redis) : Server.start(options.store());
		this.network = new Network(this.server.port(), options.common().roundTrip());
	}

	/**
	 * Runs the selected fleets, and passes on each result as soon as it is complete.
	 */
	public static void run(FleetOptions options, Consumer<Row> results) throws IOException, InterruptedException {
		ClassPath classPath = new ClassPath(System.getProperty("java.class.path"), options.common().release());
		List<FleetContender> all = options.contenders()
			.stream()
			.filter((contender) -> options.scenarios().stream().anyMatch((each) -> options.includes(contender, each)))
			.toList();
		for (List<Library> libraries : all.stream().map(FleetContender::libraries).distinct().toList()) {
			List<FleetContender> contenders = all.stream()
				.filter((each) -> each.libraries().equals(libraries))
				.toList();
			FleetDriver driver = new FleetDriver(options);
			// The workers need no hook, because they exit when their input ends.
			Thread shutdownHook = new Thread(driver.server.stop());
			Runtime.getRuntime().addShutdownHook(shutdownHook);
			try {
				driver.launch(contenders.get(0), classPath);
				driver.warmUp(contenders);
				driver.measureAll(contenders, results);
			}
			finally {
				driver.teams.forEach(Team::stop);
				driver.network.close();
				Runtime.getRuntime().removeShutdownHook(shutdownHook);
				driver.server.stop().run();
			}
		}
	}

	private void launch(FleetContender contender, ClassPath classPath) throws IOException {
		Path sharedFile = Team.newSharedFile();
		for (Library library : contender.libraries()) {
			// The JVMs of a mixed fleet are second copies, which have their own logs.
			Team team = new Team(new Contender(library, Client.DEFAULT, contender.libraries().size() > 1),
					this.options.store(), this.network.port(), "fleet", classPath, this.options.common(),
					FleetWorker.class, sharedFile);
			this.teams.add(team);
			team.launch(1);
		}
		for (Team team : this.teams) {
			// The first instances start one after the other, because they create the
			// tables.
			long now = System.nanoTime();
			Team.send(team.awaitLaunched().get(0),
					new FleetTurn(new FleetScenario(1, 1, 0, 0), FleetLock.ORDINARY, now, now).toLine());
			tallies(team).forEach(this.unmeasured::add);
		}
	}

	private void warmUp(List<FleetContender> contenders) throws IOException {
		long turns = this.options.common().warmUp().dividedBy(WARM_UP_TURN);
		for (int i = 0; i < turns; i++) {
			runUnmeasured(WARM_UPS.get(i % WARM_UPS.size()), contenders.get(i / WARM_UPS.size() % contenders.size()),
					WARM_UP_TURN);
		}
	}

	private void measureAll(List<FleetContender> contenders, Consumer<Row> results)
			throws IOException, InterruptedException {
		for (FleetScenario scenario : this.options.scenarios()) {
			for (FleetContender contender : contenders) {
				for (int i = 0; i < this.options.rounds() && this.options.includes(contender, scenario); i++) {
					// One call of each instance opens its connections.
					runUnmeasured(new FleetScenario(scenario.instances(), 1, 1, 0), contender, Duration.ZERO);
					results.accept(measure(scenario, contender));
					this.unmeasured = new Tally();
				}
			}
		}
	}

	private void runUnmeasured(FleetScenario scenario, FleetContender contender, Duration length) throws IOException {
		begin(scenario, contender, System.nanoTime(), length);
		for (Team team : this.teams) {
			tallies(team).forEach(this.unmeasured::add);
		}
	}

	private Row measure(FleetScenario scenario, FleetContender contender) throws IOException, InterruptedException {
		Duration length = this.options.common().turn();
		long start = System.nanoTime() + Math.min(LEAD_IN.toNanos(), this.options.common().warmUp().toNanos());
		begin(scenario, contender, start, length);
		Usage before = usageAt(start);
		Usage after = usageAt(start + length.toNanos());
		Tally total = new Tally();
		List<Share> shares = new ArrayList<>();
		for (Team team : this.teams) {
			LongSummaryStatistics leases = new LongSummaryStatistics();
			for (Tally instance : tallies(team)) {
				total.add(instance);
				leases.accept(instance.get(Count.CYCLES_WITHIN_TURN));
			}
			shares.add(new Share(leases.getMin(), leases.getMax()));
		}
		long leases = total.get(Count.CYCLES_WITHIN_TURN);
		double divisor = Math.max(1, leases);
		return new Row(scenario, contender, this.server.version(), leases * 1e9 / length.toNanos(),
				total.micros(100) / 1e3, total.get(Count.TIMEOUTS), (after.commands() - before.commands()) / divisor,
				(after.scripts() - before.scripts()) / divisor, (after.cpuNanos() - before.cpuNanos()) / 1e3 / divisor,
				shares, total.get(Count.COMPILER_MILLIS) / (double) length.toMillis(),
				total.get(Count.VIOLATIONS) + this.unmeasured.get(Count.VIOLATIONS),
				total.get(Count.ERRORS) + this.unmeasured.get(Count.ERRORS), total.get(Count.CYCLES) > 0);
	}

	private void begin(FleetScenario scenario, FleetContender contender, long start, Duration length)
			throws IOException {
		for (int i = 0; i < this.teams.size(); i++) {
			FleetScenario part = scenario.part(i, this.teams.size());
			Team.send(this.teams.get(i).jvms(1).get(0),
					new FleetTurn(part, contender.kind(), start, start + length.toNanos()).toLine());
		}
	}

	private static List<Tally> tallies(Team team) throws IOException {
		return Arrays.stream(team.reply(team.jvms(1).get(0)).split(" ")).map(Tally::parse).toList();
	}

	private Usage usageAt(long time) throws InterruptedException {
		TimeUnit.NANOSECONDS.sleep(time - System.nanoTime());
		String statistics = (this.redis != null) ? this.redis.command("INFO", "commandstats") : "";
		return new Usage(calls(statistics, ""), calls(statistics, "eval"),
				Arrays.stream(Driver.cpuNanos(this.server.processes())).sum());
	}

	private static long calls(String statistics, String commandPrefix) {
		return CALLS.matcher(statistics)
			.results()
			.filter((command) -> command.group(1).startsWith(commandPrefix))
			.mapToLong((command) -> Long.parseLong(command.group(2)))
			.sum();
	}

	private record Usage(long commands, long scripts, long cpuNanos) {

	}

}
