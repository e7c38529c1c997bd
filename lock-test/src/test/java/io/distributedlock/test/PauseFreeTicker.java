package io.distributedlock.test;

import java.util.concurrent.locks.LockSupport;

import io.distributedlock.spi.Ticker;

/**
 * A clock that follows the system clock while the JVM runs, and stops while it is paused.
 * A background thread advances it, by at most 25 ms in each step.
 */
public final class PauseFreeTicker implements Ticker {

	/** The only instance, because each one needs a thread. */
	public static final PauseFreeTicker INSTANCE = new PauseFreeTicker();

	private static final long STEP = 5_000_000;

	private static final long LONGEST_STEP = 25_000_000;

	private volatile Reading last = new Reading(System.nanoTime(), 0);

	private PauseFreeTicker() {
		Thread thread = new Thread(this::advance, "pause-free-ticker");
		thread.setDaemon(true);
		thread.start();
	}

	@Override
	public long nanoTime() {
		return this.last.at(System.nanoTime());
	}

	private void advance() {
		while (true) {
			LockSupport.parkNanos(STEP);
			long now = System.nanoTime();
			this.last = new Reading(now, this.last.at(now));
		}
	}

	private record Reading(long systemTime, long value) {

		long at(long now) {
			return this.value + Math.min(now - this.systemTime, LONGEST_STEP);
		}

	}

}
