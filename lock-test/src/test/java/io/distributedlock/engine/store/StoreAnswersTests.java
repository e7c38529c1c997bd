package io.distributedlock.engine.store;

import java.time.Duration;
import java.util.List;
import java.util.Random;

import io.distributedlock.engine.time.Clock;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.test.ManualTicker;
import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link StoreAnswers}.
 */
class StoreAnswersTests {

	private static final StoreException SILENCE = new StoreException("No answer", true, true, null);

	private final ManualTicker ticker = new ManualTicker();

	private final StoreAnswers answers = new StoreAnswers(new Clock(this.ticker), () -> null);

	@Test
	void afterAnyRunOfWordsAnOutageLastsFromTheFirstFailureAfterTheLastAnswer() {
		Random random = new Random(Seeds.fixed(18));
		Duration expected = null;
		for (int i = 0; i < 10_000; i++) {
			long sentAt = this.answers.now();
			Duration took = Duration.ofMillis(1 + random.nextInt(1000));
			this.ticker.advance(took);
			int word = random.nextInt(6);
			switch (word) {
				case 0 -> this.answers.replied(new AcquireReply.Granted(1, 1), sentAt);
				case 1 -> this.answers.replied(List.of(new RenewReply.Failed(SILENCE), RenewReply.RENEWED), sentAt);
				case 2 -> this.answers.failed(SILENCE, sentAt);
				case 3 -> this.answers.replied(List.of(RenewReply.NOT_OWNER, new RenewReply.Failed(SILENCE)), sentAt);
				case 4 -> this.answers.replied(List.of(RenewReply.NOT_OWNER), sentAt);
				default -> this.answers.failed(new StoreException("One record is corrupt", false, false, null), sentAt);
			}
			expected = (word < 2) ? null : (expected != null) ? expected.plus(took) : (word < 4) ? took : null;
			assertThat(this.answers.snapshot("redis").outage()).isEqualTo(expected);
			assertThat(this.answers.needsProbe()).isEqualTo(expected != null || word == 5);
		}
	}

	@Test
	void theTimeoutOfAnOldCommandIsNoOutageOnceALaterOneWasAnswered() {
		long old = this.answers.now();
		this.ticker.advance(Duration.ofMillis(900));
		this.answers.replied(new AcquireReply.Granted(1, 1), this.answers.now());
		this.answers.failed(SILENCE, old);
		assertThat(this.answers.snapshot("redis").outage()).isNull();
	}

	@Test
	void afterAFailedProbeOnlyAGrantEndsTheOutage() {
		this.answers.probeFailed(this.answers.now());
		this.answers.replied(List.of(RenewReply.RENEWED), this.answers.now());
		assertThat(this.answers.snapshot("redis").outage()).isNotNull();
		this.answers.replied(new AcquireReply.Granted(1, 1), this.answers.now());
		assertThat(this.answers.snapshot("redis").outage()).isNull();
	}

}
