package io.distributedlock.application.deployment;

import java.time.Duration;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;

import io.distributedlock.LockStoreException;

/**
 * One firing of a job's trigger, for which each instance makes an attempt to run the job.
 */
final class Tick {

	private static final ThreadLocal<Attempt> CURRENT = new ThreadLocal<>();

	private static final Duration MIN_HOLD = Duration.ofSeconds(Jobs.MIN_HOLD_SECONDS);

	/** A store failure after less time is not a timeout on a slow machine. */
	private static final Duration TIMEOUT = Duration.ofSeconds(1);

	private final Work job;

	private final int number;

	private final Ledger ledger;

	private final long firedAt = System.nanoTime();

	private final List<Attempt> attempts = new CopyOnWriteArrayList<>();

	private final List<String> runs = new ArrayList<>();

	private volatile boolean mayHaveLeftLock;

	private volatile long latestReturn;

	Tick(Work job, int number, Ledger ledger) {
		this.job = job;
		this.number = number;
		this.ledger = ledger;
	}

	/** The body of each job. */
	static void runJob() {
		CURRENT.get().runJob();
	}

	static LocalDate currentDate() {
		return LocalDate.ofEpochDay(CURRENT.get().tick().number);
	}

	Work job() {
		return this.job;
	}

	void fireOn(Instance instance) {
		Attempt attempt = new Attempt(instance);
		this.attempts.add(attempt);
		instance.schedule(attempt);
	}

	/** Drops the attempts that have not begun, as Spring does with periodic tasks. */
	void cancelOn(Instance instance) {
		this.attempts.stream().filter((attempt) -> attempt.instance == instance).forEach(Attempt::cancel);
	}

	long pendingAttempts(Predicate<Instance> instances) {
		return this.attempts.stream().filter((attempt) -> !attempt.ended && instances.test(attempt.instance)).count();
	}

	boolean hasAttemptRunningFor(Duration duration) {
		return this.attempts.stream()
			.anyMatch((attempt) -> !attempt.ended && attempt.begun.get()
					&& Waits.since(attempt.beganAt).compareTo(duration) > 0);
	}

	synchronized boolean hasRun() {
		return !this.runs.isEmpty();
	}

	/** Returns whether an outage or a timeout may have left the lock in the store. */
	boolean mayHaveLeftLock() {
		return this.mayHaveLeftLock;
	}

	boolean minHoldHasElapsed() {
		return !hasMinHold() || Waits.since(this.latestReturn).compareTo(MIN_HOLD.plusMillis(100)) > 0;
	}

	private boolean hasMinHold() {
		return this.job == Work.MIN_HOLD_JOB || this.job == Work.SHEDLOCK_JOB;
	}

	private synchronized void recordRun(Attempt attempt) {
		String instance = attempt.instance.name();
		// No lock can protect a tick that a slow machine starts after the minimum hold.
		boolean late = hasMinHold() && !attempt.firedDuringOutage && Waits.since(this.firedAt).compareTo(MIN_HOLD) >= 0;
		if (hasRun() && !late) {
			this.ledger.violation("Repeated job: " + this + " ran on " + instance + " after it ran on " + this.runs);
		}
		this.ledger.note(instance + " runs " + this);
		this.runs.add(instance);
	}

	@Override
	public String toString() {
		return "tick " + this.number + " of " + this.job;
	}

	private final class Attempt implements Runnable {

		private final Instance instance;

		private final Runnable task;

		private final boolean firedDuringOutage;

		private final AtomicBoolean begun = new AtomicBoolean();

		private volatile long beganAt;

		private volatile boolean ended;

		Attempt(Instance instance) {
			this.instance = instance;
			this.task = instance.scheduledTask(Tick.this.job);
			this.firedDuringOutage = instance.isCutOff();
		}

		Tick tick() {
			return Tick.this;
		}

		void cancel() {
			if (this.begun.compareAndSet(false, true)) {
				this.ended = true;
			}
		}

		@Override
		public void run() {
			this.beganAt = System.nanoTime();
			if (!this.begun.compareAndSet(false, true)) {
				return;
			}
			CURRENT.set(this);
			try {
				this.task.run();
			}
			catch (RuntimeException ex) {
				failed(ex);
			}
			finally {
				CURRENT.remove();
				// A release that timed out is only logged.
				if (!this.firedDuringOutage && (this.instance.isCutOff() || mayHaveTimedOut())) {
					Tick.this.mayHaveLeftLock = true;
				}
				Tick.this.latestReturn = System.nanoTime();
				this.ended = true;
			}
		}

		void runJob() {
			recordRun(this);
			Tick.this.ledger.run(Tick.this.job, this.instance.name());
			this.beganAt = System.nanoTime();
		}

		private void failed(RuntimeException ex) {
			String text = Tick.this + " failed on " + this.instance.name() + " with " + ex;
			if (this.instance.isCutOff() || (ex instanceof LockStoreException && mayHaveTimedOut())) {
				Tick.this.ledger.note(text);
			}
			else {
				Tick.this.ledger.violation("Failed job: " + text);
			}
		}

		private boolean mayHaveTimedOut() {
			return Waits.since(this.beganAt).compareTo(TIMEOUT) > 0;
		}

	}

}
