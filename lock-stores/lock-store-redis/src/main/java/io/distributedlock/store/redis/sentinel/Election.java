package io.distributedlock.store.redis.sentinel;

import java.util.List;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;

import org.springframework.data.redis.connection.RedisNode;

/**
 * Counts the reports of several Sentinels. The result does not depend on their order.
 *
 * @param reports one report for each Sentinel that takes part
 * @param sentinels how many Sentinels are configured
 * @param servers what the servers themselves have reported
 */
record Election(List<SentinelReport> reports, int sentinels, ServerStatuses servers) {

	/** Returns the servers that are named with the highest epoch. */
	List<Candidate> leaders() {
		long epoch = this.reports.stream().mapToLong(SentinelReport::epoch).max().orElse(0);
		return this.reports.stream()
			.collect(Collectors.groupingBy((report) -> this.servers.identity(report.primary())))
			.values()
			.stream()
			.map((votes) -> new Candidate(names(votes, epoch), epoch, votes.size() > this.sentinels / 2))
			.filter((candidate) -> !candidate.names().isEmpty())
			.toList();
	}

	private static List<RedisNode> names(List<SentinelReport> votes, long epoch) {
		return votes.stream().filter((vote) -> vote.epoch() == epoch).map(SentinelReport::primary).toList();
	}

	/**
	 * Selects by the highest epoch, then by a majority, and then by excluding replicas.
	 * An unreachable server is not excluded, because other instances may reach it.
	 * @return the winner, or null if there is a tie or no report
	 */
	@Nullable Candidate winner() {
		List<Candidate> leaders = leaders();
		for (Candidate leader : leaders) {
			if (leaders.size() == 1 || leader.majority()) {
				return leader;
			}
		}
		List<Candidate> remaining = leaders.stream()
			.filter((leader) -> !this.servers.isDemoted(leader.server()))
			.toList();
		return (remaining.size() == 1 && this.servers.isWorking(remaining.get(0).server())) ? remaining.get(0) : null;
	}

	/**
	 * A server that at least one Sentinel names.
	 *
	 * @param names the addresses under which it is named with the epoch
	 * @param epoch the highest epoch of the election
	 * @param majority whether a majority of the configured Sentinels names it
	 */
	record Candidate(List<RedisNode> names, long epoch, boolean majority) {

		RedisNode server() {
			return this.names.get(0);
		}

	}

}
