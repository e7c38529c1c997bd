package io.distributedlock.store.redis.client;

import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;

import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.store.redis.client.PrimarySource.Term;
import io.distributedlock.store.redis.protocol.RedisErrors;
import io.distributedlock.store.redis.protocol.ScriptText;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import org.springframework.data.redis.connection.RedisNode;

/**
 * Follows the primary (rule R16). It replaces the whole transport, and so every
 * connection of any client, when the {@link PrimarySource} names another server, when the
 * server has become a replica, or when its host name has moved to another address. Lock
 * commands wait while a replica is being promoted and until the new primary is connected.
 * <p>
 * Safe because all state changes on the single worker thread. Other threads read only
 * {@code route}, which checks its term before a command is sent and again when the reply
 * arrives. A slow worker can therefore delay a command, but cannot let a former primary
 * confirm it.
 */
public final class FailoverTransport implements RedisTransport {

	private static final Logger logger = LoggerFactory.getLogger(FailoverTransport.class);

	private static final Duration RETRY_DELAY = Duration.ofMillis(200);

	/** The minimum time between replacements that errors of the server cause. */
	private static final Duration REPLACEMENT_INTERVAL = Duration.ofSeconds(1);

	private static final Duration LOOKUP_INTERVAL = Duration.ofSeconds(2);

	private final PrimarySource source;

	private final Function<@Nullable RedisNode, RedisTransport> opener;

	private final Duration timeout;

	private final ScheduledThreadPoolExecutor worker = executor("failover");

	/** Closes former transports and resolves names. Neither may delay the worker. */
	private final ScheduledThreadPoolExecutor background = executor("background");

	/** Former transports. The thread that removes one closes it. */
	private final Set<RedisTransport> retired = ConcurrentHashMap.newKeySet();

	private final AtomicBoolean demoted = new AtomicBoolean();

	private final Queue<Waiting> waiting = new ArrayDeque<>();

	private @Nullable RevocableSubscription subscription;

	/** The term whose primary could not be reached in the last {@link #RETRY_DELAY}. */
	private @Nullable Term unreachable;

	private final HostAddresses addresses = new HostAddresses();

	/** Whether a failure to replace the current transport has been logged. */
	private boolean warned;

	private boolean closed;

	private volatile PrimaryRoute route;

	private FailoverTransport(PrimarySource source, Function<@Nullable RedisNode, RedisTransport> opener,
			Duration timeout) {
		this.source = source;
		this.opener = opener;
		this.timeout = timeout;
		Term term = source.current();
		this.route = new PrimaryRoute(opener.apply(term.primary()), term, source);
	}

	/**
	 * Connects to the primary.
	 * @param source knows the primary; closed with the transport
	 * @param opener opens a transport to the primary of a term
	 * @param timeout the command timeout
	 * @throws StoreException if the primary is unknown or cannot be reached
	 */
	public static RedisTransport open(PrimarySource source, Function<@Nullable RedisNode, RedisTransport> opener,
			Duration timeout) {
		CompletableFuture<FailoverTransport> opened = new CompletableFuture<>();
		try {
			source.start(() -> opened.thenAccept((transport) -> transport.submit(transport::advance)));
			FailoverTransport transport = new FailoverTransport(source, opener, timeout);
			opened.complete(transport);
			transport.startLookups();
			return transport;
		}
		catch (RuntimeException ex) {
			source.close();
			throw ex;
		}
	}

	private static ScheduledThreadPoolExecutor executor(String name) {
		ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(1, (task) -> {
			Thread thread = new Thread(task, "distributed-lock-redis-" + name);
			thread.setDaemon(true);
			return thread;
		});
		executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
		return executor;
	}

	private boolean submit(Runnable task) {
		try {
			this.worker.execute(task);
			return true;
		}
		catch (RejectedExecutionException ex) {
			return false;
		}
	}

	@Override
	public void run(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments,
			BooleanSupplier wanted, BiConsumer<@Nullable List<byte[]>, @Nullable Throwable> answer) {
		Consumer<PrimaryRoute> command = (to) -> to.transport()
			.run(script, withSource, keys, arguments, wanted, to.guard(answer));
		if (!sendNow(command)) {
			sendLater(new Waiting(wanted, command, (failure) -> answer.accept(null, failure)));
		}
	}

	@Override
	public void runForBlockedCaller(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments,
			BooleanSupplier wanted, long deadline, BiConsumer<@Nullable List<byte[]>, @Nullable Throwable> answer) {
		PrimaryRoute current = this.route;
		if (current.isUsable()) {
			current.transport()
				.runForBlockedCaller(script, withSource, keys, arguments, wanted, deadline, current.guard(answer));
		}
		else {
			run(script, withSource, keys, arguments, wanted, answer);
		}
	}

	@Override
	public void runAndWait(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments,
			ReplicatedAnswer answer) {
		Consumer<PrimaryRoute> command = (to) -> to.transport()
			.runAndWait(script, withSource, keys, arguments, to.guard(answer));
		if (!sendNow(command)) {
			sendLater(new Waiting(answer::wanted, command, (failure) -> answer.script(null, failure)));
		}
	}

	private boolean sendNow(Consumer<PrimaryRoute> command) {
		PrimaryRoute current = this.route;
		if (!current.isUsable()) {
			return false;
		}
		command.accept(current);
		return true;
	}

	private void sendLater(Waiting command) {
		boolean accepted = submit(() -> {
			this.waiting.add(command);
			advance();
		});
		if (!accepted) {
			command.failure().accept(closedError());
		}
	}

	/**
	 * Moves to the current term, and sends the commands that have waited for it.
	 */
	private void advance() {
		if (this.closed) {
			failWaiting(closedError());
			return;
		}
		Term term = this.source.current();
		if (term != this.route.term() && term != this.unreachable && !term.paused()) {
			enter(term);
		}
		PrimaryRoute current = this.route;
		while (!this.waiting.isEmpty() && current.isUsable()) {
			this.waiting.remove().send(current);
		}
	}

	private void enter(Term term) {
		if (Objects.equals(term.primary(), this.route.term().primary())) {
			this.route = new PrimaryRoute(this.route.transport(), term, this.source);
			return;
		}
		try {
			replace(term, Duration.ZERO);
		}
		catch (RuntimeException ex) {
			logger.debug("Could not connect to the new Redis primary {}", term.primary(), ex);
			this.unreachable = term;
			this.worker.schedule(() -> {
				this.unreachable = null;
				advance();
			}, RETRY_DELAY.toNanos(), TimeUnit.NANOSECONDS);
			failWaiting(RedisErrors.notSent(ex, address()));
		}
	}

	/**
	 * Opens new connections within the same term. Running commands can still complete,
	 * because the new connections may lead to the same data as the old ones.
	 */
	private void reconnect(RedisTransport outdated, String reason) {
		PrimaryRoute current = this.route;
		if (!this.closed && current.transport() == outdated && current.isUsable()) {
			try {
				replace(current.term(), this.timeout);
				logger.info("Replaced the connections to Redis at {}, because {}", address(), reason);
			}
			catch (RuntimeException ex) {
				logger.atLevel(this.warned ? Level.DEBUG : Level.WARN)
					.log("Could not replace the connections to Redis at {}, although {}. Locks continue to use the"
							+ " existing connections. If they lead to a former primary, stop that server. {}",
							address(), reason, ex.getMessage());
				this.warned = true;
			}
		}
	}

	private void replace(Term term, Duration closeDelay) {
		RedisTransport former = this.route.transport();
		RedisTransport opened = this.opener.apply(term.primary());
		this.route = new PrimaryRoute(opened, term, this.source);
		this.addresses.reconnected();
		this.warned = false;
		this.retired.add(former);
		this.background.execute(this::lookUp);
		this.background.schedule(() -> closeRetired(former), closeDelay.toNanos(), TimeUnit.NANOSECONDS);
		if (this.subscription != null) {
			this.subscription = this.subscription.revoke();
			this.subscription.open(opened);
		}
	}

	private void closeRetired(RedisTransport transport) {
		if (this.retired.remove(transport)) {
			transport.close();
		}
	}

	private void failWaiting(StoreException failure) {
		while (!this.waiting.isEmpty()) {
			this.waiting.remove().failure().accept(failure);
		}
	}

	private static StoreException closedError() {
		return StoreFailures.notExecuted("The lock store is closed.", null);
	}

	/**
	 * Waits for the first lookup, because it tells which addresses are connected. A later
	 * one could already return the addresses of another server.
	 */
	private void startLookups() {
		CompletableFuture.runAsync(this::lookUp, this.background)
			.completeOnTimeout(null, this.timeout.toNanos(), TimeUnit.NANOSECONDS)
			.join();
		this.background.scheduleWithFixedDelay(this::lookUp, LOOKUP_INTERVAL.toNanos(), LOOKUP_INTERVAL.toNanos(),
				TimeUnit.NANOSECONDS);
	}

	private void lookUp() {
		RedisTransport transport = this.route.transport();
		try {
			Set<InetAddress> resolved = transport.resolve();
			if (!resolved.isEmpty()) {
				submit(() -> compareAddresses(transport, resolved));
			}
		}
		catch (RuntimeException ex) {
			logger.debug("Could not resolve the host name of Redis at {}", address(), ex);
		}
	}

	private void compareAddresses(RedisTransport transport, Set<InetAddress> resolved) {
		if (transport == this.route.transport() && this.addresses.hasMoved(resolved, System.nanoTime())) {
			reconnect(transport, "the host name now resolves to " + resolved);
		}
	}

	@Override
	public void demoted() {
		RedisTransport replica = this.route.transport();
		if (this.demoted.compareAndSet(false, true)) {
			submit(() -> {
				reconnect(replica, "the server is a replica");
				this.worker.schedule(() -> this.demoted.set(false), REPLACEMENT_INTERVAL.toNanos(),
						TimeUnit.NANOSECONDS);
			});
		}
	}

	@Override
	public void suspect() {
		sendNow((current) -> current.transport().suspect());
	}

	@Override
	public StoreException timedOut(boolean sent) {
		return this.route.timedOut(sent);
	}

	@Override
	public void subscribe(byte[] channel, Subscriber subscriber) {
		submit(() -> {
			if (!this.closed) {
				this.subscription = new RevocableSubscription(channel, subscriber);
				this.subscription.open(this.route.transport());
			}
		});
	}

	/**
	 * Does not wait for a promotion: these scripts acquire no lock, and a failover should
	 * not make the startup fail.
	 */
	@Override
	public CompletableFuture<List<byte[]>> run(ScriptText script, boolean withSource, List<byte[]> keys,
			List<byte[]> arguments) {
		return this.route.transport().run(script, withSource, keys, arguments);
	}

	@Override
	public void publish(byte[] channel, byte[] message, Runnable taken) {
		this.route.transport().publish(channel, message, taken);
	}

	@Override
	public void resubscribe() {
		this.route.transport().resubscribe();
	}

	@Override
	public void ping() {
		this.route.transport().ping();
	}

	@Override
	public String info(String section) {
		return this.route.transport().info(section);
	}

	@Override
	public boolean cluster() {
		return this.route.transport().cluster();
	}

	@Override
	public boolean pipelines() {
		return this.route.transport().pipelines();
	}

	@Override
	public String address() {
		return this.route.transport().address();
	}

	/**
	 * Waits until the connections are closed, since a checkpoint of the JVM may follow.
	 */
	@Override
	public void close() {
		try {
			CompletableFuture.runAsync(() -> {
				this.closed = true;
				advance();
			}, this.worker).join();
		}
		catch (RejectedExecutionException ex) {
			return;
		}
		this.worker.shutdown();
		this.background.shutdown();
		this.source.close();
		this.route.transport().close();
		this.retired.forEach(this::closeRetired);
		this.background.shutdownNow();
	}

	private record Waiting(BooleanSupplier wanted, Consumer<PrimaryRoute> command, Consumer<StoreException> failure) {

		void send(PrimaryRoute route) {
			try {
				if (this.wanted.getAsBoolean()) {
					this.command.accept(route);
				}
			}
			catch (RuntimeException ex) {
				this.failure.accept(RedisErrors.translate(ex, route.transport().address()));
			}
		}

	}

}
