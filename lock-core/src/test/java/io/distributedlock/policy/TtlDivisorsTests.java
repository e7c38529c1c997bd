package io.distributedlock.policy;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests how the periods of {@link TtlDivisors} relate.
 */
class TtlDivisorsTests {

	private static final long TTL = 2_520_000;

	private static final long TIMEOUT = TTL / TtlDivisors.COMMAND_TIMEOUT;

	private static final long RETRY = TTL / TtlDivisors.RENEWAL_RETRY;

	/** The age of a lease when the slowest possible reply to its renewal arrives. */
	private static final long RENEWED = TTL / TtlDivisors.RENEWAL + TIMEOUT;

	@Test
	void holderWithSlowRenewalsIsNotOverdue() {
		assertThat(RENEWED).isLessThanOrEqualTo(TTL / TtlDivisors.OVERDUE);
	}

	@Test
	void lockWithSlowRenewalsCanAlwaysBeHandedOff() {
		assertThat(TTL - RENEWED).isGreaterThanOrEqualTo(TTL / TtlDivisors.HANDOFF);
	}

	@Test
	void leaseSurvivesARenewalThatTimesOut() {
		assertThat(RENEWED + RETRY + TIMEOUT).isLessThan(TTL);
	}

	@Test
	void callerAfterAHandoffHasTimeForTwoRenewals() {
		assertThat(TIMEOUT + RETRY + TIMEOUT).isLessThan(TTL / TtlDivisors.HANDOFF);
	}

	@Test
	void leaderRepeatsATimedOutRenewalBeforeItStepsDown() {
		assertThat(RENEWED + RETRY).isLessThan(TTL - TTL / TtlDivisors.LEADER_MARGIN);
	}

	@Test
	void pauseThatCausesNoWarningCannotEndALease() {
		assertThat(RENEWED + TTL / TtlDivisors.WARNING).isLessThan(TTL);
	}

	@Test
	void ttlThatTheAdvisorRecommendsCausesNoWarning() {
		assertThat(TtlDivisors.COMMAND_TIMEOUT).isGreaterThan(TtlDivisors.WARNING);
	}

}
