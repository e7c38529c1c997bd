package io.distributedlock.store.redis.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.store.redis.protocol.RedisErrors;
import io.distributedlock.store.redis.protocol.ScriptText;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A transport whose connections can be closed and opened again. While it is suspended, a
 * lock script opens a temporary connection, which is closed after the reply. Heartbeats,
 * messages and diagnostics do not open one.
 * <p>
 * Safe because all state changes on the single worker thread. Other threads read only
 * {@code active}. A command that reaches a transport that was just closed fails as it
 * does on any lost connection.
 */
public final class SuspendableTransport implements RedisTransport {

	private static final Logger logger = LoggerFactory.getLogger(SuspendableTransport.class);

	/** Long enough for a command that follows directly on a reply. */
	private static final Duration IDLE_CHECK = Duration.ofMillis(50);

	private final Supplier<RedisTransport> opener;

	private final Duration timeout;

	private final boolean cluster;

	private final boolean pipelines;

	private final String address;

	private final ScheduledThreadPoolExecutor worker = worker();

	/** For each command on the temporary connection, whether its reply is awaited. */
	private final List<BooleanSupplier> pending = new ArrayList<>();

	private State state = State.RUNNING;

	private @Nullable RedisTransport open;

	private @Nullable RevocableSubscription subscription;

	/** The same as {@code open} in the state RUNNING, otherwise null. */
	private volatile @Nullable RedisTransport active;

	/**
	 * Connects.
	 * @param opener opens a transport, each time one is needed
	 * @param timeout the command timeout
	 * @throws StoreException if Redis cannot be reached
	 */
	public SuspendableTransport(Supplier<RedisTransport> opener, Duration timeout) {
		RedisTransport first = opener.get();
		this.opener = opener;
		this.timeout = timeout;
		this.cluster = first.cluster();
		this.pipelines = first.pipelines();
		this.address = first.address();
		this.open = first;
		this.active = first;
	}

	private static ScheduledThreadPoolExecutor worker() {
		ScheduledThreadPoolExecutor worker = new ScheduledThreadPoolExecutor(1, (task) -> {
			Thread thread = new Thread(task, "distributed-lock-redis-connect");
			thread.setDaemon(true);
			return thread;
		});
		worker.setKeepAliveTime(1, TimeUnit.SECONDS);
		worker.allowCoreThreadTimeOut(true);
		return worker;
	}

	/**
	 * Closes the connections, and waits until they are closed.
	 */
	public void suspend() {
		runOnWorker(() -> moveTo(State.SUSPENDED));
	}

	/**
	 * Connects and subscribes again, and waits for both. If Redis is unavailable, the
	 * next command or heartbeat tries again.
	 */
	public void resume() {
		runOnWorker(() -> {
			if (this.state == State.SUSPENDED) {
				moveTo(State.RUNNING);
				try {
					connect();
					if (this.subscription != null) {
						this.subscription.awaitOutcome(this.timeout);
					}
				}
				catch (RuntimeException ex) {
					logger.warn(
							"Could not reconnect to Redis at {} when the application started again. Locks are"
									+ " unavailable there until a later attempt succeeds. {}",
							this.address, ex.getMessage());
				}
			}
		});
	}

	@Override
	public void close() {
		runOnWorker(() -> moveTo(State.CLOSED));
		this.worker.shutdown();
	}

	private void moveTo(State next) {
		if (this.state != next && this.state != State.CLOSED) {
			this.state = next;
			this.active = null;
			if (this.subscription != null) {
				this.subscription = this.subscription.revoke();
			}
			// A temporary connection continues as the permanent one.
			if (next != State.RUNNING) {
				disconnect();
			}
		}
	}

	private RedisTransport connect() {
		if (this.state == State.CLOSED) {
			throw StoreFailures.notExecuted("The lock store is closed.", null);
		}
		RedisTransport transport = (this.open != null) ? this.open : this.opener.get();
		this.open = transport;
		if (this.state == State.RUNNING && this.active == null) {
			this.active = transport;
			if (this.subscription != null) {
				this.subscription.open(transport);
			}
		}
		return transport;
	}

	private void disconnect() {
		RedisTransport transport = this.open;
		this.open = null;
		if (transport != null) {
			transport.close();
		}
	}

	private void connectAndSend(BooleanSupplier wanted, Consumer<RedisTransport> command,
			Consumer<StoreException> failure) {
		boolean accepted = submit(() -> {
			try {
				if (wanted.getAsBoolean()) {
					RedisTransport transport = connect();
					keepOpenWhile(wanted);
					command.accept(transport);
				}
			}
			catch (RuntimeException ex) {
				failure.accept(RedisErrors.translate(ex, this.address));
			}
		});
		if (!accepted) {
			failure.accept(StoreFailures.notExecuted("The lock store is closed.", null));
		}
	}

	private void keepOpenWhile(BooleanSupplier wanted) {
		this.pending.add(wanted);
		if (this.pending.size() == 1) {
			scheduleIdleCheck();
		}
	}

	private void scheduleIdleCheck() {
		this.worker.schedule(() -> {
			this.pending.removeIf((wanted) -> !wanted.getAsBoolean());
			if (!this.pending.isEmpty()) {
				scheduleIdleCheck();
			}
			else if (this.state == State.SUSPENDED) {
				disconnect();
			}
		}, IDLE_CHECK.toNanos(), TimeUnit.NANOSECONDS);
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

	/** Every task of the worker ends within a few command timeouts. */
	private void runOnWorker(Runnable task) {
		try {
			CompletableFuture.runAsync(task, this.worker).join();
		}
		catch (RejectedExecutionException ex) {
			logger.debug("The lock store is already closed", ex);
		}
	}

	private void ifActive(Consumer<RedisTransport> action) {
		RedisTransport transport = this.active;
		if (transport != null) {
			action.accept(transport);
		}
	}

	private RedisTransport requireActive() {
		RedisTransport transport = this.active;
		if (transport == null) {
			throw StoreFailures
				.notExecutedRetryable("The lock store is not connected to Redis at " + this.address + ".", null);
		}
		return transport;
	}

	@Override
	public void run(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments,
			BooleanSupplier wanted, BiConsumer<@Nullable List<byte[]>, @Nullable Throwable> answer) {
		RedisTransport transport = this.active;
		if (transport != null) {
			transport.run(script, withSource, keys, arguments, wanted, answer);
		}
		else {
			connectAndSend(wanted, (opened) -> opened.run(script, withSource, keys, arguments, wanted, answer),
					(failure) -> answer.accept(null, failure));
		}
	}

	@Override
	public void runForBlockedCaller(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments,
			BooleanSupplier wanted, long deadline, BiConsumer<@Nullable List<byte[]>, @Nullable Throwable> answer) {
		RedisTransport transport = this.active;
		if (transport != null) {
			transport.runForBlockedCaller(script, withSource, keys, arguments, wanted, deadline, answer);
		}
		else {
			run(script, withSource, keys, arguments, wanted, answer);
		}
	}

	@Override
	public void runAndWait(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments,
			ReplicatedAnswer answer) {
		RedisTransport transport = this.active;
		if (transport != null) {
			transport.runAndWait(script, withSource, keys, arguments, answer);
		}
		else {
			connectAndSend(answer::wanted, (opened) -> opened.runAndWait(script, withSource, keys, arguments, answer),
					(failure) -> answer.script(null, failure));
		}
	}

	@Override
	public CompletableFuture<List<byte[]>> run(ScriptText script, boolean withSource, List<byte[]> keys,
			List<byte[]> arguments) {
		return requireActive().run(script, withSource, keys, arguments);
	}

	@Override
	public String info(String section) {
		return requireActive().info(section);
	}

	@Override
	public void subscribe(byte[] channel, Subscriber subscriber) {
		submit(() -> {
			this.subscription = new RevocableSubscription(channel, subscriber);
			ifActive(this.subscription::open);
		});
	}

	/**
	 * Also completes a {@link #resume} that could not connect.
	 */
	@Override
	public void ping() {
		RedisTransport transport = this.active;
		if (transport != null) {
			transport.ping();
		}
		else {
			submit(this::reconnectIfRunning);
		}
	}

	private void reconnectIfRunning() {
		try {
			if (this.state == State.RUNNING) {
				connect();
			}
		}
		catch (RuntimeException ex) {
			logger.debug("Redis at {} is still unavailable", this.address, ex);
		}
	}

	@Override
	public void publish(byte[] channel, byte[] message, Runnable taken) {
		ifActive((transport) -> transport.publish(channel, message, taken));
	}

	@Override
	public void resubscribe() {
		ifActive(RedisTransport::resubscribe);
	}

	@Override
	public void suspect() {
		ifActive(RedisTransport::suspect);
	}

	@Override
	public void demoted() {
		ifActive(RedisTransport::demoted);
	}

	@Override
	public StoreException timedOut(boolean sent) {
		RedisTransport transport = this.active;
		return (transport != null) ? transport.timedOut(sent) : RedisTransport.super.timedOut(sent);
	}

	@Override
	public boolean cluster() {
		return this.cluster;
	}

	@Override
	public boolean pipelines() {
		return this.pipelines;
	}

	@Override
	public String address() {
		return this.address;
	}

	private enum State {

		RUNNING, SUSPENDED, CLOSED

	}

}
