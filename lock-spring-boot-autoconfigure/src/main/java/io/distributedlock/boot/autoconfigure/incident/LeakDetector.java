package io.distributedlock.boot.autoconfigure.incident;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LeaseState;
import io.distributedlock.LockKey;
import io.distributedlock.LockListener;
import io.distributedlock.LockLostException;
import io.distributedlock.boot.autoconfigure.monitoring.Background;
import io.distributedlock.boot.autoconfigure.monitoring.Elections;
import io.distributedlock.boot.autoconfigure.monitoring.LeaseId;
import io.distributedlock.boot.autoconfigure.monitoring.LogLimit;
import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;
import io.distributedlock.boot.autoconfigure.properties.Times;
import io.distributedlock.boot.autoconfigure.spelling.LockNames;
import io.distributedlock.spi.Ticker;
import io.distributedlock.text.Printable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ConcurrentLruCache;

/**
 * Logs a lock that is held for longer than its threshold, with where its holder is and
 * where it took the lock, and logs again when the hold ends.
 * <p>
 * Both lines are written by one thread, so the second never comes first. If the timer and
 * the end of the hold meet, the one that sets {@code decided} first says whether there is
 * a report.
 */
final class LeakDetector implements LockListener, AutoCloseable {

	private static final Logger logger = LoggerFactory.getLogger(LeakDetector.class);

	private static final int NAMES = 1000;

	private final Map<LeaseId, Watch> watches = new ConcurrentHashMap<>();

	private final Background background = new Background("leaks");

	private final LogLimit limit = new LogLimit(20, Duration.ofSeconds(30), Ticker.SYSTEM);

	private final ConcurrentLruCache<String, Duration> thresholds;

	private final boolean enabled;

	private final ConfigurableListableBeanFactory beans;

	LeakDetector(DistributedLockProperties properties, ConfigurableListableBeanFactory beans) {
		this.beans = beans;
		this.thresholds = new ConcurrentLruCache<>(NAMES, properties::leakDetectionThresholdOf);
		this.enabled = !properties.leakDetectionThreshold().isZero()
				|| properties.locks().values().stream().anyMatch((lock) -> lock.leakDetectionThreshold() != null);
	}

	@Override
	public void onAcquired(Lease lease, Duration waited) {
		Duration threshold = this.enabled ? this.thresholds.get(lease.key().name()) : Duration.ZERO;
		if (!threshold.isZero()) {
			this.watches.put(LeaseId.of(lease), new Watch(lease, threshold));
			if (lease.state() == LeaseState.LOST) {
				// Another thread may have reported the loss before this one came here.
				ended(lease, "lost", Duration.ZERO);
			}
		}
	}

	@Override
	public void onReleased(Lease lease, Duration held) {
		ended(lease, "released", held);
	}

	@Override
	public void onLost(Lease lease, LockLostException exception, Duration held) {
		ended(lease, "lost", held);
	}

	private void ended(Lease lease, String how, Duration held) {
		Watch watch = this.enabled ? this.watches.remove(LeaseId.of(lease)) : null;
		if (watch != null) {
			watch.timer.cancel(false);
			if (watch.decided.getAndSet(true)) {
				this.background.after(Duration.ZERO, () -> watch.reportEnd(how, held));
			}
		}
	}

	@Override
	public void close() {
		this.background.close();
	}

	private static String lines(StackTraceElement[] stack) {
		return Stream.of(stack).map((frame) -> System.lineSeparator() + "\tat " + frame).collect(Collectors.joining())
				+ System.lineSeparator();
	}

	private final class Watch {

		private final Throwable taken = new Throwable();

		private final String takenOn = Thread.currentThread().getName();

		private final AtomicBoolean decided = new AtomicBoolean();

		private final Lease lease;

		private final Future<?> timer;

		private boolean logged;

		Watch(Lease lease, Duration threshold) {
			this.lease = lease;
			this.timer = LeakDetector.this.background.after(threshold, () -> report(threshold));
		}

		private void report(Duration threshold) {
			if (Elections.lockNames(LeakDetector.this.beans).contains(this.lease.key().name())) {
				return;
			}
			long skipped = this.decided.getAndSet(true) ? -1 : LeakDetector.this.limit.tryPass();
			this.logged = skipped >= 0;
			if (this.logged) {
				LockKey key = this.lease.key();
				logger.atWarn()
					.addKeyValue("lock.name", Printable.of(key.name()))
					.addKeyValue("lock.key", key.id())
					.log("Possible leak: lock '{}' (token {}) has been held by {} for more than {}. If this"
							+ " hold time is expected, increase {}.{} {}The lock was acquired on thread '{}'{}",
							key.toDisplayString(), LeaseId.tokenOf(this.lease), this.lease.owner(),
							Times.text(threshold), LockNames.property(key.name(), "leak-detection-threshold"),
							LogLimit.more(skipped), whereTheHolderIs(), Printable.of(this.takenOn),
							lines(this.taken.getStackTrace()));
			}
		}

		private String whereTheHolderIs() {
			if (this.lease.owner().isGone()) {
				return "The holder's thread has ended. ";
			}
			Thread thread = this.lease.owner().thread();
			return (thread != null) ? "The holder's thread '" + Printable.of(thread.getName()) + "' is "
					+ thread.getState() + lines(thread.getStackTrace())
					: "The holder is not associated with a thread. ";
		}

		private void reportEnd(String how, Duration held) {
			if (this.logged) {
				logger.atInfo()
					.addKeyValue("lock.key", this.lease.key().id())
					.log("Lock '{}' (token {}), reported as a possible leak, was {} after {}.",
							this.lease.key().toDisplayString(), LeaseId.tokenOf(this.lease), how, Times.text(held));
			}
		}

	}

}
