package io.distributedlock.store.etcd.attempts;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.etcd.client.ClientFixture;
import io.distributedlock.store.etcd.client.Session;
import io.distributedlock.store.etcd.records.LockRecord;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What an answer means that comes in the moment in which its attempt ends.
 */
@Tag("gate")
class TrackedAttemptTests {

	private static final long SECOND = 1_000_000_000;

	private final AttemptId attempt = AttemptId.random();

	private final LockRecord record = LockRecord.held(this.attempt, "jvm-1", Duration.ofSeconds(10), 1);

	private final List<TrackedAttempt> ended = new ArrayList<>();

	private final List<TrackedAttempt> later = new ArrayList<>();

	private final TrackedAttempt tracked = new TrackedAttempt(LockKey.of("stock", 42), this.attempt,
			new TrackedAttempt.Remover() {
				@Override
				public void end(TrackedAttempt tracked) {
					TrackedAttemptTests.this.ended.add(tracked);
				}

				@Override
				public void later(TrackedAttempt tracked) {
					TrackedAttemptTests.this.later.add(tracked);
				}
			});

	@Test
	void aGrantThatComesAfterTheWheelHasLookedIsNotEnded() {
		long now = System.nanoTime();
		assertThat(this.tracked.queued(ClientFixture.session(), 5, Instant.now(), now - 1)).isTrue();
		assertThat(this.tracked.held(ClientFixture.session(), this.record, 6, List.of(), now + 10 * SECOND)).isTrue();
		this.tracked.ended();
		assertThat(this.ended).isEmpty();
		assertThat(this.later).containsExactly(this.tracked);
		assertThat(this.tracked.isHeld(System.nanoTime())).isTrue();
	}

	@Test
	void aGrantThatComesAfterTheEndHasBegunIsRefused() {
		long now = System.nanoTime();
		assertThat(this.tracked.queued(ClientFixture.session(), 5, Instant.now(), now - 1)).isTrue();
		this.tracked.ended();
		assertThat(this.ended).containsExactly(this.tracked);
		assertThat(this.tracked.held(ClientFixture.session(), this.record, 6, List.of(), now + 10 * SECOND)).isFalse();
		assertThat(this.tracked.isHeld(System.nanoTime())).isFalse();
	}

	@Test
	void theEndOfALeaseLeavesAGrantOnAnotherLeaseAlone() {
		Session old = ClientFixture.session();
		Session current = ClientFixture.session();
		assertThat(this.tracked.queued(old, 5, Instant.now(), System.nanoTime() + SECOND)).isTrue();
		assertThat(this.tracked.held(current, this.record, 6, List.of(), System.nanoTime() + 10 * SECOND)).isTrue();
		assertThat(this.tracked.lost(old)).isNull();
		assertThat(this.tracked.isHeld(System.nanoTime())).isTrue();
		assertThat(current.users()).containsExactly(this.tracked);
		assertThat(this.tracked.lost(current)).isEqualTo(TrackedAttempt.State.HELD);
		assertThat(this.tracked.isOver()).isTrue();
	}

	@Test
	void oneThatCannotBeEndedKeepsNoOtherFromEnding() {
		List<TrackedAttempt> tried = new ArrayList<>();
		TrackedAttempts attempts = new TrackedAttempts(new TrackedAttempt.Remover() {
			@Override
			public void end(TrackedAttempt tracked) {
				tried.add(tracked);
				throw new AssertionError("Expected by the test");
			}

			@Override
			public void later(TrackedAttempt tracked) {
			}
		});
		long now = System.nanoTime();
		AttemptId one = AttemptId.random();
		AttemptId two = AttemptId.random();
		for (AttemptId id : List.of(one, two)) {
			TrackedAttempt due = attempts.open(LockKey.of("due", id.toString()), id);
			due.unsure(now - 1);
			attempts.wheel().watch(due);
		}
		attempts.tick(now + SECOND, () -> CompletableFuture.completedFuture(null));
		assertThat(tried).extracting((each) -> each.attempt()).contains(one, two);
	}

}
