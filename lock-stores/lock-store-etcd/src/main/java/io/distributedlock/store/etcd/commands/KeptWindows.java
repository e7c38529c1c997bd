package io.distributedlock.store.etcd.commands;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.concurrent.Future;
import java.util.stream.Stream;

import io.distributedlock.store.etcd.client.Timers;
import io.distributedlock.store.etcd.client.WindowLeases;
import io.distributedlock.store.etcd.records.LockRecord;
import io.distributedlock.store.etcd.records.LockView;
import io.distributedlock.store.etcd.records.ShareRecord;
import org.jspecify.annotations.Nullable;

/**
 * Determines when kept locks and kept shares end, with memory that does not depend on
 * their number. The windows that end first have an exact timer. Any other window is ended
 * by the next command that finds it elapsed, or by its {@linkplain WindowLeases lease}.
 */
public final class KeptWindows {

	private static final int MAX_TIMERS = 4096;

	/** How many leases one command queries at most. */
	private static final int MAX_QUERIES = 16;

	private final WindowLeases leases;

	private final Timers timers;

	/** Guarded by this object. */
	private final NavigableSet<Timer> scheduled = new TreeSet<>();

	private long sequence;

	public KeptWindows(WindowLeases leases, Timers timers) {
		this.leases = leases;
		this.timers = timers;
	}

	WindowLeases leases() {
		return this.leases;
	}

	/**
	 * Ends a window on time, unless too many others end before it.
	 */
	synchronized void schedule(ScheduledExpiry expiry) {
		Timer timer = new Timer(expiry.endsAt(), this.sequence++);
		this.scheduled.add(timer);
		Timer evicted = (this.scheduled.size() > MAX_TIMERS) ? this.scheduled.pollLast() : null;
		if (evicted == timer) {
			return;
		}
		if (evicted != null && evicted.task != null) {
			evicted.task.cancel(false);
		}
		timer.task = this.timers.at(timer.end, () -> {
			synchronized (this) {
				this.scheduled.remove(timer);
			}
			expiry.ended();
		});
	}

	/**
	 * Returns the remaining nanoseconds of a window, zero or less if it has elapsed. The
	 * result is the whole window if the expiry of the lease is not known.
	 */
	long left(long lease, long margin, Duration window) {
		OptionalLong expiry = this.leases.expiry(lease);
		return expiry.isEmpty() ? window.toNanos() : Math.min(window.toNanos(),
				expiry.getAsLong() - Duration.ofMillis(margin).toNanos() - System.nanoTime());
	}

	/**
	 * Returns the leases that have to be queried to know whether the windows of a lock
	 * have elapsed, oldest window first.
	 */
	List<Long> unknownLeases(LockView lock, List<ShareRecord> shares) {
		LockRecord record = lock.record();
		Stream<Long> used = (record != null && record.hasMargin()) ? Stream.of(lock.lease())
				: shares.stream()
					.filter(ShareRecord::hasMargin)
					.sorted(Comparator.comparingLong(ShareRecord::revision))
					.map(ShareRecord::lease);
		return used.distinct().filter((lease) -> this.leases.expiry(lease).isEmpty()).limit(MAX_QUERIES).toList();
	}

	private static final class Timer implements Comparable<Timer> {

		private final long end;

		private final long number;

		private @Nullable Future<?> task;

		Timer(long end, long number) {
			this.end = end;
			this.number = number;
		}

		@Override
		public int compareTo(Timer other) {
			return (this.end != other.end) ? Long.signum(this.end - other.end)
					: Long.compare(this.number, other.number);
		}

	}

}
