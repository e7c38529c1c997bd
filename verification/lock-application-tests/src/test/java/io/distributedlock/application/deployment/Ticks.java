package io.distributedlock.application.deployment;

import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Fires the ticks of the jobs, and detects lost ticks. The next tick of a job is due when
 * all attempts of the previous tick have ended and its minimum hold has elapsed.
 */
final class Ticks {

	/** Far above the command timeout, within which an attempt must fail in an outage. */
	private static final Duration LONGEST_ATTEMPT = Duration.ofSeconds(8);

	private final Ledger ledger;

	private final List<Tick> open = new ArrayList<>();

	private final Map<Work, Tick> latest = new EnumMap<>(Work.class);

	private final Map<Work, BooleanSupplier> abandonedLockExpired = new EnumMap<>(Work.class);

	private final Set<Tick> mayBeSkipped = new HashSet<>();

	private int count;

	private int skipped;

	Ticks(Ledger ledger) {
		this.ledger = ledger;
	}

	List<Work> dueJobs() {
		return Work.JOBS.stream().filter((job) -> {
			Tick tick = this.latest.get(job);
			return tick == null || (!this.open.contains(tick) && tick.minHoldHasElapsed());
		}).toList();
	}

	/** Fires a tick on all instances together. The run lasts until the others skip it. */
	void fireTogether(Work job, List<Instance> instances) {
		Tick tick = next(job);
		Hold hold = this.ledger.hold(job, (instance) -> true);
		instances.forEach(tick::fireOn);
		Waits.until("the attempts of " + tick,
				() -> (hold.hasCaptured() ? 1 : 0) >= tick.pendingAttempts((instance) -> !instance.isCutOff()));
		hold.release();
		awaitAttempts(tick, (instance) -> !instance.isCutOff());
	}

	/** Fires a tick on one instance after another, as if their clocks differed. */
	void fireInTurn(Work job, List<Instance> instances) {
		Tick tick = next(job);
		for (Instance instance : instances) {
			tick.fireOn(instance);
			awaitAttempts(tick, (each) -> true);
		}
	}

	/** Fires a tick on one instance, whose run continues until the hold is released. */
	Hold fireAndHold(Work job, Instance instance) {
		Tick tick = next(job);
		Hold hold = this.ledger.hold(job, instance.name()::equals);
		if (job == Work.SHEDLOCK_JOB) {
			// This lock is not renewed.
			hold.releaseWhen(Waits.after(Duration.ofSeconds(Jobs.LOCK_AT_MOST_SECONDS / 2)));
		}
		tick.fireOn(instance);
		Waits.until("the run of " + tick, () -> hold.hasCaptured() || tick.pendingAttempts((each) -> true) == 0);
		return hold;
	}

	/** Fires the tick of a held run on other instances. */
	void fireAgain(Hold hold, List<Instance> instances) {
		if (hold.hasCaptured()) {
			Tick tick = this.latest.get(hold.work());
			instances.forEach(tick::fireOn);
			awaitAttempts(tick, instances::contains);
		}
	}

	void cancelOn(Instance instance) {
		this.open.forEach((tick) -> tick.cancelOn(instance));
	}

	/**
	 * Waits until the attempts have failed in an outage. An attempt that outlasts the
	 * wait is retrying, and shows after the outage whether it repeats a run.
	 */
	void awaitFailures() {
		Waits.until("the attempts during the outage",
				() -> this.open.stream().allMatch((tick) -> tick.pendingAttempts((each) -> true) == 0)
						|| this.open.stream().anyMatch((tick) -> tick.hasAttemptRunningFor(LONGEST_ATTEMPT)));
	}

	/** Waits for all attempts, and checks that each tick has run. */
	void complete() {
		for (Tick tick : this.open) {
			awaitAttempts(tick, (each) -> true);
			boolean excused = this.mayBeSkipped.remove(tick) || tick.mayHaveLeftLock();
			if (tick.hasRun()) {
				this.abandonedLockExpired.remove(tick.job());
			}
			else if (excused) {
				this.skipped++;
			}
			else {
				this.ledger.violation("Lost job: " + tick + " did not run, although an instance was healthy");
			}
			if (tick.mayHaveLeftLock() && tick.job() != Work.DATE_KEY_JOB) {
				Duration ttl = (tick.job() != Work.SHEDLOCK_JOB) ? Instance.TTL
						: Duration.ofSeconds(Jobs.LOCK_AT_MOST_SECONDS);
				this.abandonedLockExpired.put(tick.job(), Waits.after(ttl.plusSeconds(1)));
			}
		}
		this.open.clear();
	}

	private Tick next(Work job) {
		Tick tick = new Tick(job, ++this.count, this.ledger);
		this.open.add(tick);
		this.latest.put(job, tick);
		if (!this.abandonedLockExpired.getOrDefault(job, () -> true).getAsBoolean()) {
			this.mayBeSkipped.add(tick);
		}
		return tick;
	}

	private static void awaitAttempts(Tick tick, Predicate<Instance> instances) {
		Waits.until("the attempts of " + tick, () -> tick.pendingAttempts(instances) == 0);
	}

	@Override
	public String toString() {
		return this.count + " ticks (" + this.skipped + " skipped until an abandoned lock expired)";
	}

}
