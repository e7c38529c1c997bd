package io.distributedlock.store.redis.redlock;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Counts the rounds in which no instance runs a job. Runs by name only, and logs the
 * figures. The pauses are random, so one round in a hundred may be missed.
 */
class SplitVoteDrill {

	@ParameterizedTest
	@CsvSource({ "lettuce,3,4,500", "jedis,3,4,500", "lettuce,5,4,500", "jedis,5,4,500", "lettuce,5,40,100" })
	void jobRunsWithABareMajority(String client, int servers, int instances, int rounds) throws Exception {
		try (SimultaneousJobs jobs = new SimultaneousJobs(client, servers, instances)) {
			int missed = jobs.missedRounds(rounds);
			LoggerFactory.getLogger(getClass())
				.info("{}, {} of {} servers down, {} instances: {} of {} rounds missed", client, servers / 2, servers,
						instances, missed, rounds);
			assertThat(missed).isLessThanOrEqualTo(rounds / 100);
		}
	}

}
