package io.distributedlock.store.redis.client;

import java.io.IOException;
import java.lang.reflect.Constructor;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.KeyLayout;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.store.redis.startup.Transports;
import io.distributedlock.testsupport.FreePorts;
import io.lettuce.core.RedisURI;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.RedisStaticMasterReplicaConfiguration;
import org.springframework.data.redis.connection.jedis.JedisClientConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.awaitility.Awaitility.await;

/**
 * Locks are in the server and database that a {@code RedisTemplate} of the same factory
 * uses (rule R1). The address is checked before any connection is opened, so a fault does
 * not reach a Redis on the default port.
 */
@Tag("gate")
class ConnectionFactoryAddressTests {

	private static final String HOST = "127.0.0.1";

	private static final int DATABASE = 2;

	private static RedisServerProcess server;

	private static RedisServerProcess sentinel;

	private static RedisServerProcess cluster;

	@BeforeAll
	static void start(@TempDir Path directory) throws IOException {
		cluster = RedisServerProcess.start("--cluster-enabled", "yes", "--cluster-announce-ip", HOST);
		cluster.command("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
		server = RedisServerProcess.start();
		server.command("ACL", "SETUSER", "locks", "on", ">secret", "+@all", "~*", "&*");
		sentinel = RedisServerProcess.startSentinel(FreePorts.reserve(), Files.write(directory.resolve("sentinel.conf"),
				List.of("sentinel monitor main " + HOST + " " + server.port() + " 1")));
		await().atMost(Duration.ofSeconds(30)).until(() -> cluster.command("CLUSTER", "INFO").contains("state:ok"));
	}

	@AfterAll
	static void stop() {
		Stream.of(sentinel, server, cluster).forEach(RedisServerProcess::close);
	}

	static Stream<Constructor<?>> constructors() {
		return Stream.of(LettuceConnectionFactory.class, JedisConnectionFactory.class)
			.flatMap((type) -> Arrays.stream(type.getConstructors()));
	}

	/** A constructor with a new parameter type fails here until it has an argument. */
	@ParameterizedTest
	@MethodSource("constructors")
	@SuppressWarnings("deprecation")
	@Tag("long")
	void everyPublicConstructor(Constructor<?> constructor) throws Exception {
		Map<Class<?>, Supplier<Object>> arguments = Map.of(String.class, () -> HOST, int.class, server::port,
				RedisConfiguration.class, this::standalone, RedisStandaloneConfiguration.class, this::standalone,
				RedisSentinelConfiguration.class, this::sentinels, RedisClusterConfiguration.class, this::nodes,
				LettuceClientConfiguration.class, LettuceClientConfiguration::defaultConfiguration,
				JedisClientConfiguration.class, JedisClientConfiguration::defaultConfiguration,
				redis.clients.jedis.JedisPoolConfig.class, redis.clients.jedis.JedisPoolConfig::new);
		Object[] values = Arrays.stream(constructor.getParameterTypes())
			.map((type) -> arguments.get(type).get())
			.toArray();
		RedisConnectionFactory factory = (RedisConnectionFactory) constructor.newInstance(values);
		if (values.length == 0 || values[0] instanceof redis.clients.jedis.JedisPoolConfig) {
			useSetters(factory);
		}
		assertLocksAreWithTheTemplate(factory);
	}

	@SuppressWarnings("deprecation")
	private static void useSetters(RedisConnectionFactory factory) {
		if (factory instanceof LettuceConnectionFactory lettuce) {
			lettuce.setHostName(HOST);
			lettuce.setPort(server.port());
			lettuce.setDatabase(DATABASE);
			lettuce.getStandaloneConfiguration().setUsername("locks");
			lettuce.setPassword("secret");
		}
		else if (factory instanceof JedisConnectionFactory jedis) {
			jedis.setHostName(HOST);
			jedis.setPort(server.port());
			jedis.setDatabase(DATABASE);
			jedis.getStandaloneConfiguration().setUsername("locks");
			jedis.setPassword("secret");
		}
	}

	@Test
	void everyKindOfPlainConfiguration() throws Exception {
		RedisStaticMasterReplicaConfiguration primaryAndReplicas = new RedisStaticMasterReplicaConfiguration(HOST,
				server.port());
		primaryAndReplicas.setDatabase(DATABASE);
		List<RedisConfiguration> configurations = new ArrayList<>(List.of(sentinels(), nodes(), primaryAndReplicas));
		configurations.add(LettuceConnectionFactory.createRedisConfiguration(url()));
		configurations.add(LettuceConnectionFactory.createRedisConfiguration(RedisURI.create(url())));
		configurations.add(LettuceConnectionFactory
			.createRedisConfiguration("redis-sentinel://" + HOST + ":" + sentinel.port() + "/3#main"));
		for (RedisConfiguration configuration : configurations) {
			assertLocksAreWithTheTemplate(new LettuceConnectionFactory(configuration));
		}
	}

	@Test
	void socketUrlSelectsTheSocket(@TempDir Path directory) {
		Path socket = directory.resolve("redis.sock");
		RedisConnectionFactory factory = new LettuceConnectionFactory(
				LettuceConnectionFactory.createRedisConfiguration("redis-socket://" + socket + "?database=3"));
		assertThat(Transports.address(factory)).isEqualTo(socket.toString());
		assertThat(Transports.database(factory)).isEqualTo(3);
	}

	/** The factory ignores the host and the port, but applies the database. */
	@Test
	@SuppressWarnings("deprecation")
	void settersOfAFactoryFromAUrl() throws Exception {
		LettuceConnectionFactory factory = new LettuceConnectionFactory(
				LettuceConnectionFactory.createRedisConfiguration(url()));
		factory.setHostName(HOST);
		factory.setPort(FreePorts.reserve());
		factory.setDatabase(5);
		assertLocksAreWithTheTemplate(factory);
	}

	@Test
	void lettuceSubclassThatOverridesTheGetters() throws Exception {
		assertLocksAreWithTheTemplate(new LettuceConnectionFactory(HOST, FreePorts.reserve()) {
			@Override
			public int getPort() {
				return server.port();
			}

			@Override
			public int getDatabase() {
				return DATABASE;
			}
		});
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void jedisSubclassWhoseGettersContradictItsConfigurationIsRejected(boolean corrected) throws Exception {
		RedisStandaloneConfiguration configuration = new RedisStandaloneConfiguration(HOST,
				corrected ? server.port() : FreePorts.reserve());
		JedisConnectionFactory factory = new JedisConnectionFactory(configuration) {
			@Override
			public int getPort() {
				return server.port();
			}

			@Override
			public int getDatabase() {
				return DATABASE;
			}
		};
		if (corrected) {
			assertLocksAreWithTheTemplate(factory);
		}
		else {
			assertThatIllegalArgumentException().isThrownBy(StoreFixture.builder(factory)::build)
				.withMessageContainingAll(HOST + ":" + server.port(), "Pass a RedisStandaloneConfiguration");
		}
	}

	private static String url() {
		return "redis://locks:secret@" + HOST + ":" + server.port() + "/3";
	}

	private RedisStandaloneConfiguration standalone() {
		RedisStandaloneConfiguration configuration = new RedisStandaloneConfiguration(HOST, server.port());
		configuration.setDatabase(DATABASE);
		return configuration;
	}

	private RedisSentinelConfiguration sentinels() {
		RedisSentinelConfiguration configuration = new RedisSentinelConfiguration().master("main")
			.sentinel(HOST, sentinel.port());
		configuration.setDatabase(DATABASE);
		return configuration;
	}

	private RedisClusterConfiguration nodes() {
		return new RedisClusterConfiguration().clusterNode(HOST, cluster.port());
	}

	private static void assertLocksAreWithTheTemplate(RedisConnectionFactory factory) throws Exception {
		assertThat(Transports.address(factory)).isIn(HOST + ":" + server.port(), HOST + ":" + cluster.port(),
				"main of Sentinel " + HOST + ":" + sentinel.port());
		((InitializingBean) factory).afterPropertiesSet();
		try (RedisLockStore store = StoreFixture.builder(factory).build()) {
			AttemptId attempt = AttemptId.random();
			LockKey key = LockKey.of("payout", attempt.toString());
			StoreFixture.acquireEventually(store, key, attempt);
			String record = Ascii.text(new KeyLayout("lock:", Transports.isCluster(factory)).record(key.id()));
			assertThat(new StringRedisTemplate(factory).opsForValue().get(record)).contains(attempt.toString());
		}
		finally {
			((DisposableBean) factory).destroy();
		}
	}

}
