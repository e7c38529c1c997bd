package io.distributedlock.store.redis.client;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisCommandTimeoutException;
import io.lettuce.core.RedisConnectionException;
import io.lettuce.core.RedisConnectionStateListener;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.output.CommandOutput;
import io.lettuce.core.output.MapOutput;
import io.lettuce.core.output.ValueListOutput;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.CommandType;
import io.lettuce.core.pubsub.RedisPubSubAdapter;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import org.jspecify.annotations.Nullable;

import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConverters;

/**
 * A Sentinel that is reached with Lettuce. The connections are ordinary ones that do not
 * reconnect, because Lettuce would log every failed attempt while a Sentinel is down.
 */
public final class LettuceSentinel implements Sentinel {

	/** TCP, TLS and HELLO. */
	private static final int CONNECT_STEPS = 3;

	private final LettuceClient client;

	private final RedisURI uri;

	private final Duration commandTimeout;

	private @Nullable StatefulRedisConnection<String, String> commands;

	private @Nullable CompletableFuture<StatefulRedisPubSubConnection<byte[], byte[]>> events;

	private LettuceSentinel(LettuceClient client, RedisURI uri, Duration commandTimeout) {
		this.client = client;
		this.uri = uri;
		this.commandTimeout = commandTimeout;
	}

	/**
	 * Creates the Sentinels of a connection factory, with its TLS settings and its
	 * credentials for Sentinels.
	 */
	public static Group group(LettuceConnectionFactory application, Duration timeout) {
		RedisSentinelConfiguration configuration = Objects.requireNonNull(application.getSentinelConfiguration());
		LettuceClientConfiguration settings = application.getClientConfiguration();
		RedisURI all = LettuceConverters.sentinelConfigurationToRedisURI(configuration);
		for (RedisURI uri : all.getSentinels()) {
			uri.setSsl(settings.isUseSsl());
			uri.setVerifyPeer(settings.getVerifyMode());
			uri.setStartTls(settings.isStartTls());
			uri.setTimeout(LettuceClient.connectTimeout(application, timeout));
			settings.getClientName().ifPresent(uri::setClientName);
			settings.getRedisCredentialsProviderFactory()
				.ifPresent((logins) -> uri
					.setCredentialsProvider(logins.createSentinelCredentialsProvider(configuration)));
		}
		LettuceClient client = LettuceClient.withoutReconnect(Destination.of(application), timeout);
		return new Group(all.getSentinelMasterId(),
				all.getSentinels().stream().map((uri) -> new LettuceSentinel(client, uri, timeout)).toList(),
				client::close);
	}

	@Override
	public String address() {
		return this.uri.getHost() + ":" + this.uri.getPort();
	}

	@Override
	public Map<String, String> describe(String primaryName) {
		return query("MASTER", primaryName, new MapOutput<>(StringCodec.UTF8));
	}

	@Override
	public @Nullable List<String> locate(String primaryName) {
		return query("GET-MASTER-ADDR-BY-NAME", primaryName, new ValueListOutput<>(StringCodec.UTF8));
	}

	private <T> T query(String subcommand, String primaryName, CommandOutput<String, String, T> output) {
		StatefulRedisConnection<String, String> connection = this.commands;
		if (connection == null || !connection.isOpen()) {
			disconnect();
			connection = connect();
			connection.setTimeout(this.commandTimeout);
			this.commands = connection;
		}
		try {
			return connection.sync()
				.dispatch(CommandType.SENTINEL, output,
						new CommandArgs<>(StringCodec.UTF8).add(subcommand).addValue(primaryName));
		}
		catch (RedisCommandTimeoutException ex) {
			disconnect();
			throw ex;
		}
	}

	/**
	 * The blocking method of Lettuce may never return if the client is closed meanwhile.
	 */
	private StatefulRedisConnection<String, String> connect() {
		CompletableFuture<StatefulRedisConnection<String, String>> opening = this.client
			.whenActive(() -> this.client.nonCluster().connectAsync(StringCodec.UTF8, this.uri));
		try {
			return opening.copy()
				.orTimeout(CONNECT_STEPS * this.uri.getTimeout().toNanos(), TimeUnit.NANOSECONDS)
				.join();
		}
		catch (CompletionException ex) {
			opening.thenAccept(LettuceSentinel::close);
			throw new RedisConnectionException("Unable to connect to " + address(), ex.getCause());
		}
	}

	/**
	 * Also ends the subscription, which would not notice a silent Sentinel by itself.
	 */
	private void disconnect() {
		if (this.commands != null) {
			close(this.commands);
			this.commands = null;
			unsubscribe();
		}
	}

	private void unsubscribe() {
		if (this.events != null) {
			this.events.thenAccept(LettuceSentinel::close);
			this.events = null;
		}
	}

	/**
	 * Lettuce closes a lost connection itself, and warns if it is closed again.
	 */
	private static void close(StatefulRedisConnection<?, ?> connection) {
		if (!(connection instanceof RedisChannelHandler<?, ?> handler && handler.isClosed())) {
			connection.closeAsync();
		}
	}

	@Override
	public void subscribe(byte[][] channels, RedisTransport.Subscriber subscriber) {
		CompletableFuture<StatefulRedisPubSubConnection<byte[], byte[]>> last = this.events;
		if (last != null && (!last.isDone() || (!last.isCompletedExceptionally() && last.join().isOpen()))) {
			return;
		}
		unsubscribe();
		this.events = this.client
			.whenActive(() -> this.client.nonCluster().connectPubSubAsync(ByteArrayCodec.INSTANCE, this.uri));
		this.events.thenCompose((connection) -> {
			forward(connection, subscriber);
			return connection.async().subscribe(channels);
		}).whenComplete((done, error) -> {
			if (error != null) {
				subscriber.failed(error);
			}
		});
	}

	private static void forward(StatefulRedisPubSubConnection<byte[], byte[]> connection,
			RedisTransport.Subscriber subscriber) {
		connection.addListener(new RedisPubSubAdapter<>() {
			@Override
			public void subscribed(byte[] channel, long count) {
				subscriber.subscribed();
			}

			@Override
			public void message(byte[] channel, byte[] message) {
				subscriber.message(message);
			}
		});
		connection.addListener(new RedisConnectionStateListener() {
			@Override
			public void onRedisDisconnected(RedisChannelHandler<?, ?> lost) {
				subscriber.disconnected();
			}
		});
	}

}
