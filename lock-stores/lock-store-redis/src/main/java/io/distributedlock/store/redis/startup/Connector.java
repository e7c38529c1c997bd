package io.distributedlock.store.redis.startup;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

import io.distributedlock.concurrent.ThreadRecovery;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.DaemonThreads;
import io.distributedlock.spi.internal.StoreFailures;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the connection of a store, and repeats the startup in the background until there
 * is one (rule R17).
 * <p>
 * Safe because commands can use only {@code connection}, which is set at most once, after
 * all checks have passed. Only the current {@code worker} sets it, under the monitor that
 * {@link #stopWorker} also takes. A stopped store therefore either sees the connection or
 * never receives it, in which case the worker closes it. No I/O runs under the monitor.
 */
public final class Connector {

	private static final Logger logger = LoggerFactory.getLogger(Connector.class);

	private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

	private static final Duration LOG_INTERVAL = Duration.ofMinutes(1);

	/** Exceeds the default connect timeout of Jedis, which ignores interrupts. */
	private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

	private final Supplier<StoreConnection> startup;

	private final CompletableFuture<StoreConnection> connected = new CompletableFuture<>();

	private volatile @Nullable StoreConnection connection;

	/** Never null while {@code connection} is null. */
	private volatile @Nullable StoreException failure;

	private volatile boolean deferred;

	private volatile long loggedAt;

	private @Nullable Thread worker;

	private boolean closed;

	/**
	 * Runs the startup once, and continues in the background if Redis is unavailable.
	 * @throws StoreException if the startup finds a configuration error
	 */
	public Connector(Supplier<StoreConnection> startup) {
		this.startup = startup;
		try {
			this.connection = startup.get();
			this.connected.complete(this.connection);
		}
		catch (StoreException ex) {
			if (!ex.isRetryable()) {
				throw ex;
			}
			this.failure = ex;
			this.deferred = ex instanceof DeferredStartupException;
			logger.warn("The application starts although Redis is unavailable. The lock store retries every second,"
					+ " and grants no lock until it has connected. {}", ex.getMessage());
			resume();
		}
	}

	/** Returns the connection, or null if the startup has not succeeded yet. */
	public @Nullable StoreConnection connection() {
		return this.connection;
	}

	/** Returns the exception for a command that found no connection. */
	public StoreException failure() {
		StoreException cause = Objects.requireNonNull(this.failure);
		return StoreFailures.reworded(StoreFailures.asNotExecuted(cause),
				"The Redis lock store has not completed its startup. " + cause.getMessage(), cause.getCause());
	}

	/** Returns whether the startup waits only for writes or for the Sentinels. */
	public boolean isDeferred() {
		return this.connection == null
				&& (this.failure instanceof DeferredStartupException || this.deferred && failure().isRetryable());
	}

	/** Runs an action now, or on the worker as soon as there is a connection. */
	public void whenConnected(Consumer<StoreConnection> action) {
		this.connected.thenAccept(action);
	}

	public void suspend() {
		stopWorker(false);
		ifConnected((current) -> current.transport().suspend());
	}

	public void resume() {
		startWorker();
		ifConnected((current) -> current.transport().resume());
	}

	public void close() {
		stopWorker(true);
		ifConnected(StoreConnection::close);
	}

	private void ifConnected(Consumer<StoreConnection> action) {
		StoreConnection current = this.connection;
		if (current != null) {
			action.accept(current);
		}
	}

	private synchronized void startWorker() {
		if (this.connection == null && this.worker == null && !this.closed) {
			this.worker = DaemonThreads.create(ThreadRecovery.restarting(this::retry, () -> !isWorker()),
					"distributed-lock-redis-startup");
			this.worker.start();
		}
	}

	private void stopWorker(boolean close) {
		Thread former;
		synchronized (this) {
			this.closed |= close;
			former = this.worker;
			this.worker = null;
		}
		if (former != null) {
			former.interrupt();
			try {
				former.join(STOP_TIMEOUT.toMillis());
			}
			catch (InterruptedException ex) {
				Thread.currentThread().interrupt();
			}
		}
	}

	// The loop does not rely on the interrupt, because a client can clear it.
	private void retry() {
		while (this.connection == null && isWorker()) {
			try {
				Thread.sleep(RETRY_DELAY.toMillis());
				adopt(this.startup.get());
			}
			catch (InterruptedException ex) {
				Thread.currentThread().interrupt();
				return;
			}
			catch (Throwable ex) {
				failed((ex instanceof StoreException known) ? known : StoreFailures.notExecuted(ex.toString(), ex));
			}
		}
	}

	private synchronized boolean isWorker() {
		return this.worker == Thread.currentThread();
	}

	private void adopt(StoreConnection opened) {
		synchronized (this) {
			if (isWorker()) {
				this.connection = opened;
			}
		}
		if (this.connection != opened) {
			opened.close();
			return;
		}
		logger.info("The lock store has connected to Redis at {}", opened.transport().address());
		this.connected.complete(opened);
	}

	// A later outage must not hide a configuration error, or it would allow local locks.
	private void failed(StoreException next) {
		logger.debug("The startup of the Redis lock store failed again", next);
		StoreException last = Objects.requireNonNull(this.failure);
		if (!isWorker() || (next.isRetryable() && !last.isRetryable())) {
			return;
		}
		this.failure = next;
		if (!next.isRetryable() && (last.isRetryable() || System.nanoTime() - this.loggedAt > LOG_INTERVAL.toNanos())) {
			this.loggedAt = System.nanoTime();
			logger.error(
					"A startup check of the Redis lock store failed. All of its locks fail, even with"
							+ " on-outage = local, until the check passes. It is repeated every second. {}",
					next.getMessage());
		}
	}

}
