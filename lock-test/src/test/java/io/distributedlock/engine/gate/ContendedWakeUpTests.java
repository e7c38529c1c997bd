package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockListener;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.VirtualTimeFixture;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.Fault;
import io.distributedlock.test.FaultyLockStore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A contended lock wakes no thread only to notify listeners.
 */
class ContendedWakeUpTests extends VirtualTimeFixture {

	private static LockRequest request(boolean fair) {
		return stock().withFair(fair).withWaitTime(Duration.ofMinutes(1));
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void releasingThreadReportsRemoteHandoff(boolean fair) {
		List<Thread> reporters = new CopyOnWriteArrayList<>();
		LockListener listener = new LockListener() {
			@Override
			public void onRemoteHandoff(LockKey key, String store) {
				reporters.add(Thread.currentThread());
			}
		};
		LockEngine other = engine((builder) -> builder.store(this.server.connect("other")).listener(listener));
		Lease holder = other.acquire(request(fair));
		this.engine.acquireAsync(request(fair));
		holder.close();
		assertThat(reporters).containsExactly(Thread.currentThread());
	}

	@Test
	void fairCallerBehindWaitingCallerKnowsOfContentionBeforeStoreReplies() {
		AtomicInteger waiting = new AtomicInteger();
		LockListener listener = new LockListener() {
			@Override
			public void onWaiting(LockKey key, String store) {
				waiting.incrementAndGet();
			}
		};
		FaultyLockStore store = this.clock.faulty(this.server.connect("other"));
		LockEngine other = engine((builder) -> builder.store(store.store()).listener(listener));
		this.engine.acquire(request(true));
		onThread(() -> other.acquire(request(true)));
		advanceUntil(() -> waiting.get() == 1);
		store.otherwise((kind) -> (kind == CommandKind.ACQUIRE_IN_ORDER) ? Fault.holdBack() : Fault.none());
		onThread(() -> other.acquire(request(true)));
		advanceUntil(() -> waiting.get() == 2);
	}

}
