package io.distributedlock.engine.store;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;

import io.distributedlock.engine.time.Clock;
import io.distributedlock.engine.time.Scheduler;
import io.distributedlock.engine.time.Timers;
import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.Ticker;
import io.distributedlock.test.ForwardingLockStore;
import io.distributedlock.test.InMemoryLockServer;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Tests for {@link StoreProbe}.
 */
class StoreProbeTests {

	private static final StoreException UNCONFIRMED = new StoreException("Not confirmed", true, true, null);

	@Test
	void leftoverRecordNeitherEndsNorProlongsAnOutage() {
		Timers timers = new Timers(new Scheduler(), "probe-test");
		try (UnconfirmedStore store = new UnconfirmedStore()) {
			StoreCalls calls = new StoreCalls(store, new Clock(Ticker.SYSTEM));
			calls.answers().failed(UNCONFIRMED, calls.answers().now());
			new StoreProbe(calls, timers, Duration.ofMillis(5), Duration.ofHours(1), Duration.ofSeconds(5)).schedule();
			await().until(() -> store.failures.get() >= 3);
			assertThat(calls.answers().outage()).isSameAs(UNCONFIRMED);
			store.available = true;
			await().until(() -> calls.answers().outage() == null);
		}
		finally {
			timers.close();
		}
	}

	/**
	 * Writes the record of an acquisition, reports a failure, and cannot remove the
	 * record.
	 */
	private static final class UnconfirmedStore extends ForwardingLockStore {

		private final AtomicInteger failures = new AtomicInteger();

		private volatile boolean available;

		UnconfirmedStore() {
			super(InMemoryLockServer.create().connect("jvm-1"));
		}

		@Override
		public CompletionStage<AcquireReply> acquire(AcquireCommand command) {
			return super.acquire(command).thenApply((reply) -> {
				if (reply instanceof AcquireReply.Granted && !this.available) {
					this.failures.incrementAndGet();
					throw UNCONFIRMED;
				}
				return reply;
			});
		}

		@Override
		public CompletionStage<Void> abandon(AbandonCommand command) {
			return CompletableFuture.failedFuture(UNCONFIRMED);
		}

	}

}
