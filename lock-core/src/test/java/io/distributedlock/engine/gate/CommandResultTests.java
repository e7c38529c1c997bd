package io.distributedlock.engine.gate;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for the deadline of a {@link CommandResult} (rule E5).
 */
class CommandResultTests {

	@Test
	void replyIsTooLateAfterTheTtlMinusTheDriftAllowance() {
		CommandResult<String> result = new CommandResult<>(7, 1_000_000_000, "granted", null);
		assertThat(result.isTooLate(988_000_006)).isFalse();
		assertThat(result.isTooLate(988_000_007)).isTrue();
	}

	@Test
	void ttlBelowTheDriftAllowanceLeavesNoTime() {
		assertThat(new CommandResult<>(7, 1_000_000, "held", null).isTooLate(7)).isTrue();
	}

}
