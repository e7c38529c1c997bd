package io.distributedlock.sample;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

import io.distributedlock.sample.Client.Answer;
import io.distributedlock.test.outage.Freezer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What the application says while a server stands still: connections are open, and
 * nothing is answered.
 */
@Tag("all")
class FrozenServersTests {

	private static final Logger logger = LoggerFactory.getLogger(FrozenServersTests.class);

	/** Twice what the time limits of the configuration add up to. */
	private static final Duration SOON = Duration.ofSeconds(12);

	private static final Instances instances = new Instances();

	@TempDir
	private static Path temp;

	private static Path directory;

	private static Client shop;

	@BeforeAll
	static void startWithServersOfItsOwn() throws IOException {
		directory = temp.toRealPath();
		shop = Instances.client(instances.start(new Class<?>[] { SeckillApplication.class }, directory.toString()));
	}

	@AfterAll
	static void stop() {
		instances.close();
	}

	@AfterEach
	void awaitServers() {
		Awaitility.await()
			.atMost(Duration.ofSeconds(60))
			.untilAsserted(() -> assertThat(shop.get("/actuator/health").status()).isEqualTo(200));
	}

	@ParameterizedTest
	@CsvSource({ "redis, redis", "postgres, db" })
	@Tag("timing")
	void healthTellsSoonThatAServerStandsStill(String server, String indicator) {
		JsonNode health = whileFrozen(server, () -> shop.get("/actuator/health")).as(503);
		assertThat(health.get("components").get(indicator).get("status").asString()).isEqualTo("DOWN");
	}

	@ParameterizedTest
	@CsvSource({ "redis, true, lock-store-unavailable", "postgres, true, database-unavailable",
			"postgres, false, database-unavailable" })
	@Tag("timing")
	void buyersAreToldSoonToComeBackWhileAServerStandsStill(String server, boolean lock, String type) {
		Answer answer = whileFrozen(server,
				() -> lock ? shop.buy("frozen", "ann") : shop.buyWithoutLock("frozen", "ann"));
		answer.asProblem(503, type);
		assertThat(answer.header("Retry-After")).hasValue("5");
	}

	private static Answer whileFrozen(String server, Supplier<Answer> request) {
		// Connections that were used a moment ago are not tested by their pool.
		shop.openSale("frozen", 1);
		ProcessHandle[] processes = Instances.freeze(directory, List.of(server));
		try {
			long start = System.nanoTime();
			Answer answer = request.get();
			Duration elapsed = Duration.ofNanos(System.nanoTime() - start);
			logger.info("With {} frozen, {} was answered after {}", server, answer.response().uri(), elapsed);
			assertThat(elapsed).isLessThan(SOON);
			return answer;
		}
		finally {
			Freezer.thaw(processes);
		}
	}

}
