package io.distributedlock.store.redis.primary;

import java.time.Duration;

import io.distributedlock.store.redis.protocol.Ascii;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class PrimaryTests extends PrimaryFixture {

	private final Primary primary = primary(0);

	@Test
	void isNotTrustedBeforeAVerificationOrAfterAnError() {
		assertThat(this.primary.trusted(NOW)).isNull();
		this.primary.verified(NOW, NOW);
		this.primary.distrust();
		assertThat(this.primary.trusted(NOW)).isNull();
		assertThat(this.primary.isTrusted(NOW)).isFalse();
	}

	@Test
	void trustedViewEndsByTheServerClock() {
		this.primary.verified(NOW, NOW);
		View view = this.primary.trusted(NOW);
		assertThat(view.verifies()).isFalse();
		String argument = Ascii.text(view.argument());
		assertThat(Long.parseLong(argument.substring(0, 16)) - TIME).isBetween(199_000L, 200_000L);
		assertThat(argument.substring(16)).isEqualTo("a");
	}

	@Test
	void onlyOneCallVerifiesEarly() {
		this.primary.verified(NOW, NOW);
		long half = NOW + Primary.TRUST / 2;
		assertThat(this.primary.trusted(half - 1)).isNotNull();
		assertThat(this.primary.trusted(half)).isNull();
		assertThat(this.primary.trusted(half)).isNotNull();
		assertThat(this.primary.trusted(NOW + Primary.TRUST * 3 / 4)).isNotNull();
		assertThat(this.primary.trusted(NOW + Primary.TRUST * 3 / 4 + 1)).isNull();
	}

	@Test
	void distantServerIsVerifiedEarlierByItsShortestRoundTrip() {
		long roundTrip = Primary.TRUST / 2;
		this.primary.verified(NOW, NOW + roundTrip);
		this.primary.verified(NOW, NOW + 2 * roundTrip);
		assertThat(this.primary.trusted(NOW + Primary.TRUST / 4)).isNotNull();
		assertThat(this.primary.trusted(NOW + Primary.TRUST / 4 + 1)).isNull();
	}

	@Test
	void trustExpires() {
		this.primary.verified(NOW, NOW);
		assertThat(this.primary.isTrusted(NOW + Primary.TRUST - 1)).isTrue();
		assertThat(this.primary.isTrusted(NOW + Primary.TRUST)).isFalse();
	}

	@Test
	void lateReportDoesNotShortenThePause() {
		this.primary.reported(new ServerReport(TIME, TIME + 1500, "a", 0, "", ""), NOW, NOW);
		this.primary.reported(new ServerReport(TIME, TIME + 500, "a", 0, "", ""), NOW, NOW);
		assertThat(this.primary.pauseEnd()).isEqualTo(TIME + 1500);
	}

	@Test
	void oneProbeIsPermittedPerInterval() {
		long now = System.nanoTime();
		Duration interval = Duration.ofSeconds(1);
		assertThat(this.primary.claimProbe(now, interval)).isTrue();
		assertThat(this.primary.claimProbe(now + interval.toNanos() - 1, interval)).isFalse();
		assertThat(this.primary.claimProbe(now + interval.toNanos(), interval)).isTrue();
	}

}
