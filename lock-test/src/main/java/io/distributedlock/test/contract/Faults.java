package io.distributedlock.test.contract;

import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.spi.StoreException;

/**
 * Delays, repeats and loses commands and replies at random, and records what happened.
 * Each instance uses only some kinds of fault, so that their combinations are frequent.
 */
final class Faults {

	/** The timeout for engines. Some commands are executed after it. */
	static final Duration COMMAND_TIMEOUT = Duration.ofMillis(300);

	/** Lost replies and outages are more frequent, because they start the cleanup. */
	private static final List<Kind> FAULTS = List.of(Kind.SLOW_COMMAND, Kind.SLOW_REPLY, Kind.LOST_COMMAND, Kind.LATE,
			Kind.REPEATED, Kind.LOST_REPLY, Kind.LOST_REPLY, Kind.OUTAGE, Kind.OUTAGE);

	private final Random random;

	private final List<Kind> kinds;

	private final int percent;

	private final ScheduledExecutorService timer;

	private final Queue<Event> events = new ConcurrentLinkedQueue<>();

	private final AtomicInteger commands = new AtomicInteger();

	private final long start = System.nanoTime();

	private volatile long outageEnd = this.start;

	Faults(SplittableRandom random, ScheduledExecutorService timer) {
		this.random = new Random(random.nextLong());
		this.kinds = Stream.generate(() -> SearchLength.pick(random, FAULTS)).limit(5).toList();
		this.percent = SearchLength.pick(random, List.of(10, 30, 50));
		this.timer = timer;
	}

	CompletionStage<?> send(String description, Supplier<CompletionStage<?>> command) {
		int number = this.commands.incrementAndGet();
		Kind kind = nextKind();
		record(number, kind + " " + description);
		Supplier<CompletionStage<?>> execution = () -> command.get()
			.whenComplete((reply, failure) -> record(number, "-> " + ((failure != null) ? failure : reply)));
		if (kind == Kind.LATE || kind == Kind.REPEATED) {
			delay(this.random.nextBoolean() ? 40 : 400).thenRun(execution::get);
		}
		return switch (kind) {
			case NONE, REPEATED -> execution.get();
			case SLOW_COMMAND -> delay(60).thenCompose((delayed) -> execution.get());
			case SLOW_REPLY -> execution.get().thenCombine(delay(60), (reply, delayed) -> reply);
			case LOST_REPLY -> execution.get().thenCompose((reply) -> failure(true));
			case LOST_COMMAND, LATE -> failure(true);
			case OUTAGE -> failure(false);
		};
	}

	private Kind nextKind() {
		long now = System.nanoTime();
		if (now - this.outageEnd < 0) {
			return Kind.OUTAGE;
		}
		Kind kind = (this.random.nextInt(100) < this.percent) ? this.kinds.get(this.random.nextInt(this.kinds.size()))
				: Kind.NONE;
		if (kind == Kind.OUTAGE) {
			this.outageEnd = now + this.random.nextLong(COMMAND_TIMEOUT.toNanos());
		}
		return kind;
	}

	private CompletableFuture<Boolean> delay(int longestMillis) {
		CompletableFuture<Boolean> elapsed = new CompletableFuture<>();
		this.timer.schedule(() -> elapsed.complete(true), this.random.nextInt(longestMillis), TimeUnit.MILLISECONDS);
		return elapsed;
	}

	private static CompletionStage<Object> failure(boolean mayHaveExecuted) {
		return CompletableFuture
			.failedFuture(new StoreException("The test has interrupted the connection.", mayHaveExecuted, true, null));
	}

	private void record(int command, String text) {
		this.events.add(new Event(Duration.ofNanos(System.nanoTime() - this.start).toMillis(), command, text));
	}

	int commands() {
		return this.commands.get();
	}

	String history() {
		return this.events.stream()
			.map((event) -> "%5d ms #%d %s".formatted(event.millis(), event.command(), event.text()))
			.collect(Collectors.joining("\n"));
	}

	private enum Kind {

		NONE, SLOW_COMMAND, SLOW_REPLY, LOST_COMMAND, LOST_REPLY, LATE, REPEATED, OUTAGE

	}

	private record Event(long millis, int command, String text) {
	}

}
