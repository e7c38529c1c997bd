package io.distributedlock.engine.store;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

import io.distributedlock.Lease;
import io.distributedlock.engine.EngineFixture;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.policy.LockPolicy;
import io.distributedlock.policy.OnOutage;
import io.distributedlock.spi.StoreException;
import io.distributedlock.test.Fault;
import io.distributedlock.test.FaultyLockStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Outages that begin and end while callers run, in real time.
 */
@Tag("gate")
class DegradeRaceTests extends EngineFixture {

	private final FaultyLockStore store = FaultyLockStore.around(this.server.connect("degrading"));

	private final LockEngine degrading = engine(
			(builder) -> builder.store(this.store.store()).policies((name) -> new LockPolicy(null, OnOutage.LOCAL)));

	@Test
	void callersOfOneJvmNeverOverlapWhileTheStoreComesAndGoes() throws Exception {
		AtomicInteger inside = new AtomicInteger();
		AtomicInteger overlaps = new AtomicInteger();
		AtomicInteger local = new AtomicInteger();
		AtomicInteger stored = new AtomicInteger();
		AtomicBoolean stop = new AtomicBoolean();
		List<Future<?>> callers = new ArrayList<>();
		for (int i = 0; i < 8; i++) {
			callers.add(onThread(() -> {
				while (!stop.get()) {
					try (Lease lease = this.degrading.acquire(stock().withWaitTime(Duration.ofSeconds(20)))) {
						if (inside.incrementAndGet() > 1) {
							overlaps.incrementAndGet();
						}
						(lease.isDegraded() ? local : stored).incrementAndGet();
						LockSupport.parkNanos(50_000);
						inside.decrementAndGet();
					}
				}
				return null;
			}));
		}
		for (int i = 0; i < 4; i++) {
			int before = stored.get();
			eventually().until(() -> stored.get() > before);
			this.store
				.otherwise((kind) -> Fault.failBefore(new StoreException("The store is out.", false, true, null)));
			int degraded = local.get();
			eventually().until(() -> local.get() > degraded);
			this.store.heal();
		}
		stop.set(true);
		for (Future<?> caller : callers) {
			caller.get(30, TimeUnit.SECONDS);
		}
		assertThat(overlaps).hasValue(0);
		assertThat(inside).hasValue(0);
	}

}
