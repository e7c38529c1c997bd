package io.distributedlock.boot.autoconfigure.server;

import java.util.ArrayList;
import java.util.List;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.redis.RedisLockStoreAutoConfiguration;
import io.distributedlock.boot.autoconfigure.redlock.RedlockStoreAutoConfiguration;
import io.distributedlock.store.redis.server.RedisCertificate;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.FreePorts;
import io.distributedlock.testsupport.TestTimes;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests TLS for {@code distributed-lock.redis.url} and Redlock with both clients.
 */
@Tag("all")
class RedisClientsTests {

	private static final String BUNDLE = "spring.ssl.bundle.pem.locks.";

	private static final String PROTOCOL = "TLSv1.3";

	private static final String CIPHER = "TLS_AES_128_GCM_SHA256";

	private static final List<RedisServerProcess> servers = new ArrayList<>();

	private static final List<Integer> ports = new ArrayList<>();

	private static RedisCertificate certificate;

	@BeforeAll
	static void start() {
		certificate = RedisCertificate.create();
		for (int i = 0; i < 3; i++) {
			ports.add(FreePorts.reserve());
			servers.add(certificate.start(ports.get(i), "--tls-protocols", PROTOCOL, "--tls-ciphersuites", CIPHER));
		}
	}

	@AfterAll
	static void stop() {
		servers.forEach(RedisServerProcess::close);
		certificate.close();
	}

	static List<Arguments> storesAndClients() {
		return List.of(Arguments.of("redis", "Lettuce"), Arguments.of("redis", "Jedis"),
				Arguments.of("redlock", "Lettuce"), Arguments.of("redlock", "Jedis"));
	}

	@ParameterizedTest
	@MethodSource("storesAndClients")
	void lockIsAcquiredIfHostProtocolAndCipherMatch(String store, String client) {
		runner(store, client, "127.0.0.1")
			.withPropertyValues(BUNDLE + "options.enabled-protocols=" + PROTOCOL, BUNDLE + "options.ciphers=" + CIPHER)
			.run((context) -> {
				try (Lease lease = context.getBean(LockTemplate.class).acquire(LockRequest.of(store, client))) {
					assertThat(servers)
						.anyMatch((server) -> server.command("KEYS", "lock:*").contains(lease.key().id()));
				}
			});
	}

	@ParameterizedTest
	@MethodSource("storesAndClients")
	void certificateOfAnotherHostIsRejected(String store, String client) {
		runner(store, client, "localhost")
			.run((context) -> assertThat(context).getFailure().hasMessageContaining("matching localhost"));
	}

	@ParameterizedTest
	@MethodSource("storesAndClients")
	void onlyTheProtocolsOfTheBundleAreOffered(String store, String client) {
		runner(store, client, "127.0.0.1").withPropertyValues(BUNDLE + "options.enabled-protocols=TLSv1.2")
			.run((context) -> assertThat(context).getFailure().hasMessageContaining("protocol_version"));
	}

	@ParameterizedTest
	@MethodSource("storesAndClients")
	void onlyTheCiphersOfTheBundleAreOffered(String store, String client) {
		runner(store, client, "127.0.0.1").withPropertyValues(BUNDLE + "options.ciphers=TLS_AES_256_GCM_SHA384")
			.run((context) -> assertThat(context).getFailure().hasMessageContaining("handshake_failure"));
	}

	private static ApplicationContextRunner runner(String store, String client, String host) {
		List<String> urls = ports.stream().map((port) -> "rediss://" + host + ":" + port).toList();
		String prefix = "distributed-lock." + store + ".";
		return new ApplicationContextRunner()
			.withClassLoader(new FilteredClassLoader(client.equals("Jedis") ? "io.lettuce" : "redis.clients"))
			.withConfiguration(AutoConfigurations.of(SslAutoConfiguration.class, RedisLockStoreAutoConfiguration.class,
					RedlockStoreAutoConfiguration.class, DistributedLockAutoConfiguration.class,
					DistributedLockAspectAutoConfiguration.class))
			.withPropertyValues(TestTimes.TIMEOUT_PROPERTY, "distributed-lock.redlock.node-timeout=3s",
					prefix + (store.equals("redis") ? "url=" + urls.get(0) : "nodes=" + String.join(",", urls)),
					prefix + "ssl.bundle=locks", BUNDLE + "truststore.certificate=file:" + certificate.file());
	}

}
