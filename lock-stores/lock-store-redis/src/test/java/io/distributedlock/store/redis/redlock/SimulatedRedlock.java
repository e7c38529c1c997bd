package io.distributedlock.store.redis.redlock;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ExtendCommand;
import io.distributedlock.spi.ExtendReply;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import org.junit.platform.commons.support.ReflectionSupport;

/**
 * Redlock's commands on {@link SimulatedServer simulated servers}, without any thread.
 */
final class SimulatedRedlock {

	static final Duration TIMEOUT = Duration.ofMinutes(10);

	static final int TOKENS = 4;

	private static final LockKey KEY = LockKey.of("stock");

	final List<SimulatedServer> servers;

	Duration ttl = Duration.ofHours(1);

	private final Deque<Runnable> tasks = new ArrayDeque<>();

	private final RedlockContext context;

	private final RedlockVotes votes;

	SimulatedRedlock(int size) {
		this.servers = Stream.generate(SimulatedServer::new).limit(size).toList();
		RedlockNodes nodes = new RedlockNodes(this.servers.stream().map((server) -> server.node).toList(),
				TIMEOUT.toNanos());
		ScheduledExecutorService timer = new ScheduledThreadPoolExecutor(0) {

			@Override
			public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
				SimulatedRedlock.this.tasks.add(task);
				return null;
			}

			@Override
			public <V> ScheduledFuture<V> schedule(Callable<V> task, long delay, TimeUnit unit) {
				SimulatedRedlock.this.tasks.add(new FutureTask<>(task));
				return null;
			}

		};
		this.context = new RedlockContext(nodes,
				nodes.all()
					.stream()
					.collect(Collectors.toMap(Function.identity(),
							(node) -> new RedlockSweeper(node, TIMEOUT.toNanos(), timer))),
				new RedlockAttempts(), timer);
		this.votes = new RedlockVotes(this.context);
	}

	SimulatedServer server(int index) {
		return this.servers.get(index);
	}

	CompletableFuture<AcquireReply> acquire(AttemptId attempt) {
		return new RedlockAcquire(this.context, new AcquireCommand(KEY, attempt, this.ttl, TOKENS, false, TIMEOUT))
			.start();
	}

	CompletableFuture<ExtendReply> extend(AttemptId attempt) {
		return new RedlockExtend(this.context, new ExtendCommand(KEY, attempt, this.ttl, TOKENS, TIMEOUT),
				this.context.attempts().current(attempt))
			.start();
	}

	CompletableFuture<RenewReply> renew(AttemptId attempt) {
		return renew(attempt, TIMEOUT).thenApply((replies) -> replies.get(0));
	}

	CompletableFuture<List<RenewReply>> renew(AttemptId attempt, Duration... timeouts) {
		return this.votes
			.renew(Stream.of(timeouts).map((each) -> new RenewCommand(KEY, attempt, this.ttl, each)).toList());
	}

	/** Returns the reply that a repeated request receives instead of a new vote. */
	AcquireReply rememberedReply(AttemptId attempt) {
		return this.context.attempts().granted(attempt);
	}

	CompletableFuture<ReleaseReply> release(AttemptId attempt, Duration keepFor) {
		return this.votes.release(new ReleaseCommand(KEY, attempt, keepFor, TIMEOUT));
	}

	CompletableFuture<Void> abandon(AttemptId attempt) {
		return this.votes.abandon(new AbandonCommand(KEY, attempt, TIMEOUT));
	}

	/** Replies to the first request of each of the given servers, in this order. */
	void reply(int... indexes) {
		for (int index : indexes) {
			server(index).reply();
		}
	}

	/** Replies to all requests, including those that follow from a reply. */
	void replyToAll() {
		while (this.servers.stream().anyMatch(SimulatedServer::hasRequest)) {
			this.servers.stream().filter(SimulatedServer::hasRequest).forEach(SimulatedServer::reply);
		}
	}

	/**
	 * Ends the time for which idle attempts are remembered. The store has no manual
	 * clock.
	 */
	void expireAttempts() throws Exception {
		Object aliases = ReflectionSupport
			.tryToReadFieldValue(RedlockAttempts.class.getDeclaredField("aliases"), this.context.attempts())
			.get();
		for (Object alias : ((Map<?, ?>) aliases).values()) {
			ReflectionSupport.makeAccessible(alias.getClass().getDeclaredField("until"))
				.setLong(alias, System.nanoTime() - 1);
		}
	}

	void runTimers() {
		this.context.attempts().dropOld();
		for (int due = this.tasks.size(); due > 0; due--) {
			this.tasks.remove().run();
		}
	}

	/** Also completes the cleanups and restorations that wait for a timer. */
	void settle() {
		do {
			runTimers();
			replyToAll();
		}
		while (!this.tasks.isEmpty());
	}

	long count(AttemptId attempt) {
		return this.servers.stream().filter((server) -> server.holds(attempt)).count();
	}

	int unfinishedVotes() {
		return this.context.attempts().open();
	}

}
