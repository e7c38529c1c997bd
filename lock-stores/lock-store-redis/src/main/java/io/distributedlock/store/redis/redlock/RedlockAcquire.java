package io.distributedlock.store.redis.redlock;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.spi.internal.StorePausedException;

/**
 * Asks a quorum for a grant, in one {@link Round} or, after a split vote, in a few.
 * <p>
 * A vote is split if nobody can have won it: some servers granted the lock to one, some
 * to another. If each then answered "taken", a caller that does not wait would be refused
 * a lock that nobody holds. So each takes back what it got, and the rivals repeat the
 * vote in turn. A repetition that does not fit into the command's timeout is postponed to
 * the engine's next command, for which every caller waits.
 * <p>
 * A vote that failed leaves nothing behind: what was granted, or may have been, is taken
 * back at once and as long as it takes, also from servers that answer later.
 */
final class RedlockAcquire {

	private static final int MOST_ROUNDS = 8;

	private static final long SHORTEST_PAUSE = 300_000;

	private static final long FIRST_PAUSE = 1_500_000;

	private final RedlockContext context;

	private final AcquireCommand command;

	private final long deadline;

	private final CompletableFuture<AcquireReply> result = new CompletableFuture<>();

	RedlockAcquire(RedlockContext context, AcquireCommand command) {
		this.context = context;
		this.command = command;
		this.deadline = System.nanoTime() + command.timeout().toNanos();
	}

	CompletableFuture<AcquireReply> start() {
		round(this.context.attempts().takePostponedRound(this.command.attempt()));
		return this.result;
	}

	private void round(int number) {
		this.context.attempts().keep(this.command.attempt(), this.command.ttl());
		AttemptId id = this.context.attempts().current(this.command.attempt());
		Round round = new Round(id, number);
		this.context.attempts().opened(round);
		long now = System.nanoTime();
		// Half of the time is left for the second step.
		round.start(now + (this.deadline - now) / 2);
	}

	/**
	 * One vote.
	 */
	final class Round extends RedlockRound {

		private final int number;

		private final long startedAt = System.nanoTime();

		private boolean ended;

		/** Whether the vote has failed, and is neither reported nor repeated yet. */
		private boolean undecided;

		/** Whether a server has or may have granted the lock in a failed vote. */
		private boolean traces;

		Round(AttemptId id, int number) {
			super(RedlockAcquire.this.context.nodes(), RedlockAcquire.this.command.key(), id,
					RedlockAcquire.this.command.ttl(), RedlockAcquire.this.deadline);
			this.number = number;
		}

		@Override
		CompletableFuture<Offer> ask(RedlockNode node, long until) {
			if (this.number > 0 && node.isSilent()) {
				throw node.leftOut(); // A repetition must not wait for this server again.
			}
			AcquireCommand asked = RedlockAcquire.this.command;
			return node
				.acquire(new AcquireCommand(asked.key(), attempt(), asked.ttl(), asked.tokens(),
						asked.repeated() || this.number > 0, asked.timeout()), until)
				.thenApply((reply) -> switch (reply) {
					case AcquireReply.Granted granted -> Offer.of(granted.firstToken(), granted.tokens());
					case AcquireReply.Refused refused -> Offer.none(refused.holder(), refused.freeIn());
				});
		}

		@Override
		long firstToWrite(long first) {
			return first;
		}

		@Override
		void agreed(long first, int tokens) {
			settleIfDone();
			if (RedlockContext.isOver(this.startedAt, ttl())) {
				fail();
				giveUp(nodes().outage(
						"The servers reached a majority too late for the lock's ttl of " + ttl().toMillis() + " ms",
						failures(), true));
				return;
			}
			AcquireReply.Granted reply = new AcquireReply.Granted(first, tokens);
			RedlockAcquire.this.context.attempts().granted(RedlockAcquire.this.command.attempt(), reply, ttl());
			then(() -> RedlockAcquire.this.result.complete(reply));
		}

		@Override
		void impossible() {
			takeBack();
			this.undecided = true;
			decide();
		}

		/**
		 * Reports or repeats a failed vote, as soon as its cause is known.
		 */
		private void decide() {
			FailedVote vote = new FailedVote(nodes(), voters(), ttl(), this.number > 0);
			FailedVote.Cause cause = vote.cause();
			this.undecided = cause == FailedVote.Cause.UNKNOWN;
			switch (cause) {
				case OUTAGE -> report(nodes().outage("The lock could not be acquired", failures(), false));
				case PAUSED -> report(vote.shortestPause());
				case TAKEN -> reject(vote);
				case SPLIT -> repeatOrReject(vote);
				case UNKNOWN -> {
					// The next reply calls this method again.
				}
			}
		}

		private void repeatOrReject(FailedVote vote) {
			int next = this.number + 1;
			if (next >= MOST_ROUNDS) {
				reject(vote);
				return;
			}
			long roundTrip = vote.quorumRoundTrip();
			long pause = pauseBefore(next, vote.rank(), roundTrip);
			then(() -> repeat(next, pause, roundTrip));
		}

		private void reject(FailedVote vote) {
			AcquireReply rejection = vote.rejection();
			then(() -> RedlockAcquire.this.result.complete(rejection));
		}

		@Override
		void unconfirmed() {
			giveUp(nodes().outage("The lock's fencing token could not be confirmed", failures(), true));
		}

		private void giveUp(StoreException failure) {
			takeBack();
			report(failure);
		}

		private void report(StoreException failure) {
			StoreException told = this.traces ? StoreFailures.asOutcomeUnknown(failure) : failure;
			then(() -> RedlockAcquire.this.result.completeExceptionally(told));
		}

		/**
		 * Takes back what the servers have granted or may have.
		 */
		private void takeBack() {
			for (Voter voter : voters()) {
				if (voter.mayHold()) {
					this.traces = true;
					if (voter.said != Said.NOTHING) {
						takeBack(voter);
					}
				}
			}
			if (this.traces) {
				RedlockAcquire.this.context.attempts().replace(RedlockAcquire.this.command.attempt());
			}
			settleIfDone();
		}

		private void takeBack(Voter voter) {
			then(() -> RedlockAcquire.this.context.sweeper(voter.node).takeBack(key(), attempt(), ttl()));
		}

		@Override
		void late(Voter voter) {
			if ((hasFailed() || this.ended) && voter.mayHold()) {
				takeBack(voter);
			}
			if (this.undecided) {
				decide();
			}
			settleIfDone();
		}

		/**
		 * The grant is given back.
		 */
		void end() {
			transition(() -> this.ended = true);
		}

		private void settleIfDone() {
			if (hasAllAnswers()) {
				RedlockAcquire.this.context.attempts().settled(this);
			}
		}

	}

	/**
	 * Rivals are two round trips apart, or half a node timeout, which a request needs at
	 * most to reach a server. The random part separates rivals of the same rank.
	 */
	private long pauseBefore(int number, int rank, long roundTrip) {
		long turn = Math.min(roundTrip, this.context.nodes().nodeTimeout() / 4);
		return turn * (1 + 2L * rank) + ThreadLocalRandom.current().nextLong(SHORTEST_PAUSE, FIRST_PAUSE << number);
	}

	/**
	 * Votes again after a pause. A vote without time for its two steps and a reserve
	 * would appear as an outage, and is therefore postponed.
	 */
	private void repeat(int number, long pause, long roundTrip) {
		long needed = Math.max(3 * roundTrip, this.command.timeout().toNanos() / 3);
		if (this.deadline - System.nanoTime() - pause < needed) {
			this.context.attempts().postponeRound(this.command.attempt(), number);
			this.result.completeExceptionally(new StorePausedException(
					"Simultaneous callers have each won a minority of the Redlock servers. The error is temporary; retry.",
					Duration.ofNanos(pause)));
			return;
		}
		try {
			this.context.timer().schedule(() -> round(number), pause, TimeUnit.NANOSECONDS);
		}
		catch (RejectedExecutionException ex) {
			this.result.completeExceptionally(StoreFailures.closed("The lock store is closed.", false));
		}
	}

}
