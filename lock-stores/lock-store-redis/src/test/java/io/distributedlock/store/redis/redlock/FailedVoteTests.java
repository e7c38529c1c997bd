package io.distributedlock.store.redis.redlock;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.spi.internal.StorePausedException;
import io.distributedlock.store.redis.redlock.FailedVote.Cause;
import io.distributedlock.store.redis.redlock.RedlockRound.Offer;
import io.distributedlock.store.redis.redlock.RedlockRound.Said;
import io.distributedlock.store.redis.redlock.RedlockRound.Voter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link FailedVote}. In a vote, Y agrees, a and b are the new records of
 * rivals, O is an old record, F has failed, P is paused, and ? has not replied yet.
 */
class FailedVoteTests {

	private static final Duration TTL = Duration.ofSeconds(30);

	private static final Duration NODE_TIMEOUT = Duration.ofMillis(500);

	@ParameterizedTest
	@CsvSource({ "FF?,OUTAGE", "PPFFF,OUTAGE", "aa?,TAKEN", "OFY,TAKEN", "abF,TAKEN", "aaP,TAKEN", "ab?,UNKNOWN",
			"OP?,UNKNOWN", "abY,SPLIT", "aPY,SPLIT", "FaabY,SPLIT", "PPY,PAUSED", "OPY,PAUSED", "FPY,PAUSED" })
	void causeFollowsFromTheReplies(String replies, Cause cause) {
		assertThat(vote(replies).cause()).isEqualTo(cause);
	}

	@Test
	void roundTripIsThatOfTheReplyThatCompletesAQuorum() {
		FailedVote vote = vote("FaaYb");
		List<Long> roundTrips = List.of(1L, 30L, 10L, 20L, 300_000_000L);
		for (int i = 0; i < roundTrips.size(); i++) {
			vote.voters().get(i).roundTrip = roundTrips.get(i);
		}
		assertThat(vote.quorumRoundTrip()).isEqualTo(30);
		assertThat(vote.rank()).isEqualTo(2);
	}

	@Test
	void recordThatARivalIsStillRemovingFromASlowServerIsNoHolder() {
		FailedVote vote = vote("FYa");
		vote.voters().get(2).offer = Offer.none("a", TTL.minusMillis(700));
		assertThat(vote.cause()).isEqualTo(Cause.TAKEN);
		vote.voters().get(2).roundTrip = Duration.ofMillis(300).toNanos();
		assertThat(vote.cause()).isEqualTo(Cause.SPLIT);
	}

	@ParameterizedTest
	@CsvSource({ "620,SPLIT", "630,TAKEN", "-620,SPLIT" })
	void recordOfARivalThatWaitsForTheNodeTimeoutIsNoHolder(long age, Cause cause) {
		FailedVote vote = vote("YaF");
		vote.voters().get(1).offer = Offer.none("a", TTL.minusMillis(age));
		assertThat(vote.cause()).isEqualTo(cause);
	}

	private static FailedVote vote(String replies) {
		RedlockNode node = new SimulatedServer().node;
		List<Voter> voters = new ArrayList<>();
		for (char reply : replies.toCharArray()) {
			Voter voter = new Voter(node);
			voter.said = switch (reply) {
				case 'Y' -> Said.YES;
				case 'F', 'P' -> Said.FAILED;
				case '?' -> Said.NOTHING;
				default -> Said.NO;
			};
			if (voter.said == Said.FAILED) {
				voter.failure = (reply == 'P') ? new StorePausedException("Paused", Duration.ofSeconds(1))
						: StoreFailures.notExecutedRetryable("Down", null);
			}
			else if (voter.said != Said.NOTHING) {
				voter.offer = (reply == 'Y') ? Offer.of(1, 1)
						: Offer.none(String.valueOf(reply), (reply == 'O') ? TTL.dividedBy(2) : TTL);
			}
			voters.add(voter);
		}
		return new FailedVote(new RedlockNodes(Collections.nCopies(voters.size(), node), NODE_TIMEOUT.toNanos()),
				voters, TTL, false);
	}

}
