package io.distributedlock.store.redis.sentinel;

import java.net.InetAddress;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import io.distributedlock.concurrent.ThreadRecovery;
import io.distributedlock.store.redis.client.RedisTransport;
import io.distributedlock.store.redis.protocol.RedisErrors;
import io.distributedlock.store.redis.sentinel.ServerStatus.Role;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.data.redis.connection.RedisNode;

/**
 * Queries one server while the Sentinels disagree about it. They cannot supply its
 * status, because the Sentinels that name it may be gone.
 * <p>
 * The thread that removes the transport from its reference closes it, so
 * {@link #disconnect} can run concurrently with a query.
 */
final class ServerMonitor implements Runnable {

	private static final Logger logger = LoggerFactory.getLogger(ServerMonitor.class);

	private static final Duration INTERVAL = Duration.ofMillis(500);

	private static final Pattern RUN_ID = Pattern.compile("^run_id:(\\w+)", Pattern.MULTILINE);

	private final RedisNode server;

	private final Function<RedisNode, RedisTransport> opener;

	private final BiConsumer<RedisNode, ServerStatus> listener;

	private final AtomicReference<@Nullable RedisTransport> transport = new AtomicReference<>();

	private final CountDownLatch stopped = new CountDownLatch(1);

	ServerMonitor(RedisNode server, Function<RedisNode, RedisTransport> opener,
			BiConsumer<RedisNode, ServerStatus> listener) {
		this.server = server;
		this.opener = opener;
		this.listener = listener;
	}

	@Override
	public void run() {
		ThreadRecovery.restarting(this::monitor, this::isStopped).run();
	}

	private void monitor() {
		try {
			do {
				check();
			}
			while (!this.stopped.await(INTERVAL.toNanos(), TimeUnit.NANOSECONDS));
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
		finally {
			disconnect();
		}
	}

	/**
	 * A failure to connect is reported even after {@link #stop}, because a connect
	 * timeout can take longer than one attempt of a deferred startup.
	 */
	private void check() {
		RedisTransport current = this.transport.get();
		try {
			if (current == null && !isStopped()) {
				current = this.opener.apply(this.server);
				this.transport.set(current);
			}
		}
		catch (RuntimeException ex) {
			this.listener.accept(this.server, statusAfter(ex));
			return;
		}
		if (current != null) {
			ServerStatus status = query(current);
			if (!isStopped()) {
				this.listener.accept(this.server, status);
			}
		}
	}

	private ServerStatus query(RedisTransport current) {
		try {
			Role role = current.info("replication").contains("role:slave") ? Role.REPLICA : Role.PRIMARY;
			Matcher id = RUN_ID.matcher(current.info("server"));
			return new ServerStatus(role, id.find() ? id.group(1) : resolvedAddress(current));
		}
		catch (RuntimeException ex) {
			if (statusAfter(ex).role() == Role.PRIMARY) {
				return new ServerStatus(Role.PRIMARY, resolvedAddress(current));
			}
			disconnect();
			return ServerStatus.UNREACHABLE;
		}
	}

	/** A server that replies with an error may work for other commands or instances. */
	private ServerStatus statusAfter(RuntimeException error) {
		logger.debug("Could not query Redis at {}", this.server, error);
		return RedisErrors.of(error).isAnswer() ? new ServerStatus(Role.PRIMARY, null) : ServerStatus.UNREACHABLE;
	}

	/** Identifies a server whose user may not run {@code INFO}. */
	private @Nullable String resolvedAddress(RedisTransport current) {
		try {
			return current.resolve()
				.stream()
				.map(InetAddress::getHostAddress)
				.min(String::compareTo)
				.map((host) -> host + ":" + this.server.getPort())
				.orElse(null);
		}
		catch (RuntimeException ex) {
			logger.debug("Could not resolve the host name of Redis at {}", this.server, ex);
			return null;
		}
	}

	private boolean isStopped() {
		return this.stopped.getCount() == 0;
	}

	/** Stops without blocking. The thread of the monitor closes the transport. */
	void stop() {
		this.stopped.countDown();
	}

	void disconnect() {
		RedisTransport current = this.transport.getAndSet(null);
		if (current != null) {
			current.close();
		}
	}

}
