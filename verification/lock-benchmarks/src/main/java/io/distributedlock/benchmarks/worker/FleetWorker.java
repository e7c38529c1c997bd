package io.distributedlock.benchmarks.worker;

import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.benchmarks.client.FleetInstance;
import io.distributedlock.benchmarks.plan.Group;
import io.distributedlock.benchmarks.plan.Library;
import io.distributedlock.benchmarks.worker.Tally.Count;

/**
 * A JVM with many instances of one library. It replies to each {@link FleetTurn} with a
 * {@link Tally} for each instance, and otherwise behaves like a {@link Worker}.
 */
public final class FleetWorker {

	private static final long DRAIN_TIMEOUT_SECONDS = 60;

	private FleetWorker() {
	}

	/**
	 * Runs a worker.
	 * @param args the arguments of {@link Worker#main}
	 */
	public static void main(String[] args) {
		Worker.serve(() -> {
			SharedMemory memory = new SharedMemory(Path.of(args[5]));
			ExecutorService threads = Executors.newCachedThreadPool();
			List<FleetInstance> instances = new ArrayList<>();
			return (line) -> {
				FleetTurn turn = FleetTurn.parse(line);
				while (instances.size() < turn.scenario().instances()) {
					instances.add(FleetInstance.connect(Group.valueOf(args[0]), Library.valueOf(args[1]),
							Integer.parseInt(args[3]), args[4]));
				}
				List<Tally> tallies = run(turn, instances, memory, threads);
				return tallies.stream().map(Tally::toLine).collect(Collectors.joining(" "));
			};
		});
	}

	static List<Tally> run(FleetTurn turn, List<FleetInstance> instances, SharedMemory memory, ExecutorService threads)
			throws Exception {
		int size = turn.scenario().instances();
		List<Future<Tally>> callers = new ArrayList<>();
		List<AtomicLong> arrivals = Stream.generate(() -> new AtomicLong(System.nanoTime())).limit(size).toList();
		for (int i = 0; i < size * turn.scenario().threads(); i++) {
			FleetCaller caller = new FleetCaller(instances.get(i % size), memory, turn);
			AtomicLong lastArrival = arrivals.get(i % size);
			callers.add(threads.submit(() -> turn.scenario().hasRate() ? caller.serve(lastArrival) : caller.loop()));
		}
		long compiledBefore = compilerMillisAt(turn.start());
		long compiled = compilerMillisAt(turn.end()) - compiledBefore;
		List<Tally> tallies = new ArrayList<>();
		for (Future<Tally> caller : callers) {
			tallies.add(caller.get(DRAIN_TIMEOUT_SECONDS, TimeUnit.SECONDS));
		}
		for (int i = size; i < tallies.size(); i++) {
			tallies.get(i % size).add(tallies.get(i));
		}
		tallies.get(0).add(Count.COMPILER_MILLIS, compiled);
		return tallies.subList(0, size);
	}

	private static long compilerMillisAt(long time) {
		Caller.sleepUntil(time);
		return ManagementFactory.getCompilationMXBean().getTotalCompilationTime();
	}

}
