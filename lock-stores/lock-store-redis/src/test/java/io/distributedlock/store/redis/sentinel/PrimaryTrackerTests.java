package io.distributedlock.store.redis.sentinel;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;

import io.distributedlock.store.redis.client.PrimarySource.Term;
import io.distributedlock.store.redis.sentinel.ServerStatus.Role;
import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import org.springframework.data.redis.connection.RedisNode;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Rule R16, with three configured Sentinels.
 */
class PrimaryTrackerTests {

	private static final RedisNode A = new RedisNode("a", 1);

	private static final RedisNode B = new RedisNode("b", 1);

	private static final ServerStatus REPLICA = new ServerStatus(Role.REPLICA, "replica");

	private PrimaryTracker tracker;

	private long now;

	@BeforeEach
	void start() {
		start(3);
	}

	private void start(int sentinels) {
		this.tracker = new PrimaryTracker();
		this.tracker.connect(sentinels, this.now);
		this.tracker.beginSelection(this.now);
	}

	private static ServerStatus working(String id) {
		return new ServerStatus(Role.PRIMARY, id);
	}

	/**
	 * Queries both servers at the start and the end of a period, and returns the primary.
	 */
	private RedisNode observeFor(Duration period, ServerStatus a, ServerStatus b) {
		for (Duration step : List.of(Duration.ZERO, period)) {
			elapse(step);
			this.tracker.observe(B, b, this.now);
			this.tracker.observe(A, a, this.now);
		}
		return this.tracker.current().primary();
	}

	private void reportAll(RedisNode primary, long epoch) {
		for (int sentinel = 0; sentinel < 3; sentinel++) {
			report(sentinel, primary, epoch);
		}
	}

	private Term report(int sentinel, RedisNode primary, long epoch) {
		return update(sentinel, new SentinelReport(primary, epoch, false, 0, true));
	}

	private Term promoting(int sentinel, RedisNode primary, long epoch) {
		return update(sentinel, new SentinelReport(primary, epoch, true, 0, true));
	}

	private Term update(int sentinel, SentinelReport report) {
		this.tracker.update("sentinel-" + sentinel, report, this.now);
		return this.tracker.current();
	}

	private void elapse(Duration time) {
		this.now += time.toNanos();
	}

	@Test
	void oneHigherEpochOverridesTheMajority() {
		report(0, A, 1);
		report(1, A, 1);
		assertThat(report(2, B, 2)).isEqualTo(new Term(B, false));
		elapse(Duration.ofMinutes(1));
		assertThat(report(0, A, 1).primary()).isEqualTo(B);
	}

	@Test
	void outdatedSentinelIsIgnoredEvenIfNoOtherResponds() {
		Term term = report(0, B, 2);
		this.tracker.connect(3, this.now);
		elapse(Duration.ofMinutes(1));
		assertThat(report(1, A, 1)).isSameAs(term);
		assertThat(promoting(1, A, 1)).isSameAs(term);
	}

	@Test
	void switchIsFollowedWithoutEpochsAsSoonAsAMajorityKnowsOfIt() {
		reportAll(A, 0);
		assertThat(report(0, B, 0).primary()).isEqualTo(A);
		assertThat(report(1, B, 0).primary()).isEqualTo(B);
		assertThat(report(2, A, 0).primary()).isEqualTo(B);
	}

	@Test
	void reportWithoutAnEpochDoesNotLoseAgainstAnInitialEpoch() {
		assertThat(SentinelReport.of(Map.of(), List.of("a", "1"))).isEqualTo(new SentinelReport(A, 0, false, 0, false));
	}

	@Test
	void locksPauseWhileTheOnlyRespondingSentinelNamesAnotherServerWithoutAnEpoch() {
		start(2);
		update(0, new SentinelReport(A, 0, false, 0, false));
		assertThat(update(0, new SentinelReport(B, 0, false, 0, false))).isEqualTo(new Term(A, true));
		assertThat(update(1, new SentinelReport(A, 0, false, 0, false))).isEqualTo(new Term(A, false));
		assertThat(update(1, new SentinelReport(B, 0, false, 0, false))).isEqualTo(new Term(B, false));
	}

	@Test
	void locksContinueIfThatSentinelShowsThatItsEpochIsNotHigher() {
		start(2);
		report(0, A, 0);
		assertThat(report(0, B, 0)).isEqualTo(new Term(A, false));
	}

	@Test
	void switchIsFollowedAfterTheEpochsWereReset() {
		report(0, A, 7);
		report(0, A, 0);
		assertThat(report(0, B, 1).primary()).isEqualTo(B);
	}

	@Test
	void sentinelThatRestartsWithAnOldConfigurationIsIgnored() {
		report(0, B, 2);
		assertThat(report(0, A, 1).primary()).isEqualTo(B);
	}

	@Test
	void undisputedMajorityWithALowerEpochIsFollowedAfterADelay() {
		report(0, A, 7);
		update(0, null);
		report(1, B, 0);
		assertThat(report(2, B, 0).primary()).isEqualTo(A);
		elapse(Votes.SETTLING_TIME);
		assertThat(report(2, B, 0).primary()).isEqualTo(B);
	}

	@Test
	void workingPrimaryIsKeptInATieAndLeftForAMajority() {
		Term term = report(0, B, 0);
		report(1, A, 0);
		observeFor(Duration.ofMinutes(1), working("a"), working("b"));
		assertThat(report(1, A, 0)).isSameAs(term);
		assertThat(report(2, A, 0).primary()).isEqualTo(A);
	}

	@Test
	void silentSentinelDoesNotCompleteAMajority() {
		Term term = report(0, A, 0);
		report(1, B, 0);
		update(1, null);
		assertThat(report(2, B, 0)).isSameAs(term);
	}

	@ParameterizedTest
	@CsvSource({ "UNREACHABLE, 0", "UNREACHABLE, 7", "REPLICA, 0", "REPLICA, 7" })
	void failedServerIsLeftForTheOneThatTheRemainingSentinelsName(Role role, int epoch) {
		report(0, A, epoch);
		report(1, B, 0);
		update(0, null);
		assertThat(observeFor(Duration.ofMinutes(1), working("a"), working("b"))).isEqualTo(A);
		ServerStatus failed = new ServerStatus(role, null);
		assertThat(observeFor(ServerStatuses.FAILURE_PERIOD.minusSeconds(1), failed, working("b"))).isEqualTo(A);
		assertThat(observeFor(Duration.ofSeconds(1), failed, working("b"))).isEqualTo(B);
	}

	@Test
	void deadServerIsNotLeftWhileASentinelNamesItOrTheOtherServerDoesNotWork() {
		report(0, A, 0);
		report(1, B, 0);
		assertThat(observeFor(Duration.ofMinutes(1), ServerStatus.UNREACHABLE, working("b"))).isEqualTo(A);
		update(0, null);
		assertThat(observeFor(Duration.ofMinutes(1), ServerStatus.UNREACHABLE, REPLICA)).isEqualTo(A);
	}

	@Test
	void replicaLosesATieButNotAMajority() {
		report(0, A, 0);
		report(1, A, 0);
		report(2, B, 0);
		assertThat(observeFor(Duration.ofMinutes(1), REPLICA, working("b"))).isEqualTo(A);
		update(1, null);
		assertThat(observeFor(Votes.SETTLING_TIME, REPLICA, working("b"))).isEqualTo(B);
	}

	@Test
	void instanceThatStartsInATieDoesNotGuessWhenASentinelStops() {
		startInATie();
		update(0, null);
		assertThat(observeFor(Duration.ofMinutes(1), working("a"), working("b"))).isNull();
		assertThat(this.tracker.disagreement()).contains("sentinel-0 last named a:1", "sentinel-1 names b:1");
		assertThat(observeFor(ServerStatuses.FAILURE_PERIOD, ServerStatus.UNREACHABLE, working("b"))).isEqualTo(B);
		assertThat(this.tracker.disagreement()).isNull();
	}

	@Test
	void twoNamesOfOneServerAreNoTieAndConfirmItTogether() {
		startInATie();
		assertThat(observeFor(Duration.ZERO, working("same"), working("same"))).isIn(A, B);
		assertThat(this.tracker.isConfirmed(this.now)).isTrue();
		assertThat(this.tracker.disagreement()).isNull();
	}

	private void startInATie() {
		this.tracker = new PrimaryTracker();
		this.tracker.connect(3, this.now);
		report(0, A, 0);
		report(1, B, 0);
		this.tracker.beginSelection(this.now);
		assertThat(this.tracker.current().primary()).isNull();
	}

	@Test
	void failureBeforeASuspensionDoesNotCount() {
		startInATie();
		observeFor(Duration.ZERO, ServerStatus.UNREACHABLE, working("b"));
		update(0, null);
		elapse(Duration.ofMinutes(1));
		this.tracker.connect(3, this.now);
		report(1, B, 0);
		this.tracker.beginSelection(this.now);
		assertThat(observeFor(Duration.ZERO, ServerStatus.UNREACHABLE, working("b"))).isNull();
	}

	@Test
	void serversAreNotQueriedBecauseOfAnOutdatedSentinel() {
		reportAll(A, 1);
		report(0, B, 2);
		assertThat(this.tracker.dispute().servers()).isEmpty();
	}

	@Test
	void sentinelThatRestartsWithItsOwnServerDoesNotMoveTheLocks() {
		report(0, B, 0);
		report(1, B, 0);
		Term term = report(2, B, 0);
		update(2, null);
		assertThat(report(2, A, 0)).isSameAs(term);
	}

	@Test
	void outdatedSentinelWithoutAnEpochDoesNotUndoAFailover() {
		reportAll(A, 0);
		report(0, B, 0);
		Term term = report(2, B, 0);
		update(2, null);
		observeFor(Duration.ofMinutes(1), working("a"), working("b"));
		assertThat(report(1, A, 0)).isSameAs(term);
	}

	@Test
	void majorityThatStopsRespondingKeepsItsVotes() {
		report(0, B, 0);
		report(1, B, 0);
		Term term = report(2, A, 0);
		for (int sentinel = 0; sentinel < 2; sentinel++) {
			update(sentinel, null);
			elapse(Duration.ofMinutes(1));
			assertThat(report(2, A, 0)).isSameAs(term);
		}
	}

	@Test
	void majorityIsFollowedAfterAllSentinelsHaveLostTheirEpochs() {
		reportAll(A, 7);
		report(0, A, 0);
		report(1, B, 0);
		report(2, B, 0);
		elapse(Votes.SETTLING_TIME);
		report(0, A, 0);
		assertThat(report(1, B, 0).primary()).isEqualTo(B);
		assertThat(report(0, A, 0).primary()).isEqualTo(B);
	}

	/** The address is read after the epoch, so a report can have the former epoch. */
	@Test
	void failoverNeitherSwitchesBackNorCountsAsADisagreement() {
		report(1, A, 1);
		report(2, A, 1);
		promoting(0, A, 1);
		assertThat(report(0, B, 1)).isEqualTo(new Term(A, true));
		report(1, A, 1);
		assertThat(this.tracker.disagreement()).isNull();
		Term term = report(0, B, 2);
		elapse(Duration.ofMinutes(1));
		report(1, A, 1);
		assertThat(report(2, A, 1)).isSameAs(term).isEqualTo(new Term(B, false));
		assertThat(this.tracker.disagreement()).isNull();
	}

	@Test
	void disagreementIsReportedUntilItEnds() {
		report(0, A, 0);
		report(1, B, 0);
		assertThat(this.tracker.disagreement()).isNull();
		observeFor(Duration.ZERO, working("a"), working("b"));
		assertThat(this.tracker.disagreement()).contains("sentinel-1 names b:1", "locks use a:1");
		elapse(Votes.SETTLING_TIME);
		report(1, A, 0);
		assertThat(this.tracker.disagreement()).isNull();
		report(1, B, 0);
		observeFor(Duration.ZERO, working("a"), working("b"));
		assertThat(this.tracker.disagreement()).isNull();
		elapse(Votes.SETTLING_TIME);
		report(0, A, 0);
		assertThat(this.tracker.disagreement()).isNotNull();
	}

	@Test
	void primaryNeedsNoConfirmationWithoutSentinels() {
		assertThat(this.tracker.isConfirmed(this.now)).isTrue();
		assertThat(this.tracker.replicas()).isZero();
	}

	@Test
	void onlyAMajorityOfTheConfiguredSentinelsConfirmsThePrimary() {
		report(0, A, 1);
		report(0, A, 1);
		assertThat(this.tracker.isConfirmed(this.now)).isFalse();
		report(1, B, 0);
		assertThat(this.tracker.isConfirmed(this.now)).isFalse();
		report(2, A, 1);
		assertThat(this.tracker.isConfirmed(this.now)).isTrue();
	}

	@Test
	void replyOfThePrimaryConfirmsALockOnlyAsLongAsTheMajority() {
		long validity = PrimaryTracker.CONFIRMATION_VALIDITY.toNanos();
		elapse(Duration.ofMinutes(1));
		assertThat(new PrimaryTracker().confirmedUntil(this.now)).isEqualTo(this.now + validity);
		report(0, A, 1);
		assertThat(this.tracker.confirmedUntil(this.now)).isEqualTo(this.now);
		report(1, A, 1);
		assertThat(this.tracker.confirmedUntil(this.now - 5)).isEqualTo(this.now - 5 + validity);
		assertThat(this.tracker.confirmedUntil(this.now + 5)).isEqualTo(this.now + validity);
	}

	@Test
	void halfOfTheSentinelsDoesNotConfirmThePrimary() {
		start(4);
		for (int sentinel = 0; sentinel < 4; sentinel++) {
			this.tracker.update("sentinel-" + sentinel, new SentinelReport(A, 1, false, 0, true), this.now);
			assertThat(this.tracker.isConfirmed(this.now)).isEqualTo(sentinel >= 2);
		}
	}

	@ParameterizedTest
	@CsvSource({ "0, 1, 2", "2, 0, 1", "1, 2, 0" })
	void confirmationExpiresWithTheOldestReportOfTheLatestMajority(int first, int second, int third) {
		elapse(Duration.ofMinutes(1));
		report(first, A, 1);
		elapse(Duration.ofMillis(100));
		report(second, A, 1);
		long end = this.now + PrimaryTracker.CONFIRMATION_VALIDITY.toNanos();
		elapse(Duration.ofMillis(100));
		report(third, A, 1);
		assertThat(this.tracker.isConfirmed(end - 1)).isTrue();
		assertThat(this.tracker.isConfirmed(end)).isFalse();
	}

	@Test
	void failedQueriesNeitherEndNorRenewAConfirmation() {
		report(0, A, 1);
		report(1, A, 1);
		elapse(Duration.ofSeconds(1));
		update(1, null);
		assertThat(this.tracker.isConfirmed(this.now)).isTrue();
		elapse(Duration.ofSeconds(1));
		update(1, null);
		report(0, A, 1);
		assertThat(this.tracker.isConfirmed(this.now)).isFalse();
	}

	@Test
	void delayedReplyConfirmsThePrimaryOnlyAsOfItsQuery() {
		this.tracker.querying("sentinel-1", this.now);
		elapse(PrimaryTracker.CONFIRMATION_VALIDITY);
		report(0, A, 1);
		report(1, A, 1);
		assertThat(this.tracker.isConfirmed(this.now)).isFalse();
	}

	@Test
	void newPrimaryDoesNotInheritTheConfirmation() {
		report(0, A, 1);
		report(1, A, 1);
		report(2, B, 2);
		assertThat(this.tracker.isConfirmed(this.now)).isFalse();
		report(0, B, 2);
		assertThat(this.tracker.isConfirmed(this.now)).isTrue();
	}

	@Test
	void replicasAreTheHighestNumberThatIsReportedForTheCurrentPrimary() {
		update(0, new SentinelReport(A, 1, false, 3, true));
		update(1, new SentinelReport(A, 1, false, 2, true));
		assertThat(this.tracker.replicas()).isEqualTo(3);
		update(2, new SentinelReport(B, 2, false, 1, true));
		assertThat(this.tracker.replicas()).isOne();
	}

	@Test
	void reportContainsTheNumberOfReplicas() {
		assertThat(SentinelReport.of(Map.of("num-slaves", "2"), List.of("a", "1")).replicas()).isEqualTo(2);
	}

	@Test
	void promotionPausesUntilTheNewPrimaryIsNamed() {
		assertThat(promoting(0, A, 1)).isEqualTo(new Term(A, true));
		assertThat(report(1, A, 1).paused()).isTrue();
		assertThat(update(0, null).paused()).isTrue();
		assertThat(report(1, B, 2)).isEqualTo(new Term(B, false));
	}

	@Test
	void abortedPromotionBeginsANewTermWithTheSamePrimary() {
		Term before = report(0, A, 1);
		promoting(0, A, 1);
		assertThat(report(0, A, 1)).isEqualTo(before).isNotSameAs(before);
	}

	@Test
	void stuckPromotionPausesForALimitedTime() {
		promoting(0, A, 1);
		elapse(PrimaryTracker.LONGEST_PAUSE);
		assertThat(promoting(0, A, 1).paused()).isFalse();
		assertThat(promoting(1, A, 1).paused()).isTrue();
	}

	@Test
	void sentinelIsPromotingFromItsElectionUntilItNamesTheReplica() {
		assertThat(reportOf("wait_start", "a")).isEqualTo(new SentinelReport(A, 3, false, 0, true));
		assertThat(reportOf("wait_promotion", "a")).isEqualTo(new SentinelReport(A, 3, true, 0, true));
		assertThat(reportOf("wait_promotion", "b")).isEqualTo(new SentinelReport(B, 3, false, 0, true));
	}

	private static SentinelReport reportOf(String state, String locatedHost) {
		return SentinelReport.of(Map.of("ip", "a", "port", "1", "config-epoch", "3", "failover-state", state),
				List.of(locatedHost, "1"));
	}

	/**
	 * Any Sentinel can lead a failover. The others learn of it late, respond late, or do
	 * not respond. Each epoch has a different primary.
	 */
	@Test
	void primaryIsAlwaysThatOfTheHighestReportedEpoch() {
		long first = Seeds.fixed(0);
		for (int episode = 0; episode < 500; episode++) {
			long seed = first + episode;
			Random random = new Random(seed);
			start(3);
			int[] known = new int[3];
			int latest = 0;
			int highest = -1;
			for (int step = 0; step < 200; step++) {
				int sentinel = random.nextInt(3);
				elapse(Duration.ofMillis(random.nextInt(20)));
				switch (random.nextInt(8)) {
					case 0 -> known[sentinel] = ++latest;
					case 1 -> known[sentinel] = Math.max(known[sentinel], known[random.nextInt(3)]);
					case 2 -> update(sentinel, null);
					case 3 -> {
						this.tracker.connect(3, this.now);
						this.tracker.beginSelection(this.now);
					}
					default -> {
						highest = Math.max(highest, known[sentinel]);
						Term term = update(sentinel, new SentinelReport(new RedisNode("server", known[sentinel] + 1),
								known[sentinel], random.nextBoolean(), 0, true));
						assertThat(term.primary()).as("seed %d", seed).isEqualTo(new RedisNode("server", highest + 1));
					}
				}
			}
		}
	}

}
