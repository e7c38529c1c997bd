package io.distributedlock.store.redis.startup;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.server.RedisCertificate;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.FreePorts;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.SslOptions;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import org.redisson.spring.data.connection.RedissonConnectionFactory;

import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisClientConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Tests which replies are configuration errors for a store that may start without Redis
 * (rule R17). The engine grants local locks only while the failure is retryable.
 */
@Tag("all")
class WrongSettingsTests {

	private static final String MISMATCH = "does not accept the connection settings";

	private static final ConditionFactory EVENTUALLY = await().atMost(Duration.ofSeconds(30));

	private final List<AutoCloseable> resources = new ArrayList<>();

	@TempDir
	private Path directory;

	@AfterEach
	void closeResources() throws Exception {
		for (int i = this.resources.size() - 1; i >= 0; i--) {
			this.resources.get(i).close();
		}
	}

	@Test
	@Tag("gate")
	void standaloneServerThatAppearsAtAClusterAddressIsAConfigurationError() {
		int port = FreePorts.reserve();
		RedisLockStore store = build(cluster(Client.LETTUCE, port));
		assertThat(store.startupFailure().isRetryable()).isTrue();
		closeLater(RedisServerProcess.startOn(port));
		awaitConfigurationError(store, "cluster support disabled");
	}

	@ParameterizedTest
	@EnumSource
	void clusterAddressOfAnotherTypeOfServerFailsTheStartup(Client client) throws IOException {
		assertRejected(cluster(client, server().port()), MISMATCH, "cluster support disabled");
		assertRejected(cluster(client, sentinelServer().port()), MISMATCH, "unknown command");
	}

	@ParameterizedTest
	@EnumSource
	void standaloneAddressOfAnotherTypeOfServerFailsTheStartup(Client client) throws IOException {
		assertRejected(standalone(client, sentinelServer().port(), 0), "Sentinel", "unknown command");
		RedisServerProcess first = clusterNode();
		RedisServerProcess second = clusterNode();
		first.command("CLUSTER", "ADDSLOTS", "0");
		second.command("CLUSTER", "ADDSLOTSRANGE", "1", "16383");
		first.command("CLUSTER", "MEET", "127.0.0.1", String.valueOf(second.port()));
		EVENTUALLY.until(() -> first.command("GET", "key").startsWith("-MOVED"));
		assertRejected(standalone(client, first.port(), 0), "is a Cluster node");
	}

	@ParameterizedTest
	@EnumSource
	void sentinelAddressOfADataServerFailsTheStartup(Client client) {
		assertRejected(sentinel(client, server().port(), FreePorts.reserve(), FreePorts.reserve()), MISMATCH,
				"unknown command");
	}

	@ParameterizedTest
	@EnumSource
	void databaseThatDoesNotExistFailsTheStartup(Client client) {
		assertRejected(standalone(client, server().port(), 16), MISMATCH, "DB index is out of range");
		assertRejected(standalone(client, clusterNode().port(), 1), MISMATCH, "SELECT is not allowed");
	}

	/** Sentinels can be started first, and receive their primary afterwards. */
	@ParameterizedTest
	@EnumSource
	void unknownSentinelMasterIsAnOutage(Client client) throws IOException {
		RedisServerProcess sentinel = sentinelServer();
		RedisLockStore store = build(sentinel(client, sentinel.port()));
		assertThat(store.startupFailure()).hasMessageFindingMatch("sentinel.master|Master node is undefined");
		assertThat(store.startupFailure().isRetryable()).isTrue();
		sentinel.command("SENTINEL", "MONITOR", "main", "127.0.0.1", String.valueOf(server().port()), "1");
		EVENTUALLY.until(() -> store.startupFailure() == null);
	}

	@ParameterizedTest
	@EnumSource
	void clusterWithoutSlotsIsAnOutage(Client client) {
		assertThat(build(cluster(client, clusterNode().port())).startupFailure().isRetryable()).isTrue();
	}

	/**
	 * The reply can be lost when the server closes, so a later attempt may find it. Jedis
	 * discards it as the reply to {@code CLIENT SETINFO}, and reports a lost connection.
	 */
	@ParameterizedTest
	@EnumSource(names = { "LETTUCE", "REDISSON" })
	void protectedModeIsAConfigurationError(Client client) throws IOException {
		int port = FreePorts.reserve();
		RedisLockStore store = build(standalone(client, port, 0));
		// Redis never sends this reply to a client on the same host.
		replyToEveryConnection(port, "-DENIED Redis is running in protected mode because protected mode is enabled");
		awaitConfigurationError(store, "protected mode");
	}

	@Test
	void untrustedCertificateOfAClusterFailsTheStartup() {
		int port = FreePorts.reserve();
		closeLater(closeLater(RedisCertificate.create()).start(port));
		RedisClusterConfiguration nodes = new RedisClusterConfiguration(List.of("127.0.0.1:" + port));
		assertRejected(new LettuceConnectionFactory(nodes, LettuceClientConfiguration.builder().useSsl().build()),
				"does not trust the certificate");
		assertRejected(new JedisConnectionFactory(nodes, JedisClientConfiguration.builder().useSsl().build()),
				"does not trust the certificate");
	}

	@Test
	void missingClientCertificateIsAConfigurationError() throws Exception {
		RedisCertificate certificate = closeLater(RedisCertificate.create());
		RedisStandaloneConfiguration server = new RedisStandaloneConfiguration("127.0.0.1", FreePorts.reserve());
		SslOptions trusted = SslOptions.builder().trustManager(certificate.file().toFile()).build();
		RedisLockStore lettuce = build(new LettuceConnectionFactory(server,
				LettuceClientConfiguration.builder()
					.clientOptions(ClientOptions.builder().sslOptions(trusted).build())
					.useSsl()
					.build()));
		TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
		trust.init(certificate.keys());
		SSLContext context = SSLContext.getInstance("TLS");
		context.init(null, trust.getTrustManagers(), null);
		RedisLockStore jedis = build(new JedisConnectionFactory(server,
				JedisClientConfiguration.builder().useSsl().sslSocketFactory(context.getSocketFactory()).build()));
		closeLater(certificate.start(server.getPort(), "--tls-auth-clients", "yes"));
		awaitConfigurationError(lettuce, "fatal alert");
		awaitConfigurationError(jedis, "fatal alert");
	}

	private void assertRejected(RedisConnectionFactory factory, String... texts) {
		assertThatExceptionOfType(StoreException.class).isThrownBy(() -> build(factory))
			.withMessageContainingAll(texts);
	}

	private static void awaitConfigurationError(RedisLockStore store, String reply) {
		EVENTUALLY.untilAsserted(() -> assertThat(store.startupFailure()).hasMessageContainingAll(MISMATCH, reply));
		assertThat(store.startupFailure().isRetryable()).isFalse();
	}

	private RedisLockStore build(RedisConnectionFactory factory) {
		return closeLater(StoreFixture.builder(factory).buildEvenIfUnavailable(UnaryOperator.identity()));
	}

	private RedisServerProcess server() {
		return closeLater(RedisServerProcess.start());
	}

	private RedisServerProcess clusterNode() {
		return closeLater(RedisServerProcess.start("--cluster-enabled", "yes"));
	}

	private RedisServerProcess sentinelServer() throws IOException {
		Path file = Files.createTempFile(this.directory, "sentinel", ".conf");
		return closeLater(RedisServerProcess.startSentinel(FreePorts.reserve(), file));
	}

	private void replyToEveryConnection(int port, String reply) throws IOException {
		ServerSocket server = closeLater(new ServerSocket(port, 50, InetAddress.getLoopbackAddress()));
		new Thread(() -> {
			while (!server.isClosed()) {
				try (Socket connection = server.accept()) {
					connection.getOutputStream().write((reply + "\r\n").getBytes(StandardCharsets.US_ASCII));
				}
				catch (IOException ex) {
					// The client or the test has closed the socket.
				}
			}
		}).start();
	}

	private RedisConnectionFactory standalone(Client client, int port, int database) {
		RedisStandaloneConfiguration server = new RedisStandaloneConfiguration("127.0.0.1", port);
		server.setDatabase(database);
		return switch (client) {
			case LETTUCE -> new LettuceConnectionFactory(server);
			case JEDIS -> new JedisConnectionFactory(server);
			case REDISSON -> redisson((config) -> config.useSingleServer()
				.setAddress("redis://127.0.0.1:" + port)
				.setDatabase(database)
				.setConnectionMinimumIdleSize(1)
				.setRetryAttempts(0));
		};
	}

	private RedisConnectionFactory cluster(Client client, int port) {
		RedisClusterConfiguration nodes = new RedisClusterConfiguration(List.of("127.0.0.1:" + port));
		return switch (client) {
			case LETTUCE -> new LettuceConnectionFactory(nodes);
			case JEDIS -> new JedisConnectionFactory(nodes);
			case REDISSON -> redisson((config) -> config.useClusterServers()
				.addNodeAddress("redis://127.0.0.1:" + port)
				.setRetryAttempts(0));
		};
	}

	private RedisConnectionFactory sentinel(Client client, int... ports) {
		List<String> addresses = Arrays.stream(ports).mapToObj((port) -> "127.0.0.1:" + port).toList();
		RedisSentinelConfiguration nodes = new RedisSentinelConfiguration("main", Set.copyOf(addresses));
		return switch (client) {
			case LETTUCE -> new LettuceConnectionFactory(nodes);
			case JEDIS -> new JedisConnectionFactory(nodes);
			case REDISSON -> redisson((config) -> config.useSentinelServers()
				.setMasterName("main")
				.addSentinelAddress(addresses.stream().map("redis://"::concat).toArray(String[]::new))
				.setCheckSentinelsList(false)
				.setRetryAttempts(0));
		};
	}

	private RedisConnectionFactory redisson(Consumer<Config> servers) {
		Config config = new Config().setLazyInitialization(true).setNettyThreads(2);
		servers.accept(config);
		RedissonClient client = Redisson.create(config);
		this.resources.add(client::shutdown);
		return new RedissonConnectionFactory(client);
	}

	private <T extends AutoCloseable> T closeLater(T resource) {
		this.resources.add(resource);
		return resource;
	}

	enum Client {

		LETTUCE, JEDIS, REDISSON

	}

}
