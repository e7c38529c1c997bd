package io.distributedlock.application.outage;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockException;
import io.distributedlock.LockInspector;
import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.LockTemplate;
import io.distributedlock.application.EnableAutoConfigurationWithoutDatabase;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.leader.LeaderElection;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.ChildJvm;
import io.distributedlock.testsupport.FreePorts;
import io.micrometer.core.instrument.MeterRegistry;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Starts complete applications while Redis is down (rule R17).
 */
@Tag("all")
@ExtendWith(OutputCaptureExtension.class)
class StartWithoutRedisTests {

	private static final String ENABLED = "--distributed-lock.redis.start-when-unavailable=true";

	private static final String REJECTED = "Redis rejected the user name or password";

	private static final ConditionFactory EVENTUALLY = await().atMost(Duration.ofSeconds(30));

	private static final LockRequest STOCK = LockRequest.of("stock", 42)
		.withTtl(Duration.ofMinutes(1))
		.withWaitTime(Duration.ZERO);

	private final int port = FreePorts.reserve();

	@Test
	void instancesBehaveAsInAnOutageAndThenExcludeEachOther(CapturedOutput output) throws Exception {
		try (ConfigurableApplicationContext first = start(ENABLED, "--spring.main.web-application-type=servlet");
				ConfigurableApplicationContext second = start(ENABLED)) {
			assertThat(health(first)).contains("DOWN", "Could not open a connection to Redis");
			assertThat(first.getBean(MeterRegistry.class).get("lock.store.outage").gauge().value()).isPositive();
			assertThatExceptionOfType(LockStoreException.class).isThrownBy(() -> locks(first).acquire(STOCK))
				.withMessageContaining("Could not open a connection to Redis");
			assertThatExceptionOfType(LockStoreException.class)
				.isThrownBy(() -> first.getBean(LockInspector.class).find(LockKey.of("stock", 42), null));
			assertThat(first.getBean(Shop.class).export()).isEqualTo("LockStoreException");
			assertThat(first.getBean(Shop.class).quoteHasLocalLock()).isTrue();
			assertThat(leaders(first, second)).isZero();
			try (RedisServerProcess redis = RedisServerProcess.startOn(this.port)) {
				EVENTUALLY.untilAsserted(() -> assertThat(health(first)).contains("\"UP\""));
				try (Lease lease = locks(second).acquire(STOCK.withWaitTime(Duration.ofSeconds(30)))) {
					assertThat(lease.isDegraded()).isFalse();
					assertThatExceptionOfType(LockNotAcquiredException.class)
						.isThrownBy(() -> locks(first).acquire(STOCK));
				}
				assertThat(first.getBean(Shop.class).export()).isEqualTo("exported");
				EVENTUALLY.until(() -> !first.getBean(Shop.class).quoteHasLocalLock());
				EVENTUALLY.until(() -> leaders(first, second) == 1);
				EVENTUALLY.until(() -> redis.command("PUBSUB", "CHANNELS", "lock:i:*").lines().count() == 2);
			}
		}
		assertThat(output.getAll().lines().filter((line) -> line.contains("starts although Redis"))).hasSize(2);
	}

	@Test
	@Tag("gate")
	void passwordThatIsRejectedLaterNeverLeadsToALocalLock(CapturedOutput output) {
		try (ConfigurableApplicationContext context = start(ENABLED, "--spring.main.web-application-type=servlet",
				"--distributed-lock.redis.url=redis://127.0.0.1:" + this.port,
				"--distributed-lock.redis.username=locks", "--distributed-lock.redis.password=hidden-word")) {
			Shop shop = context.getBean(Shop.class);
			assertThat(shop.quoteHasLocalLock()).isTrue();
			try (RedisServerProcess redis = RedisServerProcess.startOn(this.port)) {
				EVENTUALLY.untilAsserted(() -> assertThat(health(context)).contains("DOWN", REJECTED));
				assertThatExceptionOfType(LockStoreException.class).isThrownBy(() -> locks(context).acquire(STOCK))
					.withMessageContainingAll(REJECTED, "distributed-lock.redis.password");
				redis.kill();
				EVENTUALLY.during(Duration.ofSeconds(2))
					.untilAsserted(() -> assertThatExceptionOfType(LockStoreException.class)
						.isThrownBy(shop::quoteHasLocalLock)
						.withMessageContaining(REJECTED));
				redis.restart();
				redis.command("ACL", "SETUSER", "locks", "on", ">hidden-word", "+@all", "~*", "&*");
				EVENTUALLY.untilAsserted(() -> assertThat(health(context)).contains("\"UP\""));
				EVENTUALLY.until(() -> !shop.quoteHasLocalLock() && leaders(context) == 1);
				// Netty can log an error if the client closes during a reconnect, so the
				// application stops before Redis.
				SpringApplication.exit(context);
			}
		}
		assertThat(output.getAll().lines().filter((line) -> line.contains("ERROR"))).singleElement()
			.asString()
			.contains(REJECTED);
		assertThat(output).doesNotContain("hidden-word");
	}

	@Test
	void passwordThatIsRejectedAtStartupFailsTheStartup() {
		try (RedisServerProcess redis = RedisServerProcess.start("--requirepass", "secret")) {
			assertThatException()
				.isThrownBy(() -> SpringApplication.run(Application.class,
						arguments(redis.port(), ENABLED, "--spring.data.redis.password=wrong")))
				.withStackTraceContaining(REJECTED);
		}
	}

	@Test
	void startupFailsByDefaultAndNamesTheProperty(CapturedOutput output) {
		assertThatException().isThrownBy(this::start);
		assertThat(output).contains("APPLICATION FAILED TO START", "set " + ENABLED.substring(2));
	}

	@Test
	void trainingRunNeedsNoRedis(@TempDir Path directory) throws Exception {
		Path log = directory.resolve("log");
		ProcessBuilder builder = ChildJvm.of(Application.class, arguments(this.port, ENABLED));
		builder.command().add(1, "-Dspring.context.exit=onRefresh");
		Process process = builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
		try {
			assertThat(process.waitFor(2, TimeUnit.MINUTES)).isTrue();
			assertThat(Files.readString(log)).contains("starts although Redis").doesNotContain("ERROR");
			assertThat(process.exitValue()).isZero();
		}
		finally {
			process.destroyForcibly();
		}
	}

	private ConfigurableApplicationContext start(String... more) {
		return SpringApplication.run(Application.class, arguments(this.port, more));
	}

	private static String[] arguments(int redisPort, String... more) {
		List<String> common = List.of("--spring.data.redis.host=127.0.0.1", "--spring.data.redis.port=" + redisPort,
				"--distributed-lock.locks.quote.on-outage=local", "--management.endpoint.health.show-details=always",
				"--server.port=0", "--server.address=127.0.0.1", "--spring.main.banner-mode=off",
				"--logging.level.root=warn");
		boolean web = String.join(" ", more).contains("web-application-type");
		return Stream
			.of(common, List.of(more), web ? List.<String>of() : List.of("--spring.main.web-application-type=none"))
			.flatMap(List::stream)
			.toArray(String[]::new);
	}

	private static LockTemplate locks(ConfigurableApplicationContext context) {
		return context.getBean(LockTemplate.class);
	}

	private static long leaders(ConfigurableApplicationContext... contexts) {
		return Stream.of(contexts).filter((context) -> context.getBean(LeaderElection.class).isLeader()).count();
	}

	private static String health(ConfigurableApplicationContext context) throws Exception {
		URI uri = URI.create("http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port")
				+ "/actuator/health/lock");
		return HttpClient.newHttpClient().send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString()).body();
	}

	@Import(Shop.class)
	@EnableAutoConfigurationWithoutDatabase
	static class Application {

		public static void main(String[] arguments) {
			SpringApplication.run(Application.class, arguments);
		}

		@Bean
		LeaderElection election(LockTemplate locks) {
			return new LeaderElection(locks, "leader", (token) -> {
			}, () -> {
			});
		}

	}

	static class Shop {

		@DistributedLock(name = "export", waitTime = "0s", fallback = "exportRejected")
		public String export() {
			return "exported";
		}

		public String exportRejected(LockException ex) {
			return ex.getClass().getSimpleName();
		}

		@DistributedLock(name = "quote")
		public boolean quoteHasLocalLock() {
			return LockContext.current("quote").orElseThrow().isDegraded();
		}

	}

}
