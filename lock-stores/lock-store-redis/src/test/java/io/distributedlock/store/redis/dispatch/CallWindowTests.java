package io.distributedlock.store.redis.dispatch;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class CallWindowTests {

	private static final long MILLISECOND = 1_000_000;

	private final CallWindow window = new CallWindow();

	@Test
	void sizeFollowsTheShortestRoundTripUpToTheLimit() {
		assertThat(this.window.size(64)).isZero();
		this.window.replied(0, 100 * MILLISECOND);
		assertThat(this.window.size(64)).isEqualTo(64);
		this.window.replied(100 * MILLISECOND, 101 * MILLISECOND);
		assertThat(this.window.size(64)).isEqualTo(16);
	}

	@Test
	void slowRepliesEnlargeTheWindowOnlyAfterTheMeasurementHasExpired() {
		this.window.replied(-MILLISECOND / 10, 0);
		this.window.replied(CallWindow.MAX_AGE - 3 * MILLISECOND, CallWindow.MAX_AGE);
		assertThat(this.window.size(64)).isOne();
		this.window.replied(CallWindow.MAX_AGE, CallWindow.MAX_AGE + 3 * MILLISECOND);
		assertThat(this.window.size(64)).isEqualTo(50);
	}

}
