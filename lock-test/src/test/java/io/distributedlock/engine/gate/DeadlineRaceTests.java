package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

import io.distributedlock.Lease;
import io.distributedlock.engine.EngineFixture;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.test.ManualTicker;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Rule E6 when a reply and an expiry coincide, or the watchdog fails.
 */
@Tag("E6")
class DeadlineRaceTests extends EngineFixture {

	private static final long TTL = Duration.ofSeconds(9).toNanos();

	private static final long REPLIED_AT = TTL - 1;

	private final AttemptId attempt = AttemptId.random();

	@Test
	void renewalFailsIfAnotherThreadSeesTheExpiryJustBeforeTheDeadlineMoves() {
		Grant grant = new Grant(null, this.attempt, TTL, TTL, 1, 1, 0) {

			@Override
			boolean isAlive(long now) {
				boolean alive = super.isAlive(now);
				super.isAlive(TTL);
				return alive;
			}

		};
		assertThat(grant.confirmed(TTL, REPLIED_AT, REPLIED_AT)).isFalse();
		assertThat(grant.remaining(REPLIED_AT)).isZero();
	}

	@Test
	void holderAndRenewalAgreeOnWhetherALeaseHasExpired() {
		AtomicReference<Grant> pending = new AtomicReference<>();
		Future<?> renewals = this.threads.submit(() -> renewEach(pending));
		long start = System.nanoTime();
		int renewedFirst = 0;
		int expiredFirst = 0;
		int delay = 0;
		// The search takes longer only until both orders have occurred.
		while (renewedFirst < 5000 && System.nanoTime()
				- start < Duration.ofSeconds((renewedFirst > 0 && expiredFirst > 0) ? 1 : 30).toNanos()) {
			Grant grant = new Grant(null, this.attempt, TTL, TTL, 1, 1, 0);
			pending.set(grant);
			for (int i = 0; i < delay; i++) {
				Thread.onSpinWait();
			}
			boolean held = grant.isAlive(TTL);
			while (pending.get() != null && !renewals.isDone()) {
				Thread.yield();
			}
			assertThat(grant.isAlive(TTL)).isEqualTo(held);
			// Moves the next check towards the moment of the renewal.
			delay = Math.max(0, delay + (held ? -1 : 1));
			renewedFirst += held ? 1 : 0;
			expiredFirst += held ? 0 : 1;
		}
		assertThat(renewedFirst).as("rounds in which the renewal came first").isPositive();
		assertThat(expiredFirst).as("rounds in which the check came first").isPositive();
		assertThat(renewals).isNotDone();
	}

	@Test
	void leaseIsRenewedAfterErrorsOnTheThreadOfTheWatchdog() {
		ManualTicker time = new ManualTicker();
		AtomicInteger errors = new AtomicInteger();
		LockEngine locks = engine((builder) -> builder.store(this.server.connect("failing")).ticker(() -> {
			if (Thread.currentThread().getName().endsWith("-watchdog") && errors.incrementAndGet() <= 2) {
				throw new OutOfMemoryError("Simulated");
			}
			return time.nanoTime();
		}));
		Lease lease = locks.acquire(stock().withTtl(Duration.ofMinutes(9)));
		time.advance(Duration.ofMinutes(4));
		eventually().until(() -> lease.remaining().toMinutes() == 8);
		assertThat(errors).hasValueGreaterThan(2);
	}

	private static void renewEach(AtomicReference<Grant> pending) {
		while (!Thread.currentThread().isInterrupted()) {
			Grant grant = pending.get();
			if (grant != null) {
				grant.confirmed(TTL, REPLIED_AT, REPLIED_AT);
				pending.set(null);
			}
		}
	}

}
