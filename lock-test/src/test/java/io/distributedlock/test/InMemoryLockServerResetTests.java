package io.distributedlock.test;

import java.time.Duration;

import io.distributedlock.Lease;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests that an engine follows a reset of the server or an advance of its clock
 * immediately.
 */
class InMemoryLockServerResetTests {

	private static final LockRequest PAYMENT = LockRequest.of("payment", "42").withWaitTime(Duration.ZERO);

	private final ManualTicker clock = new ManualTicker();

	private final InMemoryLockServer server = InMemoryLockServer.builder().ticker(this.clock).build();

	private final LockEngine engine = LockEngine.builder()
		.ticker(this.clock)
		.store(this.server.connect("test"))
		.build();

	@AfterEach
	void closeEngine() {
		this.engine.close();
	}

	@Test
	void resetEndsAKeptPeriodAndTokensContinueToRise() {
		LockRequest kept = PAYMENT.withKeepFor(Duration.ofHours(1));
		long token = pay(kept);
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> pay(kept));
		this.server.reset();
		assertThat(this.server.size()).isZero();
		assertThat(pay(kept)).isGreaterThan(token);
	}

	@ParameterizedTest
	@ValueSource(ints = { 1, 2 })
	void resetEndsOpenLeases(int permits) {
		Lease lease = this.engine.acquire(PAYMENT.withPermits(permits));
		this.server.reset();
		assertThat(lease.isHeld()).isFalse();
		lease.release();
		assertThat(pay(PAYMENT)).isPositive();
	}

	@ParameterizedTest
	@ValueSource(longs = { 900, 60_000 })
	void keptPeriodEndsExactlyWhenTheClockReachesItsEnd(long millis) {
		LockRequest kept = PAYMENT.withKeepFor(Duration.ofMillis(millis));
		long token = pay(kept);
		this.clock.advance(Duration.ofMillis(millis - 1));
		assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> pay(kept));
		this.clock.advance(Duration.ofMillis(1));
		assertThat(pay(kept)).isGreaterThan(token);
	}

	private long pay(LockRequest request) {
		return this.engine.execute(request, Lease::fencingToken);
	}

}
