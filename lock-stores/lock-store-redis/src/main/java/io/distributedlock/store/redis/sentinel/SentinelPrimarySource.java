package io.distributedlock.store.redis.sentinel;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.DaemonThreads;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.store.redis.client.PrimarySource;
import io.distributedlock.store.redis.client.RedisTransport;
import io.distributedlock.store.redis.client.Sentinel;
import io.distributedlock.store.redis.protocol.RedisErrors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.data.redis.connection.RedisNode;

/**
 * Monitors all configured Sentinels and passes their reports to the
 * {@link PrimaryTracker}.
 */
public final class SentinelPrimarySource implements PrimarySource {

	private static final Logger logger = LoggerFactory.getLogger(SentinelPrimarySource.class);

	private static final int COMMANDS_PER_QUERY = 2;

	/** Long enough for a distant Sentinel, whose first report takes four round trips. */
	private static final Duration FIRST_VOTE = Duration.ofSeconds(3);

	/** The wait for the remaining Sentinels, one of which may know a higher epoch. */
	private static final Duration AFTER_MAJORITY = Duration.ofMillis(250);

	private final Sentinel.Group group;

	private final PrimaryTracker tracker;

	private final Duration timeout;

	private final Duration firstQueryTimeout;

	private final List<SentinelMonitor> monitors;

	private final ServerMonitors servers;

	/** The server that each Sentinel has named last. */
	private final Map<Sentinel, RedisNode> reported = new ConcurrentHashMap<>();

	/** The Sentinels whose last query failed. */
	private final Map<Sentinel, RuntimeException> failures = new ConcurrentHashMap<>();

	/** The disputed servers that this source has queried. */
	private final Set<RedisNode> examined = ConcurrentHashMap.newKeySet();

	/** Opens with the first report, or when all Sentinels have failed. */
	private final CountDownLatch firstOutcome = new CountDownLatch(1);

	/** Opens when a majority names the primary, or all Sentinels have been queried. */
	private final CountDownLatch enoughOutcomes = new CountDownLatch(1);

	private final CountDownLatch allOutcomes = new CountDownLatch(1);

	/** Opens when a primary is selected, or when the servers of a tie are examined. */
	private final CountDownLatch selection = new CountDownLatch(1);

	private final AtomicBoolean warned = new AtomicBoolean();

	private final Set<String> disagreements = ConcurrentHashMap.newKeySet();

	private volatile @Nullable Runnable listener;

	private volatile boolean selecting;

	/**
	 * Creates the source.
	 * @param group the Sentinels, which are closed with this source
	 * @param tracker the tracker of the store
	 * @param opener connects to a server about which the Sentinels disagree
	 * @param timeout the command timeout
	 * @param connectTimeout how long the setup of a connection may take
	 */
	public SentinelPrimarySource(Sentinel.Group group, PrimaryTracker tracker,
			Function<RedisNode, RedisTransport> opener, Duration timeout, Duration connectTimeout) {
		this.group = group;
		this.tracker = tracker;
		this.timeout = timeout;
		this.firstQueryTimeout = connectTimeout.plus(timeout.multipliedBy(COMMANDS_PER_QUERY));
		this.servers = new ServerMonitors(() -> tracker.dispute().servers(), opener, this::observe);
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
	 * awaited for a part of the command timeout, and longer if no primary is known yet.
	 * @throws TiedSentinelsException if no primary can be selected
	 */
	@Override
	public void start(Runnable listener) {
		this.listener = listener;
		this.tracker.connect(this.monitors.size(), System.nanoTime());
		for (SentinelMonitor monitor : this.monitors) {
			DaemonThreads.create(monitor, "distributed-lock-redis-sentinel").start();
		}
		boolean responded = await(this.firstOutcome, this.firstQueryTimeout) && !this.reported.isEmpty();
		if (!responded) {
			throw noReport();
		}
		if (current().primary() == null) {
			selectFirstPrimary();
		}
		else {
			await(this.enoughOutcomes, this.timeout.dividedBy(2));
		}
	}

	private void selectFirstPrimary() {
		if (await(this.enoughOutcomes, Collections.max(List.of(FIRST_VOTE, this.timeout.dividedBy(2))))) {
			await(this.allOutcomes, AFTER_MAJORITY);
		}
		PrimaryTracker.Change change = this.tracker.beginSelection(System.nanoTime());
		this.selecting = true;
		apply(change);
		await(this.selection, FIRST_VOTE);
		String tie = this.tracker.disagreement();
		if (current().primary() == null) {
			throw (tie != null) ? new TiedSentinelsException(tie) : noReport();
		}
	}

	private boolean await(CountDownLatch latch, Duration limit) {
		try {
			return latch.await(limit.toNanos(), TimeUnit.NANOSECONDS);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw StoreFailures.notExecutedRetryable("Interrupted while waiting for the Sentinels at " + addresses(),
					ex);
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
		apply(this.tracker.update(sentinel.address(), report, System.nanoTime()));
		if (report != null) {
			this.reported.put(sentinel, report.primary());
			this.firstOutcome.countDown();
			RedisNode primary = Objects.requireNonNullElse(current().primary(), report.primary());
			if (Collections.frequency(this.reported.values(), primary) > this.monitors.size() / 2) {
				this.enoughOutcomes.countDown();
			}
		}
		boolean allQueried = this.group.members()
			.stream()
			.allMatch((member) -> this.reported.containsKey(member) || this.failures.containsKey(member));
		if (allQueried) {
			List.of(this.firstOutcome, this.enoughOutcomes, this.allOutcomes).forEach(CountDownLatch::countDown);
		}
	}

	private void observe(RedisNode server, ServerStatus status) {
		PrimaryTracker.Change change = this.tracker.observe(server, status, System.nanoTime());
		this.examined.add(server);
		apply(change);
	}

	/** Acts on the state of the tracker after an event. */
	private void apply(PrimaryTracker.@Nullable Change change) {
		if (change != null) {
			Objects.requireNonNull(this.listener).run();
			log(change.ended(), change.next());
		}
		this.servers.adjust();
		boolean selected = current().primary() != null;
		PrimaryTracker.Dispute dispute = this.tracker.dispute();
		if (this.selecting && (selected || this.examined.containsAll(dispute.servers()))) {
			this.selection.countDown();
		}
		String disagreement = dispute.description();
		if (selected && disagreement != null && this.disagreements.add(disagreement)) {
			logger.warn("The Sentinels of '{}' disagree. {}", this.group.primaryName(), disagreement);
		}
	}

	private void log(Term ended, Term next) {
		if (ended.primary() == null) {
			return;
		}
		String name = this.group.primaryName();
		if (!ended.primary().equals(next.primary())) {
			logger.info("The Sentinels name {} as the primary of '{}'. Locks no longer use {}.", next.primary(), name,
					ended.primary());
		}
		else if (next.paused()) {
			logger.info("The Sentinels are replacing the primary of '{}'. Lock commands wait for the new primary.",
					name);
		}
		else {
			logger.warn("The failover of '{}' was aborted or has not completed in time. Locks continue to use {}"
					+ " until a Sentinel names another primary.", name, next.primary());
		}
	}

	@Override
	public void close() {
		this.monitors.forEach(SentinelMonitor::stop);
		this.servers.close();
		this.group.closer().run();
	}

	private final class Outcomes implements SentinelMonitor.Listener {

		@Override
		public void querying(Sentinel sentinel) {
			SentinelPrimarySource.this.tracker.querying(sentinel.address(), System.nanoTime());
		}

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
