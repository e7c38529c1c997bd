package io.distributedlock.store.etcd.commands;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;

import io.distributedlock.spi.internal.EarliestTimers;
import io.distributedlock.store.etcd.client.Timers;
import io.distributedlock.store.etcd.client.WindowLeases;
import io.distributedlock.store.etcd.records.LockRecord;
import io.distributedlock.store.etcd.records.LockView;
import io.distributedlock.store.etcd.records.ShareRecord;

/**
 * Determines when kept locks and kept shares end, with memory that does not depend on
 * their number. The windows that end first have an exact timer. Any other window is ended
 * by the next command that finds it elapsed, or by its {@linkplain WindowLeases lease}.
 */
public final class KeptWindows {

	/** How many leases one command queries at most. */
	private static final int MAX_QUERIES = 16;

	private final WindowLeases leases;

	private final EarliestTimers timers;

	public KeptWindows(WindowLeases leases, Timers timers) {
		this.leases = leases;
		this.timers = new EarliestTimers(timers::after);
	}

	WindowLeases leases() {
		return this.leases;
	}

	/**
	 * Ends a window on time, unless too many others end before it.
	 */
	void schedule(ScheduledExpiry expiry) {
		this.timers.schedule(expiry.endsAt(), expiry::ended);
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

}
