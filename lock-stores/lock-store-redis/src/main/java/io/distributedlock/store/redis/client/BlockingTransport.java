package io.distributedlock.store.redis.client;

import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.store.redis.protocol.Answer;
import io.distributedlock.store.redis.protocol.RedisErrors;
import io.distributedlock.store.redis.protocol.ScriptText;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.data.redis.connection.RedisClusterConnection;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.ReturnType;

/**
 * Carries scripts over connections that block, on a few threads of its own. Commands may
 * overtake each other; the limit that each acquire carries makes that harmless.
 */
public final class BlockingTransport implements RedisTransport {

	private static final Logger logger = LoggerFactory.getLogger(BlockingTransport.class);

	private final BlockingClient client;

	private final Duration timeout;

	private final @Nullable ReplicaCalls replicaCalls;

	private final CommandThreads threads;

	private final @Nullable CallerConnections callerConnections;

	private volatile @Nullable BlockingSubscription subscription;

	public BlockingTransport(BlockingClient client, Duration timeout, @Nullable ReplicaCalls replicaCalls) {
		this.client = client;
		this.timeout = timeout;
		this.replicaCalls = replicaCalls;
		this.threads = new CommandThreads(client);
		try (RedisConnection connection = client.connections().getConnection()) {
			client.verify(connection);
			CallerConnections direct = client.callerConnections();
			this.callerConnections = (direct != null && direct.supports(connection.getNativeConnection())) ? direct
					: null;
			if (connection instanceof RedisClusterConnection) {
				this.threads.ping();
			}
		}
		catch (RuntimeException ex) {
			close();
			throw RedisErrors.translate(ex, client.address());
		}
	}

	@Override
	public boolean cluster() {
		return this.client.cluster();
	}

	@Override
	public boolean pipelines() {
		return false;
	}

	@Override
	public int maxCalls() {
		return this.client.parallelism();
	}

	@Override
	public String address() {
		return this.client.address();
	}

	@Override
	public void run(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments,
			BooleanSupplier wanted, BiConsumer<@Nullable List<byte[]>, @Nullable Throwable> answer) {
		try {
			this.threads.execute(keys.get(0), () -> {
				if (wanted.getAsBoolean()) {
					runNow(script, withSource, keys, arguments, wanted, answer);
				}
			});
		}
		catch (RejectedExecutionException ex) {
			answer.accept(null, StoreFailures.notExecuted("The lock store is closed.", ex));
		}
	}

	private void runNow(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments,
			BooleanSupplier wanted, BiConsumer<@Nullable List<byte[]>, @Nullable Throwable> answer) {
		List<byte[]> reply;
		try {
			reply = (this.callerConnections != null)
					? this.callerConnections.runWhenAvailable(script, withSource, keys, arguments, wanted)
					: this.client.execute(keys.get(0), () -> runOnFactory(script, withSource, keys, arguments));
		}
		catch (RuntimeException ex) {
			answer.accept(null, ex);
			return;
		}
		answer.accept(reply, null);
	}

	private List<byte[]> runOnFactory(ScriptText script, boolean withSource, List<byte[]> keys,
			List<byte[]> arguments) {
		byte[][] parameters = keys.toArray(new byte[keys.size() + arguments.size()][]);
		for (int i = 0; i < arguments.size(); i++) {
			parameters[keys.size() + i] = arguments.get(i);
		}
		ReturnType type = script.script().returnsString() ? ReturnType.VALUE : ReturnType.MULTI;
		try (RedisConnection connection = this.client.connections().getConnection()) {
			Object reply = withSource
					? connection.scriptingCommands().eval(script.source(), type, keys.size(), parameters)
					: connection.scriptingCommands().evalSha(script.digest(), type, keys.size(), parameters);
			return Answer.strings(reply);
		}
	}

	@Override
	public void runForBlockedCaller(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments,
			BooleanSupplier wanted, long deadline, BiConsumer<@Nullable List<byte[]>, @Nullable Throwable> answer) {
		CallerConnections connections = this.callerConnections;
		if (connections == null || !connections.run(script, withSource, keys, arguments, deadline, answer)) {
			run(script, withSource, keys, arguments, wanted, answer);
		}
	}

	@Override
	public void runAndWait(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments,
			ReplicatedAnswer answer) {
		ReplicaCalls calls = this.replicaCalls;
		if (calls == null) {
			throw new IllegalStateException("Waiting for replicas is not enabled.");
		}
		calls.run(script, withSource, keys, arguments, answer);
	}

	@Override
	public void publish(byte[] channel, byte[] message, Runnable taken) {
		try {
			this.threads.execute(null, () -> {
				try {
					publishNow(channel, message);
					taken.run();
				}
				catch (RuntimeException ex) {
					logger.debug("A message could not be published", ex);
				}
			});
		}
		catch (RejectedExecutionException ex) {
			logger.debug("A message was not published, since the lock store is closed", ex);
		}
	}

	private void publishNow(byte[] channel, byte[] message) {
		if (this.callerConnections != null) {
			this.callerConnections.publish(channel, message);
			return;
		}
		try (RedisConnection connection = this.client.connections().getConnection()) {
			connection.publish(channel, message);
		}
	}

	@Override
	public void subscribe(byte[] channel, Subscriber subscriber) {
		BlockingSubscription opened = new BlockingSubscription(this.client.listening(channel, subscriber), subscriber);
		this.subscription = opened;
		opened.start();
	}

	@Override
	public void resubscribe() {
		BlockingSubscription current = this.subscription;
		if (current != null) {
			current.renew();
		}
	}

	@Override
	public void ping() {
		if (this.callerConnections != null) {
			this.callerConnections.ping();
		}
		else {
			this.threads.ping();
		}
		if (this.replicaCalls != null) {
			this.replicaCalls.ping();
		}
	}

	@Override
	public Set<InetAddress> resolve() {
		return this.client.resolve();
	}

	@Override
	public String info(String section) {
		if (this.callerConnections != null) {
			return this.callerConnections.info(section);
		}
		try (RedisConnection connection = this.client.connections().getConnection()) {
			Properties info = connection.serverCommands().info(section);
			StringBuilder text = new StringBuilder();
			if (info != null) {
				info.forEach((key, value) -> text.append(key).append(':').append(value).append('\n'));
			}
			return text.toString();
		}
		catch (RuntimeException ex) {
			throw RedisErrors.translate(ex, address());
		}
	}

	@Override
	public void close() {
		this.threads.close();
		if (this.replicaCalls != null) {
			this.replicaCalls.close();
		}
		BlockingSubscription current = this.subscription;
		if (current != null) {
			current.close();
		}
		try {
			long deadline = System.nanoTime() + this.timeout.toNanos();
			if (this.callerConnections != null) {
				this.callerConnections.close(deadline);
			}
			this.threads.awaitEnd(deadline - System.nanoTime());
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
		this.client.close();
	}

}
