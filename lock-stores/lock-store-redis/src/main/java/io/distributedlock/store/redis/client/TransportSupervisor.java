package io.distributedlock.store.redis.client;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

import io.distributedlock.concurrent.Futures;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.store.redis.client.PrimarySource.Term;
import io.distributedlock.store.redis.protocol.RedisErrors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import org.springframework.data.redis.connection.RedisNode;

/**
 * Opens, replaces and closes the transport to Redis. It follows the primary (rule R16)
 * when the {@link PrimarySource} names another server, when the server has become a
 * replica, or when its host name has moved. While it is suspended, a lock script opens a
 * temporary transport, which is closed after the reply.
 * <p>
 * Safe because every transition happens in {@link #moveTo} on the single worker thread,
 * which holds no lock. Callers send only through {@code active}, which checks its term
 * before a command is sent and again when the reply arrives. A slow worker can therefore
 * delay a command, but cannot let a former primary confirm it. The worker removes a
 * deferred command from its queue before it either sends or fails the command.
 */
public final class TransportSupervisor extends RoutingTransport {

	private static final Logger logger = LoggerFactory.getLogger(TransportSupervisor.class);

	/** Long enough for a command that follows directly on a reply. */
	private static final Duration IDLE_CHECK = Duration.ofMillis(50);

	private static final Duration RETRY_DELAY = Duration.ofMillis(200);

	/** The minimum time between replacements that errors of the server cause. */
	private static final Duration REPLACEMENT_INTERVAL = Duration.ofSeconds(1);

	private final @Nullable Supplier<PrimarySource> sources;

	private final Function<@Nullable RedisNode, RedisTransport> opener;

	private final Duration timeout;

	private final Server server;

	private final ScheduledThreadPoolExecutor worker;

	private final AtomicBoolean demoted = new AtomicBoolean();

	/** The number of threads that wait in {@link #runOnWorker}. */
	private final AtomicInteger waitingCallers = new AtomicInteger();

	private final Queue<Deferred> deferred = new ArrayDeque<>();

	/** For each command that was deferred, whether its reply is awaited. */
	private final List<BooleanSupplier> pending = new ArrayList<>();

	private volatile State state = State.RUNNING;

	private volatile @Nullable PrimaryRoute route;

	/** The same as {@code route} in the state RUNNING, otherwise null. */
	private volatile @Nullable PrimaryRoute active;

	private volatile @Nullable RevocableSubscription subscription;

	/** Exists while a followed primary is connected. */
	private @Nullable BackgroundTasks background;

	/** The term whose primary could not be reached in the last {@link #RETRY_DELAY}. */
	private @Nullable Term unreachable;

	/** Whether a failure to replace the current transport has been logged. */
	private boolean warned;

	/**
	 * Connects.
	 * @param sources creates a source for each period with open connections; null if the
	 * client follows the primary itself
	 * @param opener opens a transport to the primary of a term
	 * @param timeout the command timeout
	 * @throws StoreException if the primary is unknown or cannot be reached
	 */
	public TransportSupervisor(@Nullable Supplier<PrimarySource> sources,
			Function<@Nullable RedisNode, RedisTransport> opener, Duration timeout) {
		this.sources = sources;
		this.opener = opener;
		this.timeout = timeout;
		this.worker = BackgroundTasks.executor((sources != null) ? "failover" : "connect");
		PrimaryRoute first = open();
		this.server = new Server(first.transport().cluster(), first.transport().pipelines(),
				first.transport().maxCalls(), first.transport().address());
		runOnWorker(() -> adopt(first));
	}

	/** Closes the connections, and waits for that, since a checkpoint may follow. */
	public void suspend() {
		runOnWorker(() -> {
			if (this.state == State.RUNNING) {
				moveTo(State.SUSPENDED, null);
			}
		});
	}

	/**
	 * Connects and subscribes again, and waits for both. If Redis is unavailable, the
	 * next command or heartbeat tries again.
	 */
	public void resume() {
		if (this.state == State.SUSPENDED) {
			runOnWorker(() -> {
				// A temporary transport continues as the permanent one.
				moveTo(State.RUNNING, this.route);
				connectIfRunning(Level.WARN);
			});
			RevocableSubscription current = this.subscription;
			if (current != null && this.active != null) {
				current.awaitOutcome(this.timeout);
			}
		}
	}

	/** Returns whether a command can be sent without opening a connection for it. */
	public boolean isConnected() {
		return this.active != null;
	}

	@Override
	public void close() {
		runOnWorker(() -> moveTo(State.CLOSED, null));
		this.worker.shutdown();
	}

	private void moveTo(State next, @Nullable PrimaryRoute to) {
		if (this.state == State.CLOSED) {
			return;
		}
		PrimaryRoute from = this.route;
		boolean sameTransport = next == this.state && from != null && to != null && from.transport() == to.transport();
		this.state = next;
		this.route = to;
		this.active = (next == State.RUNNING) ? to : null;
		RevocableSubscription current = this.subscription;
		if (current != null && !sameTransport) {
			install(current.revoke());
		}
		if (from != null && to == null) {
			disconnect(from);
		}
		this.worker.allowCoreThreadTimeOut(this.background == null);
	}

	/** Changes no state, so that the first attempt can run on the calling thread. */
	private PrimaryRoute open() {
		PrimarySource source = PrimarySource.configured();
		try {
			source = (this.sources != null) ? this.sources.get() : source;
			source.start(() -> submit(this::advance));
			Term term = source.current();
			return new PrimaryRoute(this.opener.apply(term.primary()), term, source);
		}
		catch (RuntimeException ex) {
			source.close();
			throw (ex instanceof StoreException failure) ? RedisErrors.unusable(failure) : ex;
		}
	}

	private void adopt(PrimaryRoute opened) {
		if (this.sources != null) {
			this.background = new BackgroundTasks(opened.transport(), this.timeout, this::submit, this::reconnect);
		}
		moveTo(this.state, opened);
		// The term may have ended while the transport was being opened.
		submit(this::advance);
	}

	private void connectIfRunning(Level failureLevel) {
		try {
			if (this.state == State.RUNNING && this.route == null) {
				adopt(open());
			}
		}
		catch (RuntimeException ex) {
			logger.atLevel(failureLevel)
				.log("Could not reconnect to Redis at {} when the application started again. Locks are"
						+ " unavailable there until a later attempt succeeds. {}", address(), ex.getMessage());
		}
	}

	private void disconnect(PrimaryRoute from) {
		BackgroundTasks tasks = this.background;
		this.background = null;
		this.warned = false;
		failDeferred(closedError());
		from.source().close();
		if (tasks != null) {
			tasks.closeAll();
		}
		else {
			from.transport().close();
		}
	}

	@Override
	void defer(Deferred command) {
		if (!submit(() -> enqueue(command))) {
			command.failure().accept(closedError());
		}
	}

	private void enqueue(Deferred command) {
		if (this.state == State.CLOSED) {
			command.failure().accept(closedError());
		}
		else if (command.wanted().getAsBoolean()) {
			this.deferred.add(command);
			try {
				if (this.route == null) {
					adopt(open());
				}
			}
			catch (RuntimeException ex) {
				failDeferred(RedisErrors.notSent(ex, address()));
			}
			this.pending.add(command.wanted());
			if (this.pending.size() == 1) {
				schedule(this::disconnectIfIdle, IDLE_CHECK);
			}
			advance();
		}
	}

	private void disconnectIfIdle() {
		this.pending.removeIf((wanted) -> !wanted.getAsBoolean());
		if (!this.pending.isEmpty()) {
			schedule(this::disconnectIfIdle, IDLE_CHECK);
		}
		else if (this.state == State.SUSPENDED) {
			moveTo(State.SUSPENDED, null);
		}
	}

	/** Moves to the current term, and sends the commands that have waited for it. */
	private void advance() {
		PrimaryRoute current = this.route;
		if (current != null) {
			enter(current.source().current(), current);
			current = this.route;
		}
		while (current != null && current.isUsable() && !this.deferred.isEmpty()) {
			this.deferred.remove().send(current);
		}
	}

	private void enter(Term term, PrimaryRoute from) {
		if (term == from.term() || term == this.unreachable || term.paused()) {
			return;
		}
		if (Objects.equals(term.primary(), from.term().primary())) {
			moveTo(this.state, new PrimaryRoute(from.transport(), term, from.source()));
			return;
		}
		try {
			replace(from, term, Duration.ZERO);
		}
		catch (RuntimeException ex) {
			logger.debug("Could not connect to the new Redis primary {}", term.primary(), ex);
			this.unreachable = term;
			schedule(() -> {
				this.unreachable = null;
				advance();
			}, RETRY_DELAY);
			failDeferred(RedisErrors.notSent(ex, from.transport().address()));
		}
	}

	/**
	 * Opens new connections within the same term. Running commands can still complete,
	 * because the new connections may lead to the same data as the old ones.
	 */
	private void reconnect(RedisTransport outdated, String reason) {
		PrimaryRoute from = this.route;
		if (from != null && from.transport() == outdated && from.isUsable()) {
			try {
				replace(from, from.term(), this.timeout);
				logger.info("Replaced the connections to Redis at {}, because {}", outdated.address(), reason);
			}
			catch (RuntimeException ex) {
				logger.atLevel(this.warned ? Level.DEBUG : Level.WARN)
					.log("Could not replace the connections to Redis at {}, although {}. Locks continue to use the"
							+ " existing connections. If they lead to a former primary, stop that server. {}",
							outdated.address(), reason, ex.getMessage());
				this.warned = true;
			}
		}
	}

	private void replace(PrimaryRoute from, Term term, Duration closeDelay) {
		RedisTransport opened = BackgroundTasks.open(() -> this.opener.apply(term.primary()), this.timeout,
				() -> from.source().current() == term && this.waitingCallers.get() == 0);
		Objects.requireNonNull(this.background).replace(opened, closeDelay);
		this.warned = false;
		moveTo(this.state, new PrimaryRoute(opened, term, from.source()));
	}

	private void failDeferred(StoreException failure) {
		while (!this.deferred.isEmpty()) {
			this.deferred.remove().failure().accept(failure);
		}
	}

	private static StoreException closedError() {
		return StoreFailures.closed("The lock store is closed.", false);
	}

	@Override
	public void demoted() {
		PrimaryRoute replica = this.active;
		if (replica != null && this.sources != null && this.demoted.compareAndSet(false, true)) {
			submit(() -> {
				reconnect(replica.transport(), "the server is a replica");
				schedule(() -> this.demoted.set(false), REPLACEMENT_INTERVAL);
			});
		}
	}

	/** Also completes a {@link #resume} that could not connect. */
	@Override
	public void ping() {
		if (!ifActive(RedisTransport::ping)) {
			submit(() -> connectIfRunning(Level.DEBUG));
		}
	}

	@Override
	public void subscribe(byte[] channel, Subscriber subscriber) {
		submit(() -> install(new RevocableSubscription(channel, subscriber)));
	}

	private void install(RevocableSubscription next) {
		this.subscription = next;
		ifActive(next::open);
	}

	private boolean submit(Runnable task) {
		return schedule(task, Duration.ZERO);
	}

	private boolean schedule(Runnable task, Duration delay) {
		try {
			this.worker.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
			return true;
		}
		catch (RejectedExecutionException ex) {
			return false;
		}
	}

	/** Every task of the worker ends within a few connect timeouts. */
	private void runOnWorker(Runnable task) {
		this.waitingCallers.incrementAndGet();
		try {
			Futures.join(CompletableFuture.runAsync(task, this.worker));
		}
		catch (RejectedExecutionException ex) {
			logger.debug("The lock store is already closed", ex);
		}
		finally {
			this.waitingCallers.decrementAndGet();
		}
	}

	@Override
	@Nullable PrimaryRoute active() {
		return this.active;
	}

	@Override
	Server server() {
		return this.server;
	}

	private enum State {

		RUNNING, SUSPENDED, CLOSED

	}

}
