package io.distributedlock.boot.autoconfigure.resources;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongFunction;

import io.distributedlock.boot.autoconfigure.resources.MeasuredApplication.Command;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeats disturbances for one setup, and reports the resources that grow.
 */
final class LeakSearch {

	private static final Logger logger = LoggerFactory.getLogger(LeakSearch.class);

	/** Exceeds the tolerances, so that a leak of one unit per repetition is found. */
	private static final int REPETITIONS = Integer.getInteger("lock.test.repetitions", 4);

	/** A pool or cache can grow for a while. Only a leak grows in every round. */
	private static final int ROUNDS = 3;

	private static final Duration SETTLING_WHILE_RUNNING = Duration.ofSeconds(2);

	/** Lettuce does not cancel the timeouts of a topology refresh, but they expire. */
	private static final Duration SETTLING_OF_TIMERS = Duration.ofSeconds(70);

	private static final Duration SETTLING_AFTER_CLOSE = Duration.ofSeconds(15);

	private final ApplicationProcess application;

	private final Servers servers;

	private LeakSearch(ApplicationProcess application, Servers servers) {
		this.application = application;
		this.servers = servers;
	}

	static Map<Disturbance, List<String>> run(Setup setup, List<Disturbance> disturbances)
			throws IOException, InterruptedException {
		Map<Disturbance, List<String>> leaks = new EnumMap<>(Disturbance.class);
		try (Servers servers = new Servers()) {
			setup.store().start(servers);
			try (ApplicationProcess application = new ApplicationProcess(setup, servers.properties())) {
				LeakSearch search = new LeakSearch(application, servers);
				search.warmUp();
				for (Disturbance disturbance : disturbances) {
					long start = System.nanoTime();
					leaks.put(disturbance, search.findLeaks(disturbance));
					logger.info("{} {} took {} ms. Leaks: {}", setup, disturbance,
							Duration.ofNanos(System.nanoTime() - start).toMillis(), leaks.get(disturbance));
				}
			}
		}
		return leaks;
	}

	/**
	 * The first context initializes the static state of the JVM.
	 */
	private void warmUp() {
		Disturbance.useLocks(this.application, this.servers);
		this.application.repeatUntilSuccessful(Command.CLOSE);
	}

	private List<String> findLeaks(Disturbance disturbance) throws InterruptedException {
		List<String> leaks = new ArrayList<>();
		Usage initial = baseline();
		disturbance.prepare(this.application, this.servers);
		growthInEveryRound(disturbance)
			.forEach((resource, growth) -> leaks.add(resource + " in " + REPETITIONS + " repetitions: " + growth));
		Disturbance.useLocks(this.application, this.servers);
		this.application.repeatUntilSuccessful(Command.CLOSE);
		settle(initial, Resource::toleranceAfterClose, SETTLING_AFTER_CLOSE)
			.growthSince(initial, Resource::toleranceAfterClose)
			.forEach((resource, growth) -> leaks.add(resource + " after the close: " + growth));
		return leaks;
	}

	private Map<Resource, String> growthInEveryRound(Disturbance disturbance) throws InterruptedException {
		disturbance.repeat(this.application, this.servers);
		Usage before = baseline();
		Set<Resource> growing = EnumSet.allOf(Resource.class);
		Map<Resource, String> growth = Map.of();
		for (int round = 0; round < ROUNDS && !growing.isEmpty(); round++) {
			for (int i = 0; i < REPETITIONS; i++) {
				disturbance.repeat(this.application, this.servers);
			}
			ToLongFunction<Resource> tolerance = (resource) -> growing.contains(resource)
					? resource.toleranceWhileRunning() : Long.MAX_VALUE;
			boolean awaitTimers = round == ROUNDS - 1 && growing.contains(Resource.TIMERS);
			Usage after = settle(before, tolerance, awaitTimers ? SETTLING_OF_TIMERS : SETTLING_WHILE_RUNNING);
			growth = after.growthSince(before, tolerance);
			growing.retainAll(growth.keySet());
			before = after;
		}
		return growth;
	}

	/**
	 * Takes the lowest of several counts, so that a client that is connecting or closing
	 * does not hide a leak.
	 */
	private Usage baseline() throws InterruptedException {
		Usage lowest = count(true);
		for (int i = 0; i < 3; i++) {
			Thread.sleep(50);
			lowest = lowest.lowest(count(false));
		}
		return lowest;
	}

	/**
	 * Counts until each resource was within its tolerance once, or the timeout elapses.
	 */
	private Usage settle(Usage before, ToLongFunction<Resource> tolerance, Duration timeout)
			throws InterruptedException {
		long deadline = System.nanoTime() + timeout.toNanos();
		Usage lowest = count(false);
		while (!lowest.growthSince(before, tolerance).isEmpty() && deadline - System.nanoTime() > 0) {
			Thread.sleep(100);
			lowest = lowest.lowest(count(false));
		}
		deadline = System.nanoTime() + timeout.toNanos();
		lowest = lowest.lowest(count(true));
		while (!lowest.growthSince(before, tolerance).isEmpty() && deadline - System.nanoTime() > 0) {
			Thread.sleep(500);
			lowest = lowest.lowest(count(true));
		}
		return lowest;
	}

	private Usage count(boolean withHeap) {
		Usage usage = this.application.count(withHeap);
		usage.add(Resource.SERVER_CONNECTIONS, "connections", this.servers.proxy().openConnections());
		return usage;
	}

}
