package io.distributedlock.store.redis.client;

import java.net.InetAddress;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

import io.distributedlock.concurrent.ThreadRecovery;
import io.distributedlock.spi.internal.DaemonThreads;
import io.distributedlock.spi.internal.StoreFailures;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves the host name and closes former transports, because neither may delay the
 * worker of the {@link TransportSupervisor}. Only that worker calls this class.
 */
final class BackgroundTasks {

	private static final Logger logger = LoggerFactory.getLogger(BackgroundTasks.class);

	/** A holder must reach a new primary before its pause ends. */
	private static final long LOOKUP_NANOS = Duration.ofMillis(500).toNanos();

	private final ScheduledThreadPoolExecutor executor = executor("background");

	/** Former transports. The thread that removes one closes it. */
	private final Set<RedisTransport> retired = ConcurrentHashMap.newKeySet();

	private final HostAddresses addresses = new HostAddresses();

	private final Executor worker;

	private final BiConsumer<RedisTransport, String> reconnect;

	private volatile RedisTransport current;

	/**
	 * Waits for the first lookup, because it shows which addresses are connected. A later
	 * one could already return the addresses of another server.
	 */
	BackgroundTasks(RedisTransport first, Duration timeout, Executor worker,
			BiConsumer<RedisTransport, String> reconnect) {
		this.current = first;
		this.worker = worker;
		this.reconnect = reconnect;
		CompletableFuture.runAsync(this::lookUp, this.executor)
			.completeOnTimeout(null, timeout.toNanos(), TimeUnit.NANOSECONDS)
			.join();
		this.executor.scheduleWithFixedDelay(this::lookUp, LOOKUP_NANOS, LOOKUP_NANOS, TimeUnit.NANOSECONDS);
	}

	static ScheduledThreadPoolExecutor executor(String name) {
		ScheduledThreadPoolExecutor executor = ThreadRecovery
			.scheduler(DaemonThreads.withCurrentValues(() -> "distributed-lock-redis-" + name));
		executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
		executor.setKeepAliveTime(1, TimeUnit.SECONDS);
		executor.allowCoreThreadTimeOut(true);
		return executor;
	}

	/**
	 * Opens a transport on another thread, and waits only while it is needed. Otherwise,
	 * a server that hangs would delay the next failover by the connect timeout. A
	 * transport that opens too late is closed.
	 * @param opener opens the transport
	 * @param interval the time between evaluations of {@code needed}
	 * @param needed whether to continue waiting
	 * @return the transport
	 */
	static RedisTransport open(Supplier<RedisTransport> opener, Duration interval, BooleanSupplier needed) {
		CompletableFuture<RedisTransport> opening = CompletableFuture.supplyAsync(opener,
				(task) -> connectThread(task).start());
		while (!opening.handle((opened, failure) -> true)
			.completeOnTimeout(false, interval.toNanos(), TimeUnit.NANOSECONDS)
			.join()) {
			if (!needed.getAsBoolean()) {
				opening.thenAccept(RedisTransport::close);
				throw StoreFailures.notExecutedRetryable("The connection attempt was cancelled, because the Redis"
						+ " primary changed or the application is stopping.", null);
			}
		}
		try {
			return opening.join();
		}
		catch (CompletionException ex) {
			throw (ex.getCause() instanceof RuntimeException cause) ? cause : ex;
		}
	}

	static Thread connectThread(Runnable task) {
		return DaemonThreads.create(task, "distributed-lock-redis-connect");
	}

	private void lookUp() {
		RedisTransport transport = this.current;
		try {
			Set<InetAddress> resolved = transport.resolve();
			this.worker.execute(() -> {
				if (transport == this.current && this.addresses.hasMoved(resolved, System.nanoTime())) {
					this.reconnect.accept(transport, "the host name now resolves to " + resolved);
				}
			});
		}
		catch (RuntimeException ex) {
			logger.debug("Could not resolve the host name of Redis at {}", transport.address(), ex);
		}
	}

	void replace(RedisTransport next, Duration closeDelay) {
		RedisTransport former = this.current;
		this.current = next;
		this.addresses.reconnected();
		this.retired.add(former);
		this.executor.execute(this::lookUp);
		this.executor.schedule(() -> closeRetired(former), closeDelay.toNanos(), TimeUnit.NANOSECONDS);
	}

	private void closeRetired(RedisTransport transport) {
		if (this.retired.remove(transport)) {
			transport.close();
		}
	}

	/** Closes the current transport and all former ones. */
	void closeAll() {
		this.executor.shutdown();
		this.current.close();
		this.retired.forEach(this::closeRetired);
		this.executor.shutdownNow();
	}

}
