package io.distributedlock.store.redis.redlock;

import java.time.Duration;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Counts the rounds in which no instance runs a job, with the default timeouts. Runs by
 * name only, and logs the figures.
 */
class SplitVoteDrill {

	private static final int ROUNDS = 500;

	@ParameterizedTest
	@CsvSource({ "lettuce,3,4", "jedis,3,4", "lettuce,5,4", "jedis,5,4" })
	void jobRunsWithASlowServer(String client, int servers, int instances) throws Exception {
		assertNoRoundIsMissed(client, servers, instances, 0, 300);
	}

	@ParameterizedTest
	@CsvSource({ "lettuce,3,4", "jedis,3,4", "lettuce,5,4", "jedis,5,4" })
	void jobRunsWithABareMajority(String client, int servers, int instances) throws Exception {
		assertNoRoundIsMissed(client, servers, instances, servers / 2, 0);
	}

	@ParameterizedTest
	@CsvSource({ "lettuce,3,4", "jedis,3,4", "lettuce,5,4", "jedis,5,4" })
	void jobRunsWithASlowAndADeadServer(String client, int servers, int instances) throws Exception {
		assertNoRoundIsMissed(client, servers, instances, 1, 300);
	}

	/**
	 * Loading a script or opening a connection takes a second round trip, which exceeds
	 * the node timeout. The first calls therefore report an outage.
	 */
	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void newInstancesOvercomeASlowAndADeadServer(String client) throws Exception {
		try (SimultaneousJobs jobs = new SimultaneousJobs(client, 3, 4, Duration.ofSeconds(1))) {
			jobs.kill(1);
			jobs.slowDownLastServer(Duration.ofMillis(300));
			long start = System.nanoTime();
			await().atMost(Duration.ofSeconds(30)).until(() -> jobs.missedRounds(1, 1) == 0);
			long millis = Duration.ofNanos(System.nanoTime() - start).toMillis();
			int missed = jobs.missedRounds(10, 1);
			LoggerFactory.getLogger(getClass())
				.info("{}, new instances: first holder after {} ms, then {} of 10 rounds missed", client, millis,
						missed);
			assertThat(missed).isZero();
		}
	}

	private void assertNoRoundIsMissed(String client, int servers, int instances, int dead, int slowMillis)
			throws Exception {
		// Jedis has at most 16 calls in flight to the slow server.
		int concurrency = (slowMillis == 0) ? 4 : client.equals("jedis") ? 8 : 16;
		try (SimultaneousJobs jobs = new SimultaneousJobs(client, servers, instances, Duration.ofSeconds(1))) {
			jobs.warmUp();
			jobs.kill(dead);
			jobs.slowDownLastServer(Duration.ofMillis(slowMillis));
			int missed = jobs.missedRounds(ROUNDS, concurrency);
			LoggerFactory.getLogger(getClass())
				.info("{}, {} instances, {} of {} servers down, one {} ms away: {} of {} rounds missed", client,
						instances, dead, servers, slowMillis, missed, ROUNDS);
			assertThat(missed).isZero();
		}
	}

}
