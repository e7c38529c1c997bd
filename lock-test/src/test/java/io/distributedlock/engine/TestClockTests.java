package io.distributedlock.engine;

import io.distributedlock.spi.Ticker;
import io.distributedlock.test.PauseFreeTicker;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link TestClock}.
 */
class TestClockTests extends EngineFixture {

	@Test
	@ExcludePauses
	void annotatedTestUsesThePauseFreeClock() {
		assertThat(this.clock).isSameAs(PauseFreeTicker.INSTANCE);
	}

	@Test
	void otherTestsUseTheSystemClock() {
		assertThat(this.clock).isSameAs(Ticker.SYSTEM);
	}

}
