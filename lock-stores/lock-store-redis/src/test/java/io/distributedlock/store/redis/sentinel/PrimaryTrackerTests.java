package io.distributedlock.store.redis.sentinel;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;

import io.distributedlock.store.redis.client.PrimarySource.Term;
import io.distributedlock.test.contract.Seeds;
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

	private PrimaryTracker tracker = new PrimaryTracker();

	private long now;

	private Term report(int sentinel, RedisNode primary, long epoch) {
		return update(sentinel, new SentinelReport(primary, epoch, false, 0));
	}

	private Term promoting(int sentinel, RedisNode primary, long epoch) {
		return update(sentinel, new SentinelReport(primary, epoch, true, 0));
	}

	private Term update(int sentinel, SentinelReport report) {
		this.tracker.update("sentinel-" + sentinel, report, 3, this.now);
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
		this.tracker.discardReports();
		elapse(Duration.ofMinutes(1));
		assertThat(report(1, A, 1)).isSameAs(term);
		assertThat(promoting(1, A, 1)).isSameAs(term);
	}

	@Test
	void switchIsFollowedWithoutEpochs() {
		report(0, A, SentinelReport.NO_EPOCH);
		report(1, A, SentinelReport.NO_EPOCH);
		assertThat(report(0, B, SentinelReport.NO_EPOCH).primary()).isEqualTo(B);
		assertThat(report(1, A, SentinelReport.NO_EPOCH).primary()).isEqualTo(B);
	}

	@Test
	void switchIsFollowedWithoutEpochsAfterAFailedQueryOrASuspension() {
		report(0, A, SentinelReport.NO_EPOCH);
		update(0, null);
		assertThat(report(0, B, SentinelReport.NO_EPOCH).primary()).isEqualTo(B);
		this.tracker.discardReports();
		assertThat(report(0, A, SentinelReport.NO_EPOCH).primary()).isEqualTo(A);
	}

	@Test
	void majorityOverridesAnOutdatedFirstReportWithoutEpochs() {
		report(0, A, SentinelReport.NO_EPOCH);
		report(1, B, SentinelReport.NO_EPOCH);
		assertThat(report(2, B, SentinelReport.NO_EPOCH).primary()).isEqualTo(B);
		assertThat(report(0, A, SentinelReport.NO_EPOCH).primary()).isEqualTo(B);
	}

	@Test
	void majorityThatHasNotYetLearntOfASwitchIsIgnored() {
		for (int sentinel = 0; sentinel < 3; sentinel++) {
			report(sentinel, A, SentinelReport.NO_EPOCH);
		}
		report(0, B, SentinelReport.NO_EPOCH);
		elapse(Duration.ofSeconds(2));
		assertThat(report(1, A, SentinelReport.NO_EPOCH).primary()).isEqualTo(B);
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
		elapse(PrimaryTracker.LONGEST_DISAGREEMENT);
		assertThat(report(2, B, 0).primary()).isEqualTo(B);
	}

	@Test
	void majorityAndThenTheLowestAddressWinWithinAnEpoch() {
		report(0, B, 0);
		assertThat(report(1, A, 0).primary()).isEqualTo(A);
		assertThat(report(0, B, 0).primary()).isEqualTo(A);
		assertThat(report(2, B, 0).primary()).isEqualTo(B);
		assertThat(report(1, A, 0).primary()).isEqualTo(B);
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
		for (int sentinel = 0; sentinel < 3; sentinel++) {
			report(sentinel, A, SentinelReport.NO_EPOCH);
		}
		update(1, null);
		update(2, null);
		Term term = report(0, B, SentinelReport.NO_EPOCH);
		for (int second = 0; second < 20; second++) {
			elapse(Duration.ofSeconds(1));
			report(0, B, SentinelReport.NO_EPOCH);
			assertThat(report(1, A, SentinelReport.NO_EPOCH)).isSameAs(term);
		}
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
		for (int sentinel = 0; sentinel < 3; sentinel++) {
			report(sentinel, A, 7);
		}
		report(0, A, 0);
		report(1, B, 0);
		report(2, B, 0);
		elapse(PrimaryTracker.LONGEST_DISAGREEMENT);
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
		report(0, A, 0);
		assertThat(this.tracker.disagreement()).contains("sentinel-1 names b:1", "locks use a:1");
		elapse(PrimaryTracker.LONGEST_DISAGREEMENT);
		report(1, A, 0);
		assertThat(this.tracker.disagreement()).isNull();
		report(1, B, 0);
		elapse(PrimaryTracker.LONGEST_DISAGREEMENT);
		report(0, A, 0);
		assertThat(this.tracker.disagreement()).isNotNull();
	}

	/**
	 * Sentinels restart with any server and epoch. Once they are stable, an instance that
	 * has seen all of that uses the same server as one that has just started.
	 */
	@Test
	void oldAndNewInstancesAgreeRegardlessOfTheOrderOfReports() {
		long first = Seeds.fixed(0);
		for (long seed = first; seed < first + 2000; seed++) {
			Random random = new Random(seed);
			SentinelReport[] named = new SentinelReport[3];
			this.tracker = new PrimaryTracker();
			for (int step = 0; step < 12; step++) {
				int sentinel = (step < 3) ? step : random.nextInt(3);
				named[sentinel] = new SentinelReport(new RedisNode("server", 1 + random.nextInt(3)), random.nextInt(3),
						false, 0);
				update(sentinel, random.nextBoolean() ? named[sentinel] : null);
			}
			RedisNode old = settle(named, random, 20);
			this.tracker = new PrimaryTracker();
			assertThat(settle(named, random, 1)).as("seed %d", seed).isEqualTo(old);
		}
	}

	private RedisNode settle(SentinelReport[] named, Random random, int seconds) {
		List<Integer> order = new ArrayList<>(List.of(0, 1, 2));
		for (int second = 0; second < seconds; second++) {
			Collections.shuffle(order, random);
			order.forEach((sentinel) -> update(sentinel, named[sentinel]));
			elapse(Duration.ofSeconds(1));
		}
		return this.tracker.current().primary();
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
	void halfOfTheSentinelsDoesNotConfirmThePrimary() {
		for (int sentinel = 0; sentinel < 4; sentinel++) {
			this.tracker.update("sentinel-" + sentinel, new SentinelReport(A, 1, false, 0), 4, this.now);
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
		update(0, new SentinelReport(A, 1, false, 3));
		update(1, new SentinelReport(A, 1, false, 2));
		assertThat(this.tracker.replicas()).isEqualTo(3);
		update(2, new SentinelReport(B, 2, false, 1));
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
		assertThat(reportOf("wait_start", "a")).isEqualTo(new SentinelReport(A, 3, false, 0));
		assertThat(reportOf("wait_promotion", "a")).isEqualTo(new SentinelReport(A, 3, true, 0));
		assertThat(reportOf("wait_promotion", "b")).isEqualTo(new SentinelReport(B, 3, false, 0));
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
			this.tracker = new PrimaryTracker();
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
					case 3 -> this.tracker.discardReports();
					default -> {
						highest = Math.max(highest, known[sentinel]);
						Term term = update(sentinel, new SentinelReport(new RedisNode("server", known[sentinel] + 1),
								known[sentinel], random.nextBoolean(), 0));
						assertThat(term.primary()).as("seed %d", seed).isEqualTo(new RedisNode("server", highest + 1));
					}
				}
			}
		}
	}

}
