package io.distributedlock.engine;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

import io.distributedlock.Lease;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.gate.Waiter;
import io.distributedlock.test.InMemoryLockServer;
import io.distributedlock.test.ManualTicker;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Wake-ups of parked callers in real time. Wait times and re-checks are too long to hide
 * a missing one.
 */
class WakeUpTests extends EngineFixture {

	private static final Duration LONG = Duration.ofMinutes(10);

	private static final Duration TIMEOUT = Duration.ofSeconds(20);

	private static final LockRequest REQUEST = stock().withTtl(LONG).withMaxHold(LONG).withWaitTime(LONG);

	private final InMemoryLockServer records = InMemoryLockServer.builder().ticker(new ManualTicker()).build();

	private final LockEngine local = instance("local");

	Thread start(Runnable task) throws Exception {
		Thread thread = new Thread(task);
		thread.start();
		return thread;
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void releaseWakesWaitingCallersInOrder(boolean remoteHolder) throws Exception {
		Lease held = (remoteHolder ? instance("remote") : this.local).acquire(REQUEST);
		List<Future<Long>> tokens = new ArrayList<>();
		for (int i = 0; i < 10; i++) {
			FutureTask<Long> caller = new FutureTask<>(() -> this.local.execute(REQUEST, Lease::fencingToken));
			awaitParked(start(caller));
			tokens.add(caller);
		}
		held.close();
		assertThat(tokens).map((token) -> token.get(20, TimeUnit.SECONDS)).isSorted().doesNotHaveDuplicates();
		assertThat(this.local.statistics().get(0).localHandoffs()).isPositive();
	}

	@Test
	void callerTimesOutAfterItsWaitTime() throws Exception {
		this.local.acquire(REQUEST);
		Duration waitTime = Duration.ofMillis(30);
		FutureTask<Reason> caller = new FutureTask<>(() -> rejection(REQUEST.withWaitTime(waitTime)));
		long start = System.nanoTime();
		start(caller);
		assertThat(caller).succeedsWithin(TIMEOUT).isEqualTo(Reason.TIMED_OUT);
		assertThat(System.nanoTime() - start).isGreaterThanOrEqualTo(waitTime.toNanos());
	}

	@Test
	void interruptEndsTheWaitAndKeepsTheFlag() throws Exception {
		this.local.acquire(REQUEST);
		FutureTask<List<?>> caller = new FutureTask<>(() -> List.of(rejection(REQUEST), Thread.interrupted()));
		awaitParked(start(caller)).interrupt();
		assertThat(caller).succeedsWithin(TIMEOUT).isEqualTo(List.of(Reason.INTERRUPTED, true));
		assertThat(waiters(this.local)).isZero();
	}

	private Reason rejection(LockRequest request) {
		return assertThatExceptionOfType(LockNotAcquiredException.class).isThrownBy(() -> this.local.acquire(request))
			.actual()
			.reason();
	}

	private LockEngine instance(String name) {
		return engine((builder) -> builder.store(this.records.connect(name)).recheck(LONG).handoff(64, LONG));
	}

	private static Thread awaitParked(Thread thread) {
		eventually().until(() -> LockSupport.getBlocker(thread) instanceof Waiter);
		return thread;
	}

}
