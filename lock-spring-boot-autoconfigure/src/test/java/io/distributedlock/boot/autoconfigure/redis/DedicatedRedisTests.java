package io.distributedlock.boot.autoconfigure.redis;

import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.boot.autoconfigure.DistributedLockAspectAutoConfiguration;
import io.distributedlock.boot.autoconfigure.DistributedLockAutoConfiguration;
import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;
import io.distributedlock.boot.autoconfigure.support.FailureAnalyses;
import io.distributedlock.store.redis.server.RedisCertificate;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.FreePorts;
import io.distributedlock.testsupport.TestTimes;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.data.redis.core.StringRedisTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Tests for {@code distributed-lock.redis.url} with real servers.
 */
@Tag("all")
class DedicatedRedisTests {

	private static final String PREFIX = "distributed-lock.redis.";

	private static RedisCertificate certificate;

	private static RedisServerProcess locks;

	private static int tlsPort;

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SslAutoConfiguration.class, RedisLockStoreAutoConfiguration.class,
				DistributedLockAutoConfiguration.class, DistributedLockAspectAutoConfiguration.class))
		.withPropertyValues(TestTimes.TIMEOUT_PROPERTY);

	@BeforeAll
	static void start() {
		certificate = RedisCertificate.create();
		tlsPort = FreePorts.reserve();
		locks = certificate.start(tlsPort, "--user", "locks", "on", ">secret", "~*", "&*", "+@all");
	}

	@AfterAll
	static void stop() {
		locks.close();
		certificate.close();
	}

	@Test
	@Tag("gate")
	void locksUseTheUrlAndTheApplicationKeepsItsRedis() {
		try (RedisServerProcess shop = RedisServerProcess.start()) {
			withApplicationRedis(shop.port())
				.withPropertyValues(PREFIX + "url=redis://locks:secret@127.0.0.1:" + locks.port() + "/3")
				.run((context) -> {
					context.getBean(StringRedisTemplate.class).opsForValue().set("cart", "1");
					whileLocked(context, () -> {
						assertThat(shop.command("KEYS", "*")).contains("cart").doesNotContain("lock:");
						assertThat(locks.command("INFO", "keyspace")).contains("db3:");
						assertThat(locks.command("CLIENT", "LIST")).contains("user=locks");
					});
					assertThat(context.getBean(DistributedLockProperties.class).toString()).doesNotContain("secret");
				});
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "Lettuce", "Jedis" })
	void bundleEnablesTlsAndConnectionsCloseWithTheContext(String client) {
		withBundle(client)
			.withPropertyValues(PREFIX + "url=redis://127.0.0.1:" + tlsPort, PREFIX + "username=locks",
					PREFIX + "password=secret")
			.run((context) -> whileLocked(context, () -> {
				assertThat(
						context.getBean(DedicatedRedis.class).connectionFactory(null, null).getClass().getSimpleName())
					.startsWith(client);
				assertThat(locks.command("KEYS", "lock:*stock:42")).contains("stock:42");
				assertThat(locks.command("CLIENT", "LIST")).contains("user=locks");
			}));
		await().untilAsserted(() -> assertThat(locks.command("CLIENT", "LIST")).doesNotContain("user=locks"));
	}

	@ParameterizedTest
	@ValueSource(strings = { "Lettuce", "Jedis" })
	void untrustedCertificateIsRejected(String client) {
		assertThat(failure(withClient(client), "url=rediss://127.0.0.1:" + tlsPort)).contains("does not trust");
	}

	@Test
	void adviceForAnUnreachableServerNamesTheUrl() {
		assertThat(failure(this.runner, "url=127.0.0.1:" + FreePorts.reserve()))
			.contains("correct its address (distributed-lock.redis.url)")
			.doesNotContain("spring.data.redis");
	}

	@Test
	void adviceForAWrongPasswordNamesItsSource() {
		String address = "127.0.0.1:" + locks.port();
		assertThat(failure(this.runner, "url=" + address, "username=locks", "password=old-secret"))
			.contains("distributed-lock.redis.password")
			.doesNotContain("spring.data.redis");
		assertThat(failure(this.runner, "url=redis://locks:old-secret@" + address))
			.contains("the password in distributed-lock.redis.url")
			.doesNotContain("spring.data.redis");
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			username=locks                               | distributed-lock.redis.url is not
			password=secret                              | distributed-lock.redis.url is not
			ssl.bundle=locks                             | distributed-lock.redis.url is not
			url=redis://:secret@ADDRESS password=secret  | in only one of these places
			url=ADDRESS username=locks                   | password in distributed-lock.redis.password
			url=redis://locks:@ADDRESS                   | password in distributed-lock.redis.url
			url=redis://:secret@ADDRESS?ssl=true         | url is invalid
			url=redis://:secret%@ADDRESS                 | url is invalid
			url=redis-sentinel://:secret@ADDRESS         | url is invalid
			url=ADDRESS,ADDRESS                          | url is invalid
			url=ADDRESS ssl.bundel=locks                 | Did you mean 'distributed-lock.redis.ssl.bundle'
			""")
	void settingsThatCannotApplyFailAtStartup(String properties, String message) {
		assertThat(failure(withApplicationRedis(locks.port()),
				properties.replace("ADDRESS", "127.0.0.1:" + locks.port()).split(" ")))
			.contains(message);
	}

	@Test
	void emptyValuesSelectTheRedisOfTheApplication() {
		withApplicationRedis(locks.port())
			.withPropertyValues(PREFIX + "url=", PREFIX + "username=", PREFIX + "password=", PREFIX + "ssl.bundle=")
			.run((context) -> assertThat(context).hasNotFailed());
	}

	@Test
	void missingClientIsExplained() {
		assertThat(failure(this.runner.withClassLoader(new FilteredClassLoader("io.lettuce", "redis.clients")),
				"url=127.0.0.1:" + locks.port()))
			.contains("Add the dependency io.lettuce:lettuce-core");
	}

	private ApplicationContextRunner withApplicationRedis(int port) {
		return this.runner.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class))
			.withPropertyValues("spring.data.redis.host=127.0.0.1", "spring.data.redis.port=" + port);
	}

	private ApplicationContextRunner withClient(String client) {
		return client.equals("Jedis") ? this.runner.withClassLoader(new FilteredClassLoader("io.lettuce"))
				: this.runner;
	}

	private ApplicationContextRunner withBundle(String client) {
		return withClient(client).withPropertyValues(PREFIX + "ssl.bundle=locks",
				"spring.ssl.bundle.pem.locks.truststore.certificate=file:" + certificate.file());
	}

	private static void whileLocked(ApplicationContext context, Runnable assertions) {
		try (Lease lease = context.getBean(LockTemplate.class).acquire(LockRequest.of("stock", 42))) {
			lease.assertHeld();
			assertions.run();
		}
	}

	private static String failure(ApplicationContextRunner runner, String... properties) {
		StringBuilder text = new StringBuilder();
		runner.withPropertyValues(Stream.of(properties).map(PREFIX::concat).toArray(String[]::new)).run((context) -> {
			FailureAnalysis analysis = FailureAnalyses.of(context.getStartupFailure());
			text.append(analysis.getDescription()).append(' ').append(analysis.getAction());
		});
		assertThat(text).doesNotContain("secret");
		return text.toString();
	}

}
