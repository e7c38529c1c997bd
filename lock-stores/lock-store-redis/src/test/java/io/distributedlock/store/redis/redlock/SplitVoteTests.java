package io.distributedlock.store.redis.redlock;

import java.time.Duration;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.redis.RedlockFixture;
import io.distributedlock.store.redis.RedlockLockStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Split votes while a server is down or slow (rule R10). {@link SplitVoteDrill} is the
 * long version.
 */
@Tag("all")
class SplitVoteTests {

	private static final LockKey KEY = LockKey.of("job");

	/** Without repetitions, about a quarter of the rounds is missed. */
	@ParameterizedTest
	@CsvSource({ "lettuce,3", "jedis,5" })
	void oneOfSeveralSimultaneousCallersAcquiresTheLock(String client, int servers) throws Exception {
		try (SimultaneousJobs jobs = new SimultaneousJobs(client, servers, 4, RedlockFixture.TIMEOUT)) {
			jobs.kill(servers / 2);
			assertThat(jobs.missedRounds(60, 1)).isZero();
		}
	}

	/**
	 * Each instance is close to another server, so the first vote is split. The last
	 * server needs 54 % of the node timeout, and every quorum includes it if one of three
	 * is dead.
	 */
	@ParameterizedTest
	@CsvSource({ "lettuce,3,0", "jedis,3,0", "lettuce,3,1", "jedis,3,1", "lettuce,5,1" })
	void splitVoteWithASlowServerHasAWinner(String client, int servers, int dead) throws Exception {
		int running = servers - dead;
		try (SimultaneousJobs jobs = new SimultaneousJobs(client, servers, running, Duration.ofSeconds(6))) {
			jobs.warmUp();
			jobs.kill(dead);
			for (int instance = 0; instance < running; instance++) {
				for (int server = dead; server < servers; server++) {
					Duration request = Duration.ofMillis((server == dead + instance) ? 0 : 300);
					Duration reply = (server == servers - 1) ? Duration.ofMillis(1620).minus(request) : Duration.ZERO;
					jobs.delay(instance, server, request, reply);
				}
			}
			assertThat(jobs.missedRounds(1, 1)).isZero();
		}
	}

	/** The first server is down, the second has the record, and the third is free. */
	@ParameterizedTest
	@CsvSource({ "h,other,60000,8", "h,other,600000,2", "h,other,40000,1", "c,'',600000,1" })
	void repetitionsHaveABoundAndAnOldRecordOrKeptKeyCausesNone(String kind, String instance, String remainingTtl,
			int votes) {
		try (RedlockFixture redlock = new RedlockFixture(3)) {
			RedlockLockStore store = redlock.connect();
			redlock.server(0).kill();
			redlock.server(1)
				.command("SET", "lock:l:" + KEY.id(), "1" + kind + AttemptId.random() + "0".repeat(32) + instance, "PX",
						remainingTtl);
			redlock.server(1).command("CONFIG", "RESETSTAT");
			assertThat(RedlockFixture.acquire(store, KEY, AttemptId.random())).isInstanceOf(Refused.class);
			// Each rejection reads the remaining ttl once.
			assertThat(Pattern.compile("(?<=cmdstat_pttl:calls=)\\d+")
				.matcher(redlock.server(1).command("INFO", "commandstats"))
				.results()
				.map(MatchResult::group)).containsExactly(String.valueOf(votes));
		}
	}

}
