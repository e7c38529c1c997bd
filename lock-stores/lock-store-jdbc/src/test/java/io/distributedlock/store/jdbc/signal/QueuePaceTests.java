package io.distributedlock.store.jdbc.signal;

import java.time.Duration;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/** Counts the polls of a waiting instance in virtual time (rule D19). */
class QueuePaceTests {

	private static final long MILLISECOND = 1_000_000;

	private static final Duration RESERVATION = Duration.ofSeconds(1);

	private final QueuePace pace = new QueuePace(RESERVATION);

	private long now;

	@ParameterizedTest
	@CsvSource({ "20, 20, 4", "200, 20, 10", "20, 100, 12", "200, 100, 39" })
	void distantInstancePollsRarelyAndDoesNotMissItsTurn(int ahead, int millisPerInstance, int mostPolls) {
		int polls = 0;
		int position = ahead;
		for (; position > 3; position = ahead - (int) (this.now / (millisPerInstance * MILLISECOND))) {
			poll(position);
			polls++;
		}
		assertThat(polls).isLessThanOrEqualTo(mostPolls);
		assertThat(position).isNotNegative();
	}

	@Test
	void instanceNearTheHeadIgnoresTheSpeedOfTheQueue() {
		poll(10);
		this.now += 1000 * MILLISECOND;
		assertThat(poll(3)).isEqualTo(45 * MILLISECOND);
		assertThat(poll(0)).isZero();
		assertThat(this.pace.pause(this.now, this.now)).isEqualTo(2 * MILLISECOND);
	}

	@Test
	void longHoldDoesNotLengthenThePause() {
		long usual = poll(10);
		for (int i = 0; i < 20; i++) {
			assertThat(poll(10)).isEqualTo(usual);
		}
	}

	@Test
	void pauseIsShorterThanAReservation() {
		for (int i = 0; i < 10; i++) {
			assertThat(poll(800)).isLessThan(RESERVATION.toNanos());
		}
	}

	@Test
	void paceFollowsAFastQueueButNotOneLongHold() {
		long usual = poll(20);
		assertThat(poll(19)).isEqualTo(usual - 15 * MILLISECOND);
		assertThat(poll(20)).isEqualTo(usual);
		this.now -= usual - MILLISECOND;
		poll(1);
		poll(QueuePace.UNKNOWN);
		assertThat(poll(20)).isLessThan(usual / 2);
	}

	/** Records a position, and advances the time to the next poll. */
	private long poll(int position) {
		this.pace.observe(position, this.now);
		this.now += this.pace.timeToTurn();
		return this.pace.timeToTurn();
	}

}
