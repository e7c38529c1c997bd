package io.distributedlock.store.redis.failover;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.internal.StorePausedException;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.lettuce.core.resource.ClientResources;
import io.netty.resolver.DefaultAddressResolverGroup;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * A host name moves to another server while the former one stays reachable and writable
 * (rule R16). The stores run in a separate JVM, because a JVM selects its hosts file at
 * startup. Only Linux has the address 127.0.0.2 by default.
 */
@Tag("all")
@EnabledOnOs(OS.LINUX)
class MovedHostNameTests {

	private static final String NAME = "primary.test";

	@Test
	void connectionsFollowTheHostName(@TempDir Path directory) throws Exception {
		Path hosts = directory.resolve("hosts");
		Path output = directory.resolve("output");
		point(hosts, "127.0.0.1");
		Process jvm = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
				"-XX:TieredStopAtLevel=1", "-Djdk.net.hosts.file=" + hosts, "-Dsun.net.inetaddr.ttl=0", "-cp",
				System.getProperty("java.class.path"), Application.class.getName())
			.redirectErrorStream(true)
			.redirectOutput(output.toFile())
			.start();
		try {
			assertThat(jvm.waitFor(2, TimeUnit.MINUTES)).isTrue();
			assertThat(jvm.exitValue()).as(Files.readString(output)).isZero();
		}
		finally {
			jvm.descendants().forEach(ProcessHandle::destroyForcibly);
			jvm.destroyForcibly();
		}
	}

	private static void point(Path hosts, String address) throws IOException {
		Files.write(hosts, List.of("127.0.0.1 localhost", address + " " + NAME));
	}

	static final class Application {

		private Application() {
		}

		public static void main(String[] arguments) throws IOException {
			try (RedisServerProcess former = RedisServerProcess.start();
					RedisServerProcess next = RedisServerProcess.startAt("127.0.0.2", former.port())) {
				RedisStandaloneConfiguration server = new RedisStandaloneConfiguration(NAME, former.port());
				// The default resolver of Lettuce does not read the hosts file of the
				// JVM.
				ClientResources resources = ClientResources.builder()
					.addressResolverGroup(DefaultAddressResolverGroup.INSTANCE)
					.build();
				try (StoreFixture jedis = StoreFixture.of(new JedisConnectionFactory(server));
						StoreFixture lettuce = StoreFixture.of(new LettuceConnectionFactory(server,
								LettuceClientConfiguration.builder().clientResources(resources).build()))) {
					awaitLocksOn(former, List.of(jedis, lettuce));
					point(Path.of(System.getProperty("jdk.net.hosts.file")), "127.0.0.2");
					awaitLocksOn(next, List.of(jedis, lettuce));
					// Replaced connections remain open for one command timeout.
					await().atMost(StoreFixture.TIMEOUT.multipliedBy(3))
						.untilAsserted(() -> assertThat(former.command("CLIENT", "LIST").lines()).hasSize(1));
				}
				finally {
					resources.shutdown();
				}
			}
		}

		private static void awaitLocksOn(RedisServerProcess server, List<StoreFixture> stores) {
			await().atMost(Duration.ofSeconds(20)).ignoreException(StorePausedException.class).untilAsserted(() -> {
				List<LockKey> keys = stores.stream().map((store) -> {
					AttemptId attempt = AttemptId.random();
					LockKey key = LockKey.of("stock", attempt.toString());
					store.acquire(key, attempt);
					return key;
				}).toList();
				assertThat(keys).extracting((key) -> server.command("EXISTS", "lock:l:" + key.id())).containsOnly(":1");
				assertThat(server.command("PUBSUB", "CHANNELS", "lock:*").lines()).hasSameSizeAs(stores);
			});
		}

	}

}
