package io.distributedlock.application.deployment;

import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Runs the units of work of all instances, and records the history and the violations.
 */
final class Ledger {

	private static final Duration UNIT = Duration.ofMillis(10);

	private final long start = System.nanoTime();

	private final List<String> history = new ArrayList<>();

	private final Set<String> violations = new LinkedHashSet<>();

	private final List<Hold> holds = new ArrayList<>();

	private final Map<Work, Track> tracks = new EnumMap<>(Work.class);

	Ledger() {
		for (Work work : Work.values()) {
			this.tracks.put(work, new Track());
		}
	}

	/** Runs one unit. Like blocking I/O, the unit does not end on an interrupt. */
	void run(Work work, String instance) {
		Optional<Hold> hold = begin(work, instance);
		BooleanSupplier elapsed = Waits.after(UNIT);
		boolean interrupted = false;
		while (!elapsed.getAsBoolean() || !hold.map(Hold::isReleased).orElse(true)) {
			LockSupport.parkNanos(UNIT.toNanos());
			interrupted |= Thread.interrupted();
		}
		end(work, instance, hold.isPresent());
		if (interrupted) {
			Thread.currentThread().interrupt();
		}
	}

	private synchronized Optional<Hold> begin(Work work, String instance) {
		Track track = this.tracks.get(work);
		if (!track.running.isEmpty()) {
			violation("Overlap: " + work + " began on " + instance + " while it was running on " + track.running);
		}
		else if (Work.LEADERS.contains(work) && !instance.equals(track.latestInstance)) {
			note(instance + " took over " + work);
			if (track.units > 0) {
				track.takeovers.add(Waits.since(track.latestEnd));
			}
		}
		track.running.add(instance);
		track.latestInstance = instance;
		track.units++;
		this.holds.removeIf((each) -> each.hasCaptured() && each.isReleased());
		for (Hold hold : this.holds) {
			if (hold.capture(work, instance) && !hold.isReleased()) {
				note(instance + " began a long unit of " + work);
				return Optional.of(hold);
			}
		}
		return Optional.empty();
	}

	private synchronized void end(Work work, String instance, boolean held) {
		Track track = this.tracks.get(work);
		track.running.remove(instance);
		track.latestEnd = System.nanoTime();
		if (held) {
			note(instance + " ended its long unit of " + work);
		}
	}

	/** Holds the next unit that begins on one of the given instances. */
	synchronized Hold hold(Work work, Predicate<String> instances) {
		Hold hold = new Hold(work, instances);
		this.holds.add(hold);
		return hold;
	}

	synchronized void releaseAll() {
		this.holds.forEach(Hold::release);
	}

	/** Waits until a new unit begins on one of the given instances. */
	void awaitUnit(Work work, Predicate<String> instances) {
		Hold hold = hold(work, instances);
		hold.release();
		Waits.until("a unit of " + work + " on a healthy instance", hold::hasCaptured);
	}

	synchronized int units(Work work) {
		return this.tracks.get(work).units;
	}

	/** Returns the times from the last unit of a leader to the first of its successor. */
	synchronized List<Duration> takeovers(Work work) {
		return List.copyOf(this.tracks.get(work).takeovers);
	}

	synchronized void note(String text) {
		this.history.add("%7d ms  %s".formatted(Waits.since(this.start).toMillis(), text));
	}

	synchronized void violation(String text) {
		if (this.violations.add(text)) {
			note("VIOLATION " + text);
		}
	}

	synchronized boolean hasViolations() {
		return !this.violations.isEmpty();
	}

	/** Runs a scenario, and fails with the seed and the history if it violates a rule. */
	void verify(long seed, Runnable scenario) {
		try {
			scenario.run();
		}
		catch (RuntimeException | AssertionError ex) {
			violation("The scenario did not complete: " + ex);
			throw new AssertionError(report(seed), ex);
		}
		if (hasViolations()) {
			throw new AssertionError(report(seed));
		}
	}

	private synchronized String report(long seed) {
		return "Violations with -Dlock.test.seed=" + seed + ":\n" + String.join("\n", this.violations)
				+ "\n\nHistory:\n" + String.join("\n", this.history);
	}

	private static final class Track {

		private final List<String> running = new ArrayList<>();

		private final List<Duration> takeovers = new ArrayList<>();

		private String latestInstance = "";

		private long latestEnd;

		private int units;

	}

}
