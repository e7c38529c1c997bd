package io.distributedlock.store.redis.redlock;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ExtendReply;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests Redlock's quorum, validity and tokens with a chosen order of replies.
 */
@Tag("gate")
class RedlockVotingTests {

	private static final int TOKENS = SimulatedRedlock.TOKENS;

	private final AttemptId attempt = AttemptId.random();

	private SimulatedRedlock redlock = new SimulatedRedlock(3);

	/** In a vote, Y agrees, N has another holder, and L executes but loses its reply. */
	@ParameterizedTest
	@CsvSource({ "3, 2", "4, 3", "5, 3" })
	void commandSucceedsWithTheReplyThatCompletesAQuorumAndNeverOtherwise(int servers, int quorum) {
		for (Command command : Command.values()) {
			for (String votes : allVotes(servers)) {
				CompletableFuture<?> result = begin(command, votes);
				for (int i = 0; i < servers; i++) {
					vote(i, votes.charAt(i));
					assertThat(outcome(result) == Outcome.SUCCESS).as("%s %s after %d", command, votes, i + 1)
						.isEqualTo(count(votes.substring(0, i + 1), 'Y') >= quorum);
				}
				assertThat(result).as("%s %s", command, votes).isDone();
				if (outcome(result) == Outcome.REJECTION) {
					assertThat(count(votes, 'N')).as("%s %s", command, votes)
						.isGreaterThan((command != Command.ACQUIRE) ? servers - quorum : 0);
				}
				if (command == Command.ACQUIRE) {
					this.redlock.settle();
					assertThat(this.redlock.count(this.attempt)).as("records after %s", votes)
						.isEqualTo((outcome(result) == Outcome.SUCCESS) ? servers - count(votes, 'N') : 0);
					assertThat(this.redlock.unfinishedVotes()).isZero();
				}
			}
		}
	}

	@ParameterizedTest
	@EnumSource
	void rejectionByAMajorityIsNoOutageAndAnOutageIsNoRejection(Command command) {
		CompletableFuture<?> rejected = begin(command, "NNY");
		this.redlock.reply(0, 1);
		assertThat(outcome(rejected)).isEqualTo(Outcome.REJECTION);
		this.redlock.settle();
		assertThat(this.redlock.count(this.attempt)).as("records of the minority").isZero();
		CompletableFuture<?> unknown = begin(command, "YLL");
		for (int i = 0; i < 3; i++) {
			vote(i, "YLL".charAt(i));
		}
		assertThat(failure(unknown).mayHaveExecuted()).isTrue();
	}

	@ParameterizedTest
	@EnumSource(names = { "ACQUIRE", "EXTEND", "RENEW" })
	void quorumAfterTheValidityIsAnOutage(Command command) {
		hold(command, "YYY");
		// The allowance for clock drift uses up this ttl.
		this.redlock.ttl = Duration.ofMillis(2);
		CompletableFuture<?> result = send(command);
		this.redlock.settle();
		assertThat(failure(result)).hasMessageContaining("too late");
		assertThat(this.redlock.count(this.attempt)).isEqualTo((command != Command.ACQUIRE) ? 3 : 0);
	}

	@ParameterizedTest
	@EnumSource(names = { "ACQUIRE", "EXTEND", "RENEW" })
	void validityCountsFromTheRequest(Command command) throws InterruptedException {
		hold(command, "YYY");
		this.redlock.ttl = Duration.ofMillis(20);
		CompletableFuture<?> result = send(command);
		// The servers reply after the ttl.
		Thread.sleep(this.redlock.ttl.toMillis());
		this.redlock.settle();
		assertThat(failure(result)).hasMessageContaining("too late");
	}

	@Test
	void validityIsTheTtlWithoutOnePercentAndTwoMilliseconds() {
		Duration ttl = Duration.ofHours(100);
		assertThat(RedlockContext.isOver(System.nanoTime() - Duration.ofHours(98).toNanos(), ttl)).isFalse();
		assertThat(RedlockContext.isOver(System.nanoTime() - Duration.ofHours(99).minusMillis(2).toNanos(), ttl))
			.isTrue();
	}

	@ParameterizedTest
	@EnumSource(names = { "ACQUIRE", "EXTEND" })
	void firstStepLeavesHalfOfTheTimeoutForTheConfirmation(Command command) {
		begin(command, "YYY");
		assertThat(Duration.ofNanos(this.redlock.server(0).deadline - System.nanoTime()))
			.isBetween(SimulatedRedlock.TIMEOUT.dividedBy(4), SimulatedRedlock.TIMEOUT.dividedBy(2));
	}

	@ParameterizedTest
	@CsvSource({ "ACQUIRE, 0", "ACQUIRE, 1", "EXTEND, 0", "EXTEND, 1" })
	void tokensExceedTheHighestMarkAndCountOnceAQuorumHasStoredThem(Command command, int highest) {
		hold(command, "YYY");
		this.redlock.server(highest).mark = 100;
		CompletableFuture<?> result = send(command);
		this.redlock.reply(0, 1);
		assertThat(result).isNotDone();
		this.redlock.reply(1 - highest);
		assertThat(result.getNow(null)).isIn(new Granted(101, TOKENS), new ExtendReply.Extended(101, TOKENS));
		this.redlock.settle();
		assertThat(this.redlock.servers).allMatch((server) -> server.mark == 100 + TOKENS);
		// The record names the first token of the acquisition.
		assertThat(this.redlock.servers)
			.allMatch((server) -> server.firstToken == ((command == Command.ACQUIRE) ? 101 : 1));
	}

	@ParameterizedTest
	@EnumSource(names = { "ACQUIRE", "EXTEND" })
	void serverThatLostTheRecordConfirmsNoTokensButALateOneDoes(Command command) {
		CompletableFuture<?> result = beginWithLostConfirmation(command);
		this.redlock.reply(2);
		assertThat(result).isNotDone();
		this.redlock.reply(2);
		assertThat(outcome(result)).isEqualTo(Outcome.SUCCESS);
	}

	@ParameterizedTest
	@EnumSource(names = { "ACQUIRE", "EXTEND" })
	void lateServerWithAHigherMarkDoesNotConfirmLowerTokens(Command command) {
		CompletableFuture<?> result = beginWithLostConfirmation(command);
		this.redlock.server(2).mark = 101;
		this.redlock.settle();
		assertThat(failure(result)).hasMessageContainingAll("could not be confirmed", "no longer exists");
		assertThat(this.redlock.count(this.attempt)).isEqualTo((command != Command.ACQUIRE) ? 2 : 0);
	}

	@Test
	void strayConfirmationDoesNotCountWhileOthersArePending() {
		this.redlock.server(0).mark = 100;
		this.redlock.server(2).mark = 200;
		CompletableFuture<AcquireReply> result = this.redlock.acquire(this.attempt);
		this.redlock.reply(0, 1, 2, 2);
		assertThat(result).isNotDone();
		this.redlock.server(1).executeAndLoseReply();
		assertThat(failure(result)).hasMessageContaining("No reply");
	}

	@Test
	void serverThatWasNotReachedReceivesNoCleanup() {
		CompletableFuture<AcquireReply> result = this.redlock.acquire(this.attempt);
		this.redlock.servers.forEach(SimulatedServer::refuseConnection);
		// The third request was pending at the decision.
		assertThat(failure(result).mayHaveExecuted()).isTrue();
		assertThat(this.redlock.servers).noneMatch(SimulatedServer::hasRequest);
	}

	@Test
	void delayedCleanupOfAFailedVoteDoesNotRemoveTheNextOne() {
		begin(Command.ACQUIRE, "YNN");
		this.redlock.reply(0, 1, 2);
		this.redlock.runTimers();
		// The record expires before its cleanup arrives.
		this.redlock.servers.forEach((server) -> server.holder = null);
		CompletableFuture<AcquireReply> second = this.redlock.acquire(this.attempt);
		this.redlock.server(0).delayRequest();
		this.redlock.settle();
		assertThat(outcome(second)).isEqualTo(Outcome.SUCCESS);
		assertThat(this.redlock.servers).allMatch((server) -> server.holder != null);
		this.redlock.release(this.attempt, Duration.ZERO);
		this.redlock.settle();
		assertThat(this.redlock.servers).allMatch((server) -> server.holder == null);
	}

	@Test
	void lockThatIsAcquiredLongAfterAFailedVoteCanBeRenewed() throws Exception {
		begin(Command.ACQUIRE, "YNN");
		this.redlock.settle();
		this.redlock.servers.forEach((server) -> server.holder = null);
		this.redlock.expireAttempts();
		this.redlock.acquire(this.attempt);
		this.redlock.settle();
		CompletableFuture<RenewReply> renewal = this.redlock.renew(this.attempt);
		this.redlock.settle();
		assertThat(renewal).isCompletedWithValue(RenewReply.RENEWED);
	}

	/** A new vote that failed would remove the records of the held lock. */
	@Test
	void grantIsRememberedForARepeatedRequestUntilItsRelease() {
		CompletableFuture<AcquireReply> result = this.redlock.acquire(this.attempt);
		this.redlock.settle();
		assertThat(result).isCompletedWithValue(this.redlock.rememberedReply(this.attempt));
		this.redlock.release(this.attempt, Duration.ZERO);
		this.redlock.settle();
		assertThat(this.redlock.rememberedReply(this.attempt)).isNull();
	}

	@Test
	void acquisitionThatReachedNoServerIsReportedAsNotExecuted() {
		this.redlock.server(0).disconnected = true;
		this.redlock.server(1).disconnected = true;
		assertThat(failure(this.redlock.acquire(this.attempt)).mayHaveExecuted()).isFalse();
		assertThat(this.redlock.server(2).hasRequest()).isFalse();
	}

	@Test
	void splitVoteIsRepeatedAfterItsLastReply() {
		CompletableFuture<?> result = begin(Command.ACQUIRE, "NNY");
		this.redlock.servers.forEach((server) -> server.age = Duration.ZERO);
		this.redlock.replyToAll();
		this.redlock.servers.forEach((server) -> server.holder = null);
		this.redlock.settle();
		assertThat(outcome(result)).isEqualTo(Outcome.SUCCESS);
	}

	@Test
	void serverThatOfferedFewerTokensConfirmsTheWholeBlock() {
		this.redlock.server(1).mostTokens = 1;
		this.redlock.server(2).disconnected = true;
		CompletableFuture<AcquireReply> result = this.redlock.acquire(this.attempt);
		this.redlock.settle();
		assertThat(result).isCompletedWithValue(new Granted(1, TOKENS));
		assertThat(this.redlock.server(1).mark).isEqualTo(TOKENS);
	}

	@Test
	void quorumMayReplyBeforeTheLastServerReceivesTheRequest() {
		this.redlock.servers.forEach((server) -> server.repliesImmediately = true);
		this.redlock.server(0).mark = 100;
		assertThat(this.redlock.acquire(this.attempt)).isCompletedWithValue(new Granted(101, TOKENS));
	}

	@Test
	void batchOfRenewalsHasTheShortestTimeout() {
		this.redlock.renew(this.attempt, Duration.ofMinutes(5), Duration.ofMinutes(1), Duration.ofMinutes(3));
		assertThat(Duration.ofNanos(this.redlock.server(0).deadline - System.nanoTime()))
			.isLessThan(Duration.ofMinutes(1));
	}

	@ParameterizedTest
	@EnumSource(names = { "ACQUIRE", "RENEW" })
	void repliesMayArriveOnDifferentThreads(Command command) {
		CompletableFuture<?> result = begin(command, "YYY");
		this.redlock.reply(0);
		assertThat(CompletableFuture.runAsync(() -> this.redlock.reply(1))).succeedsWithin(Duration.ofSeconds(5));
		assertThat(outcome(result)).isEqualTo(Outcome.SUCCESS);
	}

	@ParameterizedTest
	@CsvSource({ "true", "false" })
	void acquisitionThatArrivesAfterTheEndOfItsLockIsRemoved(boolean released) {
		this.redlock.acquire(this.attempt);
		this.redlock.reply(0, 1);
		CompletableFuture<?> end = released ? this.redlock.release(this.attempt, Duration.ZERO)
				: this.redlock.abandon(this.attempt);
		this.redlock.server(2).delayRequest();
		this.redlock.settle();
		assertThat(end).isCompleted();
		assertThat(this.redlock.count(this.attempt)).isZero();
	}

	@ParameterizedTest
	@CsvSource({ "true", "false" })
	void removalNeedsAQuorumAndIsRepeatedOnTheOtherServers(boolean released) {
		hold(Command.RELEASE, "YYY");
		CompletableFuture<?> end = released ? this.redlock.release(this.attempt, Duration.ZERO)
				: this.redlock.abandon(this.attempt);
		this.redlock.reply(0);
		this.redlock.server(1).refuseConnection();
		this.redlock.server(2).refuseConnection();
		assertThat(failure(end).mayHaveExecuted()).isTrue();
		this.redlock.settle();
		assertThat(this.redlock.servers).allMatch((server) -> server.holder == null);
	}

	@Test
	void serverThatMissedAReleaseKeepsTheKeyToo() {
		hold(Command.RELEASE, "YYY");
		this.redlock.release(this.attempt, Duration.ofHours(1));
		this.redlock.server(2).refuseConnection();
		this.redlock.settle();
		assertThat(this.redlock.servers).allMatch((server) -> server.kept);
	}

	@Test
	void recordsOfAnUnconfirmedKeptKeyAreNotRemoved() {
		hold(Command.RELEASE, "YYY");
		CompletableFuture<ReleaseReply> release = this.redlock.release(this.attempt, Duration.ofHours(1));
		this.redlock.servers.forEach(SimulatedServer::refuseConnection);
		assertThat(failure(release).mayHaveExecuted()).isFalse();
		CompletableFuture<Void> abandoned = this.redlock.abandon(this.attempt);
		this.redlock.settle();
		assertThat(failure(abandoned)).hasMessageContaining("kept period");
		assertThat(this.redlock.count(this.attempt)).isEqualTo(3);
	}

	@Test
	void renewalRestoresAMissingRecordOnlyWhileAQuorumHoldsTheLock() {
		for (boolean lost : List.of(false, true)) {
			hold(Command.RENEW, "YYY");
			this.redlock.server(2).holder = null;
			this.redlock.renew(this.attempt);
			this.redlock.replyToAll();
			if (lost) {
				this.redlock.server(1).holder = null;
			}
			this.redlock.settle();
			assertThat(this.redlock.server(2).holder).isEqualTo(lost ? null : this.attempt);
		}
	}

	@Test
	void lockThatIsReleasedDuringItsRestorationIsNotRestored() {
		hold(Command.RENEW, "YYY");
		this.redlock.server(2).holder = null;
		this.redlock.renew(this.attempt);
		this.redlock.replyToAll();
		this.redlock.runTimers();
		this.redlock.release(this.attempt, Duration.ZERO);
		this.redlock.settle();
		assertThat(this.redlock.servers).allMatch((server) -> server.holder == null);
	}

	@Test
	void acquisitionThatArrivesAfterTheLossOfItsLockIsRemoved() {
		this.redlock.acquire(this.attempt);
		this.redlock.reply(0, 1);
		this.redlock.servers.forEach((server) -> server.holder = AttemptId.random());
		this.redlock.renew(this.attempt);
		this.redlock.reply(0, 1);
		this.redlock.server(2).holder = null;
		this.redlock.server(2).delayRequest();
		this.redlock.settle();
		assertThat(this.redlock.count(this.attempt)).isZero();
	}

	@Test
	void recordsOfAnUnconfirmedKeptKeyAreRemovedAfterItsPeriod() {
		hold(Command.RELEASE, "YYY");
		this.redlock.release(this.attempt, Duration.ofNanos(1));
		this.redlock.servers.forEach(SimulatedServer::refuseConnection);
		this.redlock.abandon(this.attempt);
		this.redlock.replyToAll();
		assertThat(this.redlock.count(this.attempt)).isZero();
	}

	@Test
	void renewalWithoutAQuorumRestoresNothing() {
		hold(Command.RENEW, "YYY");
		this.redlock.server(2).holder = null;
		this.redlock.renew(this.attempt);
		this.redlock.server(0).refuseConnection();
		this.redlock.settle();
		assertThat(this.redlock.server(2).holder).isNull();
	}

	/** Records expire at random, so two attempts can both believe that they hold. */
	@Test
	void tokensNeverOverlapAndExceedThoseOfEachEarlierReply() {
		Random random = new Random(Seeds.fixed(121));
		this.redlock = new SimulatedRedlock(5);
		List<Granted> grants = new ArrayList<>();
		List<Long> margins = new ArrayList<>();
		for (int step = 0; step < 20_000; step++) {
			SimulatedServer server = this.redlock.server(random.nextInt(5));
			int choice = random.nextInt(40);
			if (choice == 0) {
				long floor = grants.stream().mapToLong((grant) -> grant.firstToken() + TOKENS).max().orElse(0);
				this.redlock.acquire(AttemptId.random()).thenAccept((reply) -> {
					if (reply instanceof Granted granted) {
						grants.add(granted);
						margins.add(granted.firstToken() - floor);
					}
				});
			}
			else if (choice < 5) {
				server.holder = null;
				server.mark += random.nextInt(2 * TOKENS);
			}
			else if (server.hasRequest()) {
				List.<Runnable>of(server::executeAndLoseReply, server::delayRequest, server::reply)
					.get(Math.min(choice - 5, 2))
					.run();
			}
		}
		List<Long> tokens = grants.stream().map(Granted::firstToken).sorted().toList();
		assertThat(margins).hasSizeGreaterThan(20).allMatch((margin) -> margin >= 0);
		for (int i = 1; i < tokens.size(); i++) {
			assertThat(tokens.get(i) - tokens.get(i - 1)).isGreaterThanOrEqualTo(TOKENS);
		}
	}

	private CompletableFuture<?> beginWithLostConfirmation(Command command) {
		hold(command, "YYY");
		this.redlock.server(0).mark = 100;
		CompletableFuture<?> result = send(command);
		this.redlock.reply(0, 1);
		this.redlock.server(1).holder = null;
		this.redlock.reply(1);
		assertThat(result).isNotDone();
		return result;
	}

	private CompletableFuture<?> begin(Command command, String votes) {
		hold(command, votes);
		return send(command);
	}

	private void hold(Command command, String votes) {
		this.redlock = new SimulatedRedlock(votes.length());
		for (int i = 0; i < votes.length(); i++) {
			SimulatedServer server = this.redlock.server(i);
			if (votes.charAt(i) == 'N') {
				server.holder = AttemptId.random();
			}
			else if (command != Command.ACQUIRE) {
				server.holder = this.attempt;
				server.firstToken = 1;
				server.mark = 1;
			}
		}
	}

	private CompletableFuture<?> send(Command command) {
		return switch (command) {
			case ACQUIRE -> this.redlock.acquire(this.attempt);
			case EXTEND -> this.redlock.extend(this.attempt);
			case RENEW -> this.redlock.renew(this.attempt);
			case RELEASE -> this.redlock.release(this.attempt, Duration.ZERO);
		};
	}

	private void vote(int server, char vote) {
		if (vote == 'L') {
			this.redlock.server(server).executeAndLoseReply();
		}
		else {
			this.redlock.reply(server);
		}
	}

	private static List<String> allVotes(int servers) {
		return (servers == 0) ? List.of("")
				: allVotes(servers - 1).stream()
					.flatMap((votes) -> Stream.of(votes + 'Y', votes + 'N', votes + 'L'))
					.toList();
	}

	private static long count(String votes, char vote) {
		return votes.chars().filter((each) -> each == vote).count();
	}

	private static Outcome outcome(CompletableFuture<?> result) {
		Object reply = result.isCompletedExceptionally() ? null : result.getNow(null);
		if (reply instanceof Granted || reply instanceof ExtendReply.Extended || reply instanceof RenewReply.Renewed
				|| reply instanceof ReleaseReply.Released) {
			return Outcome.SUCCESS;
		}
		return (reply == null || reply instanceof RenewReply.Failed) ? Outcome.UNKNOWN : Outcome.REJECTION;
	}

	private static StoreException failure(CompletableFuture<?> result) {
		assertThat(result).isDone();
		Object failure = result
			.handle((reply, thrown) -> (reply instanceof RenewReply.Failed failed) ? failed.cause()
					: (thrown != null && !(thrown instanceof StoreException)) ? thrown.getCause() : thrown)
			.join();
		assertThat(failure).isInstanceOf(StoreException.class);
		return (StoreException) failure;
	}

	enum Command {

		ACQUIRE, EXTEND, RENEW, RELEASE

	}

	private enum Outcome {

		SUCCESS, REJECTION, UNKNOWN

	}

}
