package io.distributedlock.store.redis.failover;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

import io.distributedlock.store.redis.failover.Contender.Held;
import io.distributedlock.store.redis.server.RedisServerProcess;

/**
 * The instances of one variant contend for one lock. This class runs them and checks
 * their history. The figures are guarded by its monitor.
 */
final class Workload {

	/** How long the lock is held, and how long an instance rests, in nanoseconds. */
	private static final long STEP = 20_000_000;

	private final String name;

	private final Supplier<Announcement> announcement;

	private final List<Held> holders = new ArrayList<>();

	private long lastToken;

	private long lastAcquiredAt;

	private int acquisitions;

	private int byFormerPrimary;

	private long latestByFormerPrimary;

	private int overlaps;

	private int fallenTokens;

	private int losses;

	private int missedReleases;

	private int errors;

	private long longestGap;

	Workload(String name, Supplier<Announcement> announcement) {
		this.name = name;
		this.announcement = announcement;
	}

	/**
	 * Lets an instance contend until the result is closed, which also closes the
	 * instance.
	 */
	Running start(Contender instance) {
		Running running = new Running(instance);
		running.thread.start();
		return running;
	}

	private void acquireAndRelease(Contender instance) {
		Optional<Held> acquired;
		try {
			acquired = instance.tryAcquire(this.name);
		}
		catch (RuntimeException ex) {
			failed();
			return;
		}
		long now = System.nanoTime();
		acquired.ifPresent((held) -> {
			acquired(held, now);
			Announcement last = this.announcement.get();
			if (last != null && now - last.at() >= 0 && !held.isStoredOn().test(last.primary()) && isCurrent(last)) {
				grantedByFormerPrimary(last.resuming() ? 0 : now - last.at());
			}
			LockSupport.parkNanos(STEP);
			release(held);
		});
	}

	// The next failover can remove the record from that primary during the lookup.
	private boolean isCurrent(Announcement earlier) {
		Announcement current = this.announcement.get();
		return current != null && current.primary() == earlier.primary();
	}

	private synchronized void acquired(Held held, long now) {
		if (this.holders.stream().anyMatch((other) -> other.isHeld().getAsBoolean())) {
			this.overlaps++;
		}
		this.holders.add(held);
		if (held.token() < this.lastToken) {
			this.fallenTokens++;
		}
		this.lastToken = held.token();
		if (this.acquisitions++ > 0) {
			this.longestGap = Math.max(this.longestGap, now - this.lastAcquiredAt);
		}
		this.lastAcquiredAt = now;
	}

	void release(Held held) {
		synchronized (this) {
			this.holders.remove(held);
		}
		if (!held.release().getAsBoolean()) {
			synchronized (this) {
				this.losses++;
			}
		}
	}

	private synchronized void grantedByFormerPrimary(long delay) {
		this.byFormerPrimary++;
		this.latestByFormerPrimary = Math.max(this.latestByFormerPrimary, delay);
	}

	private synchronized void failed() {
		this.errors++;
	}

	synchronized void missedRelease() {
		this.missedReleases++;
	}

	synchronized boolean hasAcquiredSince(long time) {
		return this.acquisitions > 0 && this.lastAcquiredAt - time > 0;
	}

	synchronized Figures figures() {
		return new Figures(this.acquisitions, this.byFormerPrimary, this.latestByFormerPrimary / 1_000_000,
				this.overlaps, this.fallenTokens, this.losses, this.missedReleases, this.errors,
				this.longestGap / 1_000_000);
	}

	/**
	 * The result of one variant.
	 *
	 * @param acquisitions all acquisitions
	 * @param byFormerPrimary acquisitions after an announcement of which the announced
	 * primary had no record
	 * @param latestByFormerPrimaryMillis the longest time from an announcement to such an
	 * acquisition
	 * @param overlaps acquisitions while another instance held the lock
	 * @param fallenTokens acquisitions with a lower token than the previous one
	 * @param losses locks that were reported as lost
	 * @param missedReleases locks that were released after a failover and remained on the
	 * new primary
	 * @param errors attempts that threw an exception
	 * @param longestGapMillis the longest time without an acquisition
	 */
	record Figures(int acquisitions, int byFormerPrimary, long latestByFormerPrimaryMillis, int overlaps,
			int fallenTokens, int losses, int missedReleases, int errors, long longestGapMillis) {
	}

	/**
	 * The announcement of a new primary.
	 *
	 * @param primary the new primary
	 * @param at the value of {@link System#nanoTime()} when it arrived
	 * @param resuming whether the test is still resuming the former primary, in which
	 * case its acquisitions are recorded with a delay of zero
	 */
	record Announcement(RedisServerProcess primary, long at, boolean resuming) {
	}

	final class Running implements AutoCloseable {

		private final Contender instance;

		private final Thread thread = new Thread(this::contend, "contender");

		private volatile boolean stopped;

		private Running(Contender instance) {
			this.instance = instance;
		}

		Contender instance() {
			return this.instance;
		}

		private void contend() {
			while (!this.stopped) {
				acquireAndRelease(this.instance);
				LockSupport.parkNanos(STEP);
			}
		}

		@Override
		public void close() {
			this.stopped = true;
			try {
				this.thread.join();
			}
			catch (InterruptedException ex) {
				Thread.currentThread().interrupt();
			}
			this.instance.close();
		}

	}

}
