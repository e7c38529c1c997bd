package io.distributedlock.store.redis.sentinel;

import java.util.List;
import java.util.stream.Collectors;

import io.distributedlock.store.redis.sentinel.Votes.Vote;

import org.springframework.data.redis.connection.RedisNode;

/**
 * Describes Sentinels that disagree, for the log and the lock advisor.
 */
final class Disagreements {

	private static final String REMEDY = " On each Sentinel that names the wrong server, run SENTINEL REMOVE, and"
			+ " SENTINEL MONITOR with the address of the primary. Then stop the wrong server, or attach it to the"
			+ " primary with REPLICAOF.";

	private Disagreements() {
	}

	static String atStartup(List<Vote> votes) {
		return "This instance grants no lock until the Sentinels agree on the primary. The " + describe(votes) + "."
				+ REMEDY;
	}

	static String whileRunning(List<Vote> dissenters, RedisNode primary) {
		return "The " + describe(dissenters) + " as the primary, but locks use " + primary
				+ ". Instances that reach different Sentinels can hold the same lock." + REMEDY;
	}

	private static String describe(List<Vote> votes) {
		return votes.stream()
			.map((vote) -> "Sentinel at " + vote.sentinel() + (vote.responds() ? " names " : " last named ")
					+ vote.report().primary())
			.collect(Collectors.joining(", and the "));
	}

}
