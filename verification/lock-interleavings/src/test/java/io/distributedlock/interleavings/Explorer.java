package io.distributedlock.interleavings;

import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;

import kotlin.Unit;
import org.pastalab.fray.core.TestRunner;
import org.pastalab.fray.core.command.Configuration;
import org.pastalab.fray.core.command.ExecutionInfo;
import org.pastalab.fray.core.command.LambdaExecutor;
import org.pastalab.fray.core.command.NetworkDelegateType;
import org.pastalab.fray.core.command.SystemTimeDelegateType;
import org.pastalab.fray.core.randomness.ControlledRandomProvider;

/**
 * Runs one scenario under Fray, and prints the first schedule of each kind of failure.
 */
final class Explorer {

	/**
	 * Virtual nanoseconds per reading of the clock. Fray also reads it twice per step.
	 */
	private static final long TICK = 200;

	/** The command that replays the running schedule. */
	static volatile String running;

	final Scenario scenario;

	long schedules;

	long failures;

	/** The real time that the schedules have taken. */
	long nanos;

	/** Equal for two runs that have explored the same interleavings. */
	long fingerprint;

	private final Set<String> kinds = new TreeSet<>();

	private int warmUps;

	private Schedule current;

	private Throwable failure;

	private String parameters;

	Explorer(Scenario scenario) {
		this.scenario = scenario;
	}

	/** Runs the schedule of a seed. */
	void explore(long seed) {
		warmUp();
		long start = System.nanoTime();
		run(new Schedule(seed));
		this.schedules++;
		this.nanos += System.nanoTime() - start;
		if (this.failure != null) {
			this.failures++;
			if (this.kinds.add(this.failure.toString().replaceAll("\\d+", "N"))) {
				Interleavings.OUT.printf("FAILED %s (%s, %s): %s%n  Replay: %s%n", this.scenario.name(),
						this.current.strategy, this.parameters, this.failure, running);
			}
		}
	}

	/** Runs the schedule of a seed, and prints its context switches and its failure. */
	void replay(long seed) {
		// The first runs in a JVM fill static caches, which takes additional steps.
		warmUp();
		for (int i = 0; i < 3; i++) {
			run(new Schedule(seed));
		}
		Schedule.tracing = true;
		explore(seed);
		if (this.failure != null) {
			this.failure.printStackTrace(Interleavings.OUT);
		}
	}

	/** Loads and initializes classes while few threads are suspended inside the JDK. */
	private void warmUp() {
		while (this.warmUps < 2) {
			run(new Schedule(this.warmUps++, Schedule.Strategy.WARM_UP));
		}
	}

	private void run(Schedule schedule) {
		running = "verification/lock-interleavings/run.sh replay " + this.scenario.name() + " " + schedule.seed;
		this.current = schedule;
		this.failure = null;
		this.parameters = "reported by Fray";
		Throwable reportedByFray = new TestRunner(configuration()).run();
		if (this.failure == null) {
			this.failure = reportedByFray;
		}
	}

	private Configuration configuration() {
		LambdaExecutor executor = new LambdaExecutor(() -> {
			World world = new World(this.current);
			this.failure = world.run(this.scenario);
			this.parameters = world.toString();
			this.fingerprint += world.fingerprint;
			return Unit.INSTANCE;
		});
		return new Configuration(new ExecutionInfo(executor, false, false, -1),
				Path.of(System.getProperty("fray.workDir")), /* iterations */ 1,
				/* timeout */ Integer.MAX_VALUE, this.current, new ControlledRandomProvider(),
				/* fullSchedule */ false, /* exploreMode */ false,
				/* noExitWhenBugFound */ true, /* isReplay */ false, /* noFray */ false,
				/* dummyRun */ false, NetworkDelegateType.NONE, SystemTimeDelegateType.MOCK, TICK,
				/* ignoreTimedBlock */ false, /* sleepAsYield */ false,
				/* resetClassLoader */ false, /* redirectStdout */ false,
				/* abortAfterMainExit */ false, /* stackTraceHash */ false, null);
	}

}
