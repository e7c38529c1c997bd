package io.distributedlock.store.redis.client;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;
import redis.clients.jedis.BuilderFactory;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;

import org.springframework.data.redis.connection.NamedNode;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisNode;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;

/**
 * A Sentinel that is reached with Jedis.
 */
public final class JedisSentinel implements Sentinel {

	private final String address;

	private final JedisClient client;

	private volatile @Nullable BlockingSubscription subscription;

	private volatile boolean closed;

	private JedisSentinel(RedisNode node, JedisClient client) {
		this.address = node.toString();
		this.client = client;
	}

	/**
	 * Tells whether a Jedis connection factory finds its server through Sentinels.
	 */
	public static boolean isUsedBy(RedisConnectionFactory application) {
		return ((JedisConnectionFactory) application).getSentinelConfiguration() != null;
	}

	/**
	 * Creates the Sentinels of a connection factory, with its TLS settings and its
	 * credentials for Sentinels.
	 */
	public static Group group(RedisConnectionFactory application, Duration timeout) {
		RedisSentinelConfiguration configuration = Objects
			.requireNonNull(((JedisConnectionFactory) application).getSentinelConfiguration());
		NamedNode master = Objects.requireNonNull(configuration.getMaster(), "The Sentinel master is not set");
		String name = Objects.requireNonNull(master.getName(), "The Sentinel master has no name");
		List<JedisSentinel> members = configuration.getSentinels()
			.stream()
			.map((node) -> new JedisSentinel(node,
					JedisClient.ofSentinel(application, Servers.sentinel(configuration, node), timeout)))
			.toList();
		return new Group(name, members, () -> members.forEach(JedisSentinel::close));
	}

	@Override
	public String address() {
		return this.address;
	}

	@Override
	public Map<String, String> describe(String primaryName) {
		return query((jedis) -> BuilderFactory.STRING_MAP
			.build(jedis.sendCommand(Protocol.Command.SENTINEL, "MASTER", primaryName)));
	}

	@Override
	public @Nullable List<String> locate(String primaryName) {
		return query((jedis) -> BuilderFactory.STRING_LIST
			.build(jedis.sendCommand(Protocol.Command.SENTINEL, "GET-MASTER-ADDR-BY-NAME", primaryName)));
	}

	private <T> T query(Function<Jedis, T> query) {
		try (RedisConnection connection = this.client.connections().getConnection()) {
			Jedis jedis = (Jedis) connection.getNativeConnection();
			this.client.applyCommandTimeout(jedis.getConnection());
			return query.apply(jedis);
		}
	}

	@Override
	public void subscribe(byte[][] channels, RedisTransport.Subscriber subscriber) {
		if (this.subscription == null) {
			BlockingSubscription opened = new BlockingSubscription(this.client.listening(channels, subscriber),
					subscriber);
			this.subscription = opened;
			opened.start();
			// Both fields are volatile, so this thread or the closing one sees both set.
			if (this.closed) {
				opened.close();
			}
		}
	}

	private void close() {
		this.closed = true;
		BlockingSubscription current = this.subscription;
		if (current != null) {
			current.close();
		}
		this.client.close();
	}

}
