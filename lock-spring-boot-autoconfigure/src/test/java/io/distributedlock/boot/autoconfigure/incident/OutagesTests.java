package io.distributedlock.boot.autoconfigure.incident;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

import io.distributedlock.boot.autoconfigure.incident.Outages.Outage;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.hook.StoreActivity;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.BusyPoolException;
import io.distributedlock.spi.internal.StoreFailures;
import io.distributedlock.spi.internal.StorePausedException;
import io.distributedlock.test.Fault;
import io.distributedlock.test.FaultyLockStore;
import io.distributedlock.test.InMemoryLockServer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Tests for {@link Outages}.
 */
class OutagesTests {

	private static final StoreException DOWN = StoreFailures.notExecutedRetryable("Connection refused", null);

	private final FaultyLockStore store = FaultyLockStore.around(InMemoryLockServer.create().connect("app-1"));

	private final LockEngine engine = LockEngine.builder()
		.store(this.store.store())
		.commandTimeout(Duration.ofSeconds(5))
		.build();

	private final Outages outages = new Outages();

	@AfterEach
	void close() {
		this.outages.close();
		this.engine.close();
	}

	@Test
	void outageOfAnIdleStoreIsDetectedAndEndsWithoutAnotherRequest() {
		this.outages.start(this.engine);
		failWith(DOWN);
		Outage first = check();
		assertThat(first.error()).isEqualTo("Connection refused");
		assertThat(check()).isEqualTo(first);
		this.store.heal();
		await().until(() -> !this.outages.recent().getFirst().isOngoing());
		assertThat(this.outages.recent()).extracting(Outage::start).containsExactly(first.start());
	}

	@Test
	void outageThatTheEngineKnowsHasItsStartAndCausesNoQuery() {
		Outage outage = this.outages.check(this.engine,
				new StoreActivity("redis", 0, Duration.ZERO, 1, Duration.ofMinutes(1), null, "Timeout"));
		assertThat(outage.start()).isBefore(Instant.now().minusSeconds(59));
		assertThat(this.store.count()).isZero();
	}

	@Test
	void busyPoolPauseAndPermanentErrorAreNotOutages() {
		for (StoreException failure : List.of(new BusyPoolException(DOWN),
				new StorePausedException("Paused", Duration.ofSeconds(1)), StoreFailures.notExecuted("NOPERM", null))) {
			failWith(failure);
			assertThat(check()).isNull();
		}
		assertThat(this.outages.recent()).isEmpty();
	}

	@Test
	void onlyTheLatestOutagesAreRetained() {
		Outage latest = null;
		for (int i = 0; i < 30; i++) {
			failWith(DOWN);
			latest = check();
			this.store.heal();
			check();
		}
		assertThat(this.outages.recent()).hasSizeLessThanOrEqualTo(3).noneMatch(Outage::isOngoing);
		assertThat(this.outages.recent().getFirst().start()).isEqualTo(latest.start());
	}

	private void failWith(StoreException failure) {
		this.store.otherwise((kind) -> Fault.failBefore(failure));
	}

	private @Nullable Outage check() {
		return this.outages.check(this.engine, this.engine.storeActivity().getFirst());
	}

}
