package io.distributedlock.store.redis.redlock;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.DaemonThreads;
import io.distributedlock.store.redis.protocol.RedisErrors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects to the servers of a Redlock. A majority has to be there at the start; the
 * others are tried again until they are. The same server twice would have two votes, so
 * servers are compared by what they say of themselves.
 */
final class RedlockConnections {

	private static final Logger logger = LoggerFactory.getLogger(RedlockConnections.class);

	private static final Duration RETRY = Duration.ofSeconds(1);

	/** Clocks that differ by more are worth a word. */
	private static final long CLOCK_TOLERANCE = 500_000;

	private final RedlockNodes nodes;

	private final Map<String, RedlockNode> byRunId = new ConcurrentHashMap<>();

	/** Used by the thread of the executor of {@link #keepTrying} only. */
	private boolean suspended;

	/**
	 * The connection attempts whose outcome has not been handled, at most one for each
	 * server. Used by {@link #openAll}, and afterwards only by the executor.
	 */
	private final Map<RedlockNode, CompletableFuture<@Nullable StoreException>> attempts = new LinkedHashMap<>();

	/** How long a slow minority may delay the startup or a suspension. */
	private final Duration grace;

	RedlockConnections(RedlockNodes nodes, Duration commandTimeout) {
		this.nodes = nodes;
		this.grace = commandTimeout.multipliedBy(3);
	}

	/**
	 * Connects to all servers concurrently. Once a majority is connected, the others are
	 * awaited only briefly.
	 * @throws StoreException if fewer than a quorum can be reached, or two are the same
	 */
	void openAll() {
		this.nodes.all().forEach((node) -> this.attempts.put(node, openInBackground(node)));
		CompletableFuture<Boolean> majority = new CompletableFuture<>();
		AtomicInteger connected = new AtomicInteger();
		this.attempts.values().forEach((attempt) -> attempt.thenAccept((failure) -> {
			if (failure == null && connected.incrementAndGet() == this.nodes.quorum()) {
				majority.complete(true);
			}
		}));
		CompletableFuture.anyOf(majority, allAttempts()).join();
		awaitAttemptsBriefly();
		List<StoreException> failures = takeOutcomes().values().stream().filter(Objects::nonNull).toList();
		failures.stream().filter(Twice.class::isInstance).findFirst().ifPresent((twice) -> {
			throw twice;
		});
		if (this.nodes.preventQuorum(failures.size())) {
			throw this.nodes.outage("Cannot use Redlock", failures, false);
		}
		for (RedlockNode node : this.nodes.all()) {
			if (node.needsConnection()) {
				logger.warn("A Redlock server cannot be used. The connection is retried in the background,"
						+ " and locks use the other servers. {}", node.trouble());
			}
		}
	}

	/**
	 * Goes on trying those that could not be reached.
	 */
	void keepTrying(ScheduledExecutorService executor) {
		if (this.nodes.all().stream().anyMatch(RedlockNode::needsConnection)) {
			executor.scheduleWithFixedDelay(this::tryAgain, RETRY.toMillis(), RETRY.toMillis(), TimeUnit.MILLISECONDS);
		}
	}

	/**
	 * Suspends or resumes the connections. Runs on the executor of {@link #keepTrying},
	 * so that no connection attempt starts at the same time.
	 */
	void setSuspended(boolean suspended) {
		this.suspended = suspended;
		if (suspended) {
			awaitAttemptsBriefly();
		}
		for (RedlockNode node : this.nodes.all()) {
			node.setSuspended(suspended);
		}
	}

	private void tryAgain() {
		takeOutcomes().forEach((node, failure) -> {
			if (failure == null) {
				logger.info("Connected to the Redlock server {}", node);
			}
			else if (failure instanceof Twice) {
				node.exclude(String.valueOf(failure.getMessage()));
				logger.error("A Redlock server is permanently excluded. {}", failure.getMessage());
			}
		});
		for (RedlockNode node : this.nodes.all()) {
			if (node.needsConnection() && !this.suspended) {
				this.attempts.computeIfAbsent(node, this::openInBackground);
			}
		}
	}

	private Map<RedlockNode, @Nullable StoreException> takeOutcomes() {
		Map<RedlockNode, @Nullable StoreException> outcomes = new LinkedHashMap<>();
		this.attempts.forEach((node, attempt) -> {
			if (attempt.isDone()) {
				outcomes.put(node, attempt.join());
			}
		});
		this.attempts.keySet().removeAll(outcomes.keySet());
		return outcomes;
	}

	private CompletableFuture<@Nullable Void> allAttempts() {
		return CompletableFuture.allOf(this.attempts.values().toArray(CompletableFuture<?>[]::new));
	}

	private void awaitAttemptsBriefly() {
		allAttempts().completeOnTimeout(null, this.grace.toNanos(), TimeUnit.NANOSECONDS).join();
	}

	private CompletableFuture<@Nullable StoreException> openInBackground(RedlockNode node) {
		CompletableFuture<@Nullable StoreException> result = new CompletableFuture<>();
		DaemonThreads.create(() -> result.complete(tryToOpen(node)), "distributed-lock-redlock-connect").start();
		return result;
	}

	private @Nullable StoreException tryToOpen(RedlockNode node) {
		try {
			// Before it is asked for a lock, or one server might be asked for two votes.
			node.connect((info) -> claim(node, info.get("run_id")));
			return null;
		}
		catch (StoreException ex) {
			return ex;
		}
		catch (RuntimeException | Error ex) {
			// Also an Error, such as a client of another version: somebody waits for
			// this.
			return RedisErrors.translate(ex, node.address());
		}
	}

	private void claim(RedlockNode node, @Nullable String runId) {
		if (runId == null) {
			return;
		}
		RedlockNode same = this.byRunId.putIfAbsent(runId, node);
		if (same != null && same != node) {
			throw new Twice(same, node);
		}
	}

	/**
	 * Looks for things that would harm locks, in each server and between them.
	 */
	List<String> check() {
		List<String> advice = new ArrayList<>();
		if (this.nodes.size() % 2 == 0) {
			advice.add("Redlock has " + this.nodes.size() + " servers, which tolerate no more failures than "
					+ (this.nodes.size() - 1) + " servers. Use an odd number.");
		}
		for (RedlockNode node : this.nodes.all()) {
			advice.addAll(node.check());
		}
		checkClocks(advice);
		return advice;
	}

	private void checkClocks(List<String> advice) {
		Map<RedlockNode, Long> ahead = new HashMap<>();
		for (RedlockNode node : this.nodes.all()) {
			long before = System.nanoTime();
			String time = node.info().get("server_time_usec");
			// A slow reply, for example after a reconnect, would look like a clock
			// difference.
			boolean prompt = (System.nanoTime() - before) / 1000 < CLOCK_TOLERANCE;
			if (prompt && time != null && time.matches("\\d{1,18}")) {
				ahead.put(node, Long.parseLong(time) - (before + System.nanoTime()) / 2000);
			}
		}
		RedlockNode slowest = null;
		RedlockNode fastest = null;
		for (RedlockNode node : ahead.keySet()) {
			slowest = (slowest == null || ahead.get(node) < ahead.get(slowest)) ? node : slowest;
			fastest = (fastest == null || ahead.get(node) > ahead.get(fastest)) ? node : fastest;
		}
		if (slowest != null && fastest != null && ahead.get(fastest) - ahead.get(slowest) > CLOCK_TOLERANCE) {
			advice.add("The clocks of the Redlock servers " + slowest + " and " + fastest + " differ by "
					+ (ahead.get(fastest) - ahead.get(slowest)) / 1000
					+ " ms. Fencing tokens follow the clock that is furthest ahead, but a server that loses"
					+ " its data falls back to its own clock. Synchronize the clocks with NTP.");
		}
	}

	/**
	 * Two of the servers are one.
	 */
	private static final class Twice extends StoreException {

		private static final long serialVersionUID = 1L;

		Twice(RedlockNode one, RedlockNode other) {
			super("The Redlock servers " + one + " and " + other
					+ " are the same server, which would have two votes. Redlock requires independent servers."
					+ " Correct distributed-lock.redlock.nodes.", false, false, null);
		}

	}

}
