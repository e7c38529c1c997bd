package io.distributedlock.store.redis.redlock;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.internal.StorePausedException;
import io.distributedlock.store.redis.redlock.RedlockRound.Said;
import io.distributedlock.store.redis.redlock.RedlockRound.Voter;

/**
 * Explains why an acquisition has no quorum (rule R10). The voters are read under the
 * mutex of their round.
 *
 * @param nodes the servers
 * @param voters what each server has replied so far
 * @param ttl the ttl that the caller has requested
 * @param repeated whether an earlier vote of this acquisition was split
 */
record FailedVote(RedlockNodes nodes, List<Voter> voters, Duration ttl, boolean repeated) {

	/** The record of a kept key names no holder. */
	private static final String KEPT = "";

	Cause cause() {
		int unavailable = count(Said.FAILED) - (int) pauses().count();
		if (this.nodes.preventQuorum(unavailable)) {
			return Cause.OUTAGE;
		}
		boolean complete = count(Said.NOTHING) == 0;
		if (isSplit()) {
			return complete ? Cause.SPLIT : Cause.UNKNOWN;
		}
		if (this.nodes.preventQuorum(unavailable + count(Said.NO))) {
			return Cause.TAKEN;
		}
		return complete ? Cause.PAUSED : Cause.UNKNOWN;
	}

	private boolean isSplit() {
		boolean hasWinner = votesByHolder().values().stream().anyMatch((votes) -> votes >= this.nodes.quorum());
		int blocked = count(Said.FAILED) + count((voter) -> voter.said == Said.NO && !isRivalVote(voter));
		// A caller that has won no server has blocked no rival, and need not repeat.
		boolean isRival = this.repeated || count(Said.YES) + count(Said.NOTHING) > 0;
		return !hasWinner && !this.nodes.preventQuorum(blocked) && isRival;
	}

	/**
	 * A simultaneous rival has a new record. It keeps that record while it waits for the
	 * slowest server, and then needs time to remove it. A rival with a longer ttl regards
	 * the caller's record as old, and so yields after one vote.
	 */
	private boolean isRivalVote(Voter voter) {
		Duration age = this.ttl.minus(voter.offer().freeIn());
		Duration margin = Duration.ofNanos(this.nodes.nodeTimeout() * 5 / 4 + voter.roundTrip);
		boolean old = age.compareTo(margin) > 0;
		boolean longer = age.negated().compareTo(margin) > 0;
		return voter.offer().holder() != null && !old && !(longer && this.repeated);
	}

	/**
	 * Returns the caller's place among the rivals of a split vote, which is the order of
	 * the servers that they have won.
	 */
	int rank() {
		return (int) this.voters.stream()
			.takeWhile((voter) -> voter.said != Said.YES)
			.filter((voter) -> voter.said == Said.NO)
			.count();
	}

	/**
	 * Returns the nanoseconds until the reply that completed a quorum of replies in a
	 * split vote. A repetition can succeed without the slower servers.
	 */
	long quorumRoundTrip() {
		return this.voters.stream()
			.filter((voter) -> voter.offer != null)
			.mapToLong((voter) -> voter.roundTrip)
			.sorted()
			.limit(this.nodes.quorum())
			.max()
			.orElse(0);
	}

	/** Returns the pause that ends first. */
	StorePausedException shortestPause() {
		return pauses().min(Comparator.comparing(StorePausedException::remaining)).orElseThrow();
	}

	/** Returns the reply to the caller, which names the holder with the most votes. */
	AcquireReply.Refused rejection() {
		String holder = votesByHolder().entrySet().stream().max(Map.Entry.comparingByValue()).orElseThrow().getKey();
		boolean kept = holder.equals(KEPT);
		return new AcquireReply.Refused(kept ? null : holder, freeIn(), false, kept);
	}

	/** Returns when a quorum is free, as far as the servers have reported it. */
	private Duration freeIn() {
		return this.voters.stream()
			.filter((voter) -> voter.said != Said.FAILED)
			.map((voter) -> (voter.said == Said.NO) ? voter.offer().freeIn() : Duration.ZERO)
			.sorted()
			.limit(this.nodes.quorum())
			.max(Comparator.naturalOrder())
			.orElseThrow();
	}

	private Map<String, Long> votesByHolder() {
		return this.voters.stream()
			.filter((voter) -> voter.said == Said.NO)
			.collect(Collectors.groupingBy((voter) -> Objects.requireNonNullElse(voter.offer().holder(), KEPT),
					Collectors.counting()));
	}

	private Stream<StorePausedException> pauses() {
		return this.voters.stream()
			.flatMap((voter) -> Stream.ofNullable(voter.failure))
			.filter(StorePausedException.class::isInstance)
			.map(StorePausedException.class::cast);
	}

	private int count(Said said) {
		return count((voter) -> voter.said == said);
	}

	private int count(Predicate<Voter> condition) {
		return (int) this.voters.stream().filter(condition).count();
	}

	/**
	 * Why a vote has failed.
	 */
	enum Cause {

		/** The cause depends on replies that are outstanding. */
		UNKNOWN,

		/** Too few servers are available. */
		OUTAGE,

		/** Simultaneous rivals have each won a minority. */
		SPLIT,

		/** Another caller holds the lock, or may hold it. */
		TAKEN,

		/** A quorum is possible once restarted servers have ended their pause. */
		PAUSED

	}

}
