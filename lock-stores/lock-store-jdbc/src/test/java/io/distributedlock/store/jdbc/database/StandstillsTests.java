package io.distributedlock.store.jdbc.database;

import java.time.Duration;
import java.util.Random;

import io.distributedlock.store.jdbc.database.Standstills.Decision;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Rule D41 in virtual time, which passes the overflow of the clock.
 */
class StandstillsTests {

	private static final Duration STEP = Duration.ofMillis(25);

	private long now = Long.MAX_VALUE - Duration.ofSeconds(1).toNanos();

	private final Standstills standstills = new Standstills(this.now);

	@ParameterizedTest
	@CsvSource({ "30000, 15000", "300000, 15000", "4000, 2000", "0, 15000", "-1, 15000" })
	void reserveIsGivenUpAfterHalfOfThePoolTimeout(long timeout, long limit) {
		this.standstills.connectionReceived(Duration.ofMillis(timeout), this.now);
		assertThat(waitFor(limit / 3)).isEqualTo(Decision.KEEP);
		assertThat(waitFor(limit - limit / 3)).isEqualTo(Decision.REPLACE);
		assertThat(waitFor(1)).isEqualTo(Decision.GIVE_UP);
	}

	@Test
	void emptyQueueOrAnotherConnectionEndsAStandstill() {
		assertThat(waitFor(14_000)).isEqualTo(Decision.REPLACE);
		assertThat(this.standstills.observe(false, false, this.now)).isEqualTo(Decision.KEEP);
		assertThat(waitFor(14_000)).isEqualTo(Decision.REPLACE);
		this.standstills.connectionReceived(Duration.ofSeconds(30), this.now);
		assertThat(waitFor(4000)).isEqualTo(Decision.KEEP);
	}

	@Test
	void reserveThatServesALongQueueIsKept() {
		assertThat(this.standstills.observe(true, true, this.now + Duration.ofHours(1).toNanos()))
			.isEqualTo(Decision.REPLACE);
	}

	@Test
	void onlyRepeatedBriefStandstillsCauseALongPause() {
		assertThat(pauseAfter(500)).hasMillis(500);
		assertThat(pauseAfter(500)).hasMillis(500);
		assertThat(pauseAfter(500)).hasSeconds(29);
	}

	@Test
	void pauseEndsWithItsTimeOrWithATimeoutOfACommand() {
		assertThat(this.standstills.isPaused(0, this.now)).isFalse();
		Duration pause = pauseAfter(15_000);
		assertThat(pause).hasMinutes(23);
		assertThat(this.standstills.isPaused(0, this.now + pause.toNanos() - 1)).isTrue();
		assertThat(this.standstills.isPaused(0, this.now + pause.toNanos())).isFalse();
		assertThat(this.standstills.isPaused(1, this.now)).isFalse();
	}

	@ParameterizedTest
	@ValueSource(ints = { 1, 2, 3, 4, 5 })
	void applicationThatNeedsEveryConnectionWaitsAHundredthOfADay(int seed) {
		Random random = new Random(seed);
		Duration timeout = Duration.ofMillis(250 + random.nextInt(60_000 / seed / seed));
		long start = this.now;
		Duration waited = Duration.ZERO;
		while (this.now - start < Duration.ofDays(1).toNanos()) {
			this.standstills.connectionReceived(timeout, this.now);
			do {
				waited = waited.plus(STEP);
			}
			while (waitFor(STEP.toMillis()) != Decision.GIVE_UP);
			this.now += this.standstills.pause(0, this.now).plusMillis(random.nextInt(1000)).toNanos();
		}
		assertThat(waited).isLessThan(Duration.ofNanos(this.now - start).dividedBy(99));
	}

	private Decision waitFor(long millis) {
		this.now += Duration.ofMillis(millis).toNanos();
		return this.standstills.observe(true, false, this.now);
	}

	private Duration pauseAfter(long millis) {
		this.standstills.connectionReceived(Duration.ofMillis(millis), this.now);
		waitFor(millis);
		return this.standstills.pause(0, this.now);
	}

}
