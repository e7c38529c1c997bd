package io.distributedlock.store.redis.sentinel;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;

import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.DaemonThreads;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.store.redis.client.PrimarySource;
import io.distributedlock.store.redis.client.Sentinel;
import io.distributedlock.store.redis.protocol.RedisErrors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Monitors all configured Sentinels and passes their reports to the
 * {@link PrimaryTracker}.
 */
public final class SentinelPrimarySource implements PrimarySource {

	private static final Logger logger = LoggerFactory.getLogger(SentinelPrimarySource.class);

	private static final int COMMANDS_PER_QUERY = 2;

	private final Sentinel.Group group;

	private final PrimaryTracker tracker;

	private final Duration timeout;

	private final Duration firstQueryTimeout;

	private final List<SentinelMonitor> monitors;

	/** The Sentinels that have reported at least once. */
	private final Set<Sentinel> reported = ConcurrentHashMap.newKeySet();

	/** The Sentinels whose last query failed. */
	private final Map<Sentinel, RuntimeException> failures = new ConcurrentHashMap<>();

	/** Opens with the first report, or when all Sentinels have failed. */
	private final CountDownLatch firstOutcome = new CountDownLatch(1);

	/** Opens when a majority has reported, or all Sentinels have been queried. */
	private final CountDownLatch enoughOutcomes = new CountDownLatch(1);

	private final AtomicBoolean warned = new AtomicBoolean();

	private volatile @Nullable Runnable listener;

	/**
	 * Creates the source.
	 * @param group the Sentinels, which are closed with this source
	 * @param tracker the tracker of the store
	 * @param timeout the command timeout
	 * @param connectTimeout how long the setup of a connection may take
	 */
	public SentinelPrimarySource(Sentinel.Group group, PrimaryTracker tracker, Duration timeout,
			Duration connectTimeout) {
		this.group = group;
		this.tracker = tracker;
		this.timeout = timeout;
		this.firstQueryTimeout = connectTimeout.plus(timeout.multipliedBy(COMMANDS_PER_QUERY));
		Outcomes outcomes = new Outcomes();
		this.monitors = group.members()
			.stream()
			.map((sentinel) -> new SentinelMonitor(sentinel, group.primaryName(), outcomes))
			.toList();
	}

	@Override
	public Term current() {
		return this.tracker.current();
	}

	/**
	 * One report is sufficient, but it may be outdated. Further reports are therefore
	 * awaited for a part of the command timeout.
	 */
	@Override
	public void start(Runnable listener) {
		this.listener = listener;
		this.tracker.discardReports();
		for (SentinelMonitor monitor : this.monitors) {
			DaemonThreads.create(monitor, "distributed-lock-redis-sentinel").start();
		}
		try {
			if (this.firstOutcome.await(this.firstQueryTimeout.toNanos(), TimeUnit.NANOSECONDS)) {
				this.enoughOutcomes.await(this.timeout.toNanos() / 2, TimeUnit.NANOSECONDS);
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw StoreFailures.notExecutedRetryable("Interrupted while waiting for the Sentinels at " + addresses(),
					ex);
		}
		if (this.reported.isEmpty()) {
			throw noReport();
		}
	}

	private String addresses() {
		return String.join(",", this.group.members().stream().map(Sentinel::address).toList());
	}

	/**
	 * Prefers an error that a Sentinel has returned to the failure to reach another one.
	 */
	private StoreException noReport() {
		Throwable cause = new TimeoutException();
		for (RuntimeException failure : this.failures.values()) {
			RedisErrors kind = RedisErrors.of(failure);
			if (failure instanceof StoreException known) {
				return known;
			}
			if (kind == RedisErrors.NOAUTH || kind == RedisErrors.WRONGPASS || kind == RedisErrors.NOPERM) {
				return StoreFailures.notExecuted("The Sentinels at " + addresses() + " reject the user or the password."
						+ " Check spring.data.redis.sentinel.username and spring.data.redis.sentinel.password, and"
						+ " grant the permissions that docs/reference/stores/redis.md lists (Redis user).", failure);
			}
			cause = RedisErrors.of(cause).isRetryable() ? failure : cause;
		}
		return RedisErrors.notSent(cause, this.group.primaryName() + " of Sentinel " + addresses());
	}

	private void update(Sentinel sentinel, @Nullable SentinelReport report) {
		int sentinels = this.monitors.size();
		PrimaryTracker.Change change = this.tracker.update(sentinel.address(), report, sentinels, System.nanoTime());
		if (change != null) {
			Objects.requireNonNull(this.listener).run();
			log(sentinel, change.ended(), change.next());
		}
		if (report != null) {
			this.reported.add(sentinel);
		}
		boolean allQueried = this.group.members()
			.stream()
			.allMatch((member) -> this.reported.contains(member) || this.failures.containsKey(member));
		if (allQueried || this.reported.size() > sentinels / 2) {
			this.enoughOutcomes.countDown();
		}
		if (allQueried || report != null) {
			this.firstOutcome.countDown();
		}
	}

	private void log(Sentinel sentinel, Term ended, Term next) {
		if (ended.primary() == null) {
			return;
		}
		String name = this.group.primaryName();
		if (!ended.primary().equals(next.primary())) {
			logger.info("The Sentinel at {} names {} as the primary of '{}'. Locks no longer use {}.",
					sentinel.address(), next.primary(), name, ended.primary());
		}
		else if (next.paused()) {
			logger.info("The Sentinel at {} is promoting a replica of '{}'. Lock commands wait for the new primary.",
					sentinel.address(), name);
		}
		else {
			logger.warn("The failover of '{}' was aborted or has not completed in time. Locks continue to use {}"
					+ " until a Sentinel names another primary.", name, next.primary());
		}
	}

	@Override
	public void close() {
		this.monitors.forEach(SentinelMonitor::stop);
		this.group.closer().run();
	}

	private final class Outcomes implements SentinelMonitor.Listener {

		@Override
		public void reported(Sentinel sentinel, SentinelReport report) {
			SentinelPrimarySource.this.failures.remove(sentinel);
			update(sentinel, report);
			if (SentinelPrimarySource.this.warned.getAndSet(false)) {
				logger.info("The Sentinel at {} responds again", sentinel.address());
			}
		}

		@Override
		public void failed(Sentinel sentinel, RuntimeException error) {
			SentinelPrimarySource source = SentinelPrimarySource.this;
			source.failures.put(sentinel, error);
			update(sentinel, null);
			if (source.failures.size() == source.monitors.size() && !source.reported.isEmpty()
					&& !source.warned.getAndSet(true)) {
				logger.warn(
						"None of the Sentinels at {} responds. Locks continue to use {} and would not notice a"
								+ " failover. Check the Sentinels and the network. The last error was: {}",
						addresses(), current().primary(), error.toString());
			}
		}

	}

}
