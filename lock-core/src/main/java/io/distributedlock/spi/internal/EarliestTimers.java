package io.distributedlock.spi.internal;

import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.function.BiFunction;

/**
 * Keeps timers only for the tasks that are due first, so that memory does not depend on
 * the number of tasks. A task must be optional, because it may never run.
 */
public final class EarliestTimers {

	private static final int MAX_TIMERS = 4096;

	private final BiFunction<Long, Runnable, Future<?>> scheduler;

	private final NavigableMap<Due, Future<?>> timers = new TreeMap<>();

	private long sequence;

	/** Creates timers with a function that runs a task after a delay in nanoseconds. */
	public EarliestTimers(BiFunction<Long, Runnable, Future<?>> scheduler) {
		this.scheduler = scheduler;
	}

	/** Runs a task at a {@link System#nanoTime()}, unless too many are due before it. */
	public synchronized void schedule(long time, Runnable task) {
		Due due = new Due(time, this.sequence++);
		if (this.timers.size() == MAX_TIMERS) {
			if (due.compareTo(this.timers.lastKey()) > 0) {
				return;
			}
			this.timers.pollLastEntry().getValue().cancel(false);
		}
		this.timers.put(due, this.scheduler.apply(time - System.nanoTime(), () -> {
			synchronized (this) {
				this.timers.remove(due);
			}
			task.run();
		}));
	}

	private record Due(long time, long sequence) implements Comparable<Due> {

		@Override
		public int compareTo(Due other) {
			return (this.time != other.time) ? Long.signum(this.time - other.time)
					: Long.compare(this.sequence, other.sequence);
		}

	}

}
