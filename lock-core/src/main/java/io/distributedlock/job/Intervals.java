package io.distributedlock.job;

import java.time.Duration;

import io.distributedlock.LockSettings;
import io.distributedlock.spi.Ticker;

/**
 * The intervals of one task with a fixed rate or delay, as the scheduler of this instance
 * counts them. They determine how long the marker of a run must last: until this instance
 * is due again. Only elapsed time is used, so the clocks of the instances may differ.
 * <p>
 * The monitor of this object guards all fields, including those of its ticks. No method
 * blocks.
 */
public final class Intervals {

	/** How late a slow store may end the period of a marker. */
	private static final Duration STORE_LATENESS = Duration.ofSeconds(3);

	private final Duration length;

	private final boolean fixedRate;

	private final Ticker ticker;

	private final long created;

	/** When the first tick was due. Like all times here, it counts from the creation. */
	private long origin = Long.MAX_VALUE;

	private long ticks;

	/** The number of the latest interval in which a run started. */
	private long latestRun = -1;

	private int running;

	/** Until when the marker of the latest run may still be in the store. */
	private long markerGone;

	public Intervals(Duration length, boolean fixedRate) {
		this(length, fixedRate, Ticker.SYSTEM);
	}

	Intervals(Duration length, boolean fixedRate, Ticker ticker) {
		this.length = length;
		this.fixedRate = fixedRate;
		this.ticker = ticker;
		this.created = ticker.nanoTime();
	}

	public Duration length() {
		return this.length;
	}

	/**
	 * Records that the scheduler has accepted the task. Other tasks can delay the first
	 * tick, so its own time does not reveal when the second one is due.
	 */
	public synchronized void scheduled(Duration initialDelay) {
		Duration delay = Durations.min(Durations.max(initialDelay, Duration.ZERO), LockSettings.MAX_DURATION);
		this.origin = Math.min(this.origin, now() + delay.toNanos());
	}

	/**
	 * Records that the scheduler calls the task on the current thread.
	 */
	public synchronized Tick tick() {
		long now = now();
		// No tick is early, so each one limits the time at which the first was due.
		this.origin = Math.min(this.origin, now - this.ticks++ * this.length.toNanos());
		return new Tick(now, numberAt(now));
	}

	private long numberAt(long time) {
		return (time - this.origin) / this.length.toNanos();
	}

	private long now() {
		return this.ticker.nanoTime() - this.created;
	}

	/**
	 * One call by the scheduler. Advice can turn it into several runs, such as one for
	 * each tenant.
	 */
	public final class Tick {

		private final Thread scheduler = Thread.currentThread();

		private final long time;

		private final long markerGone = Intervals.this.markerGone;

		private long number;

		private boolean started;

		private Tick(long time, long number) {
			this.time = time;
			this.number = number;
		}

		Duration length() {
			return Intervals.this.length;
		}

		/**
		 * Returns whether another tick has run in this interval. A scheduler with a fixed
		 * rate makes up for missed ticks, which other instances may have run.
		 */
		boolean isCovered() {
			synchronized (Intervals.this) {
				return Intervals.this.fixedRate && !this.started && Intervals.this.latestRun >= this.number;
			}
		}

		boolean overlaps() {
			synchronized (Intervals.this) {
				return Intervals.this.running > 0;
			}
		}

		/**
		 * Returns how long a kept marker may be that of this instance's previous run.
		 */
		Duration ownMarkerRemaining() {
			return Durations.min(Duration.ofNanos(Math.max(0, this.markerGone - now())), lateness());
		}

		// Less than an interval, or two instances would wait for each other in turn.
		private Duration lateness() {
			return Durations.min(STORE_LATENESS, length().dividedBy(2));
		}

		void start() {
			synchronized (Intervals.this) {
				Intervals.this.running++;
				if (!this.started) {
					this.started = true;
					this.number = numberAt(now());
					Intervals.this.latestRun = this.number;
				}
			}
		}

		/**
		 * Records the end of a run, and returns the time until the next one is due.
		 */
		Duration end() {
			synchronized (Intervals.this) {
				Intervals.this.running--;
				long now = now();
				long remaining = Math.max(0, nextDue(now) - now);
				Intervals.this.markerGone = now + remaining + lateness().toNanos();
				return Duration.ofNanos(remaining);
			}
		}

		private long nextDue(long now) {
			long length = length().toNanos();
			if (Intervals.this.fixedRate) {
				return Intervals.this.origin + (this.number + 1) * length;
			}
			// With @Async, the delay has begun when the scheduler handed the call over.
			return ((Thread.currentThread() == this.scheduler) ? now : this.time) + length;
		}

	}

}
