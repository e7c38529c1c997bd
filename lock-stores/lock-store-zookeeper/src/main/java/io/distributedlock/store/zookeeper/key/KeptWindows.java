package io.distributedlock.store.zookeeper.key;

import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

import io.distributedlock.spi.internal.EarliestTimers;
import io.distributedlock.store.zookeeper.node.KeyView;
import io.distributedlock.store.zookeeper.node.WaitRecord;
import io.distributedlock.store.zookeeper.node.WindowStamp;
import io.distributedlock.store.zookeeper.session.Session;
import org.jspecify.annotations.Nullable;

/**
 * Determines when kept locks and kept shares end, with memory that does not depend on
 * their number. The clock of the ZooKeeper leader applies to every window, with a
 * tolerance of one tick. Two bounded structures use the monotonic clock of this JVM in
 * addition: timers for those of its windows that end first, and the time at which it
 * first saw a window. An eviction from either can only delay the end of a window.
 */
public final class KeptWindows {

	private static final int MAX_OBSERVED = 8192;

	/** How long a reading of the leader's clock is used to estimate its time. */
	private static final long READING_LIFETIME = Duration.ofSeconds(10).toNanos();

	private final EarliestTimers timers;

	private final Duration tickTime;

	/** When each window was first seen, least recently used first. Guarded by this. */
	private final Map<String, Long> observed = new LinkedHashMap<>(16, 0.75f, true);

	private volatile @Nullable ClockReading reading;

	KeptWindows(ScheduledExecutorService timer, Duration tickTime) {
		this.timers = new EarliestTimers((delay, task) -> timer.schedule(task, delay, TimeUnit.NANOSECONDS));
		this.tickTime = tickTime;
	}

	/**
	 * Ends a window that starts now on time, unless too many others end before it.
	 */
	void schedule(Duration window, Runnable end) {
		this.timers.schedule(System.nanoTime() + window.toNanos(), end);
	}

	/**
	 * Tells whether this JVM has seen a window for its whole duration.
	 */
	synchronized boolean isObservedFor(String stamp, Duration window) {
		long now = System.nanoTime();
		long first = this.observed.computeIfAbsent(WindowStamp.id(stamp), (id) -> now);
		if (this.observed.size() > MAX_OBSERVED) {
			this.observed.remove(this.observed.keySet().iterator().next());
		}
		return now - first >= window.toNanos();
	}

	/**
	 * Returns a view without the windows that have elapsed by the leader's clock. Reading
	 * that clock takes a write, so an estimate first rules out windows that still last. A
	 * window never ends because of the estimate alone.
	 */
	public CompletableFuture<KeyView> withoutElapsed(Session session, KeyView view) {
		WaitRecord record = view.waiting();
		if (record == null || record.windows().isEmpty()) {
			return CompletableFuture.completedFuture(view);
		}
		ClockReading last = this.reading;
		long asked = System.nanoTime();
		if (last != null && asked - last.asked() < READING_LIFETIME
				&& elapsed(view, last.millis() + TimeUnit.NANOSECONDS.toMillis(asked - last.asked())).isEmpty()) {
			return CompletableFuture.completedFuture(view);
		}
		return session.time().thenApply((now) -> {
			this.reading = new ClockReading(now, asked);
			return view.with(record.withoutStamps(elapsed(view, now)));
		});
	}

	private Set<String> elapsed(KeyView view, long now) {
		Set<String> elapsed = new HashSet<>();
		view.waitingOrEmpty().windows().forEach((stamp, window) -> {
			if (now - WindowStamp.start(stamp, view.modified()) >= window.plus(this.tickTime).toMillis()) {
				elapsed.add(stamp);
			}
		});
		return elapsed;
	}

	private record ClockReading(long millis, long asked) {
	}

}
