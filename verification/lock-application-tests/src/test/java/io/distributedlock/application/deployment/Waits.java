package io.distributedlock.application.deployment;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.awaitility.Awaitility;

/**
 * Waits for conditions, with a limit that only a blocked application reaches.
 */
final class Waits {

	static final Duration LIMIT = Duration.ofSeconds(60);

	private Waits() {
	}

	static void until(String description, Callable<Boolean> condition) {
		Awaitility.await(description)
			.pollInSameThread()
			.dontCatchUncaughtExceptions()
			.pollInterval(Duration.ofMillis(5))
			.atMost(LIMIT)
			.until(condition);
	}

	/** Gives a faulty library time to misbehave. No check depends on this delay. */
	static void observe(Duration duration) {
		until("the end of the observation", after(duration)::getAsBoolean);
	}

	/** Returns a condition that becomes true when the duration has elapsed. */
	static BooleanSupplier after(Duration duration) {
		long start = System.nanoTime();
		return () -> since(start).compareTo(duration) >= 0;
	}

	static Duration since(long nanoTime) {
		return Duration.ofNanos(System.nanoTime() - nanoTime);
	}

	static CompletableFuture<Void> inBackground(Runnable task) {
		return CompletableFuture.runAsync(task, (runnable) -> new Thread(runnable, "deployment").start());
	}

	/** Returns the stacks of the threads that are stopping or closing a context. */
	static String shutdownStacks() {
		return Thread.getAllStackTraces()
			.values()
			.stream()
			.map((stack) -> Stream.of(stack).map(String::valueOf).collect(Collectors.joining("\n\t")))
			.filter((stack) -> stack.contains("AbstractApplicationContext"))
			.collect(Collectors.joining("\n"));
	}

}
