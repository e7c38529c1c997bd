package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spi.internal.PacingStore;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.FaultyLockStore;
import io.distributedlock.test.InMemoryLockServer;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** An instance re-checks its queue entry less often if the store keeps it for longer. */
class PacedRecheckTests extends VirtualTimeFixture {

	private static final Duration EXTRA = Duration.ofMillis(1800);

	private static final LockRequest STOCK = stock().withWaitTime(Duration.ofMinutes(1));

	private final InMemoryLockServer database = InMemoryLockServer.builder()
		.ticker(this.clock)
		.queueEntryTtl(Duration.ofSeconds(3))
		.build();

	private final FaultyLockStore commands = this.clock.faulty(this.database.connect("distant"));

	private final LockStore pacing = StoreCapabilities.add(this.commands.store(), PacingStore.class,
			(_) -> EXTRA.toNanos());

	private final LockEngine distant = engine((builder) -> builder.store(this.pacing));

	private final LockEngine other = engine((builder) -> builder.store(this.database.connect("other")));

	@Test
	void distantEntryIsRecheckedAboutEveryTwoSeconds() throws Exception {
		heldByAnother(this.other, STOCK);
		this.distant.acquireAsync(STOCK);
		this.clock.sleep(Duration.ofSeconds(20));
		assertThat(this.commands.count(CommandKind.ACQUIRE_OR_ENQUEUE)).isBetween(10L, 13L);
	}

	@Test
	void entryOfAReleasingInstanceIsRecheckedAsLate() throws Exception {
		Lease first = heldByAnother(this.distant, STOCK);
		CompletableFuture<Lease> second = this.other.acquireAsync(STOCK);
		this.clock.sleep(Duration.ofMillis(100));
		this.distant.acquireAsync(STOCK);
		this.clock.sleep(Duration.ofMillis(100));
		first.release();
		advanceUntil(second::isDone);
		this.commands.resetCounts();
		this.clock.sleep(Duration.ofMillis(1500));
		assertThat(this.commands.count()).isZero();
	}

	@Test
	void reservationIsClaimedImmediately() throws Exception {
		Lease held = heldByAnother(this.other, STOCK);
		CompletableFuture<Lease> waiting = this.distant.acquireAsync(STOCK);
		this.clock.sleep(Duration.ofMillis(10));
		held.release();
		this.clock.sleep(Duration.ofMillis(10));
		assertThat(waiting).isCompleted();
	}

	@Test
	void endOfAKeptPeriodIsNoticedImmediately() throws Exception {
		heldByAnother(this.other, STOCK.withMinHold(Duration.ofMillis(500))).release();
		CompletableFuture<Lease> waiting = this.distant.acquireAsync(STOCK);
		this.clock.sleep(Duration.ofMillis(550));
		assertThat(waiting).isCompleted();
	}

}
