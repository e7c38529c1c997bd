package io.distributedlock.engine;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockMode;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What an application waits for when it ends, and what becomes of the rest.
 */
class EndOfApplicationTests extends VirtualTimeFixture {

	private static final Duration LONG = Duration.ofSeconds(15);

	private static final Duration MOMENT = Duration.ofSeconds(2);

	static LockRequest[] kindsOfLocks() {
		return new LockRequest[] { stock(), stock().withMode(LockMode.READ), stock().withPermits(2),
				stock().withFair(true) };
	}

	private boolean finish(Duration timeout) {
		return this.engine.finish(timeout, LockOwner.create("the end"));
	}

	@ParameterizedTest
	@MethodSource("kindsOfLocks")
	void workOfAThreadIsWaitedFor(LockRequest request) throws Exception {
		CountDownLatch inside = new CountDownLatch(1);
		CountDownLatch leave = new CountDownLatch(1);
		Future<Boolean> work = onThread(() -> this.engine.execute(request, (lease) -> {
			inside.countDown();
			leave.await();
			return lease.isHeld();
		}));
		inside.await();
		Future<Boolean> finished = onThread(() -> finish(LONG));
		advanceUntil(() -> !this.engine.isRunning());
		assertThat(finish(Duration.ofMillis(700))).isFalse();
		leave.countDown();
		assertThat(finished.get(10, TimeUnit.SECONDS)).isTrue();
		assertThat(work.get(10, TimeUnit.SECONDS)).isTrue();
		advanceUntil(this::storeIsEmpty);
	}

	@ParameterizedTest
	@MethodSource("kindsOfLocks")
	void aLeaseWithoutAThreadDelaysNothingAndIsRenewedUntilItIsGivenBack(LockRequest request) {
		Lease lease = this.engine.acquireAsync(request.withTtl(Duration.ofMillis(600))).join();
		long start = this.clock.nanoTime();
		assertThat(finish(LONG)).isTrue();
		assertThat(since(start)).isLessThan(MOMENT);
		advanceUntil(() -> since(start).compareTo(Duration.ofMillis(1500)) > 0);
		assertThat(lease.isHeld()).isTrue();
		assertThat(lease.release()).isTrue();
		assertThat(storeIsEmpty()).isTrue();
	}

	@Test
	void workThatGoesFromThreadToThreadIsWaitedFor() {
		CompletableFuture<Lease> lease = this.engine.acquireAsync(stock().asWork());
		lease.join();
		assertThat(finish(Duration.ofSeconds(1))).isFalse();
		onThread(() -> {
			this.clock.sleep(Duration.ofMillis(300));
			return lease.join().release();
		});
		assertThat(finish(LONG)).isTrue();
		assertThat(storeIsEmpty()).isTrue();
	}

	@Test
	void workOfAnExplicitOwnerIsWaitedFor() throws Exception {
		CountDownLatch inside = new CountDownLatch(1);
		CountDownLatch leave = new CountDownLatch(1);
		LockRequest request = stock().withOwner(LockOwner.create("batch"));
		onThread(() -> this.engine.execute(request, (lease) -> {
			inside.countDown();
			leave.await();
			return true;
		}));
		inside.await();
		assertThat(finish(Duration.ofSeconds(1))).isFalse();
		leave.countDown();
		assertThat(finish(LONG)).isTrue();
	}

	@Test
	void whoEndsTheApplicationWithinItsWorkIsNotWaitedForAndGivesItsLockBack() {
		Lease lease = this.engine.acquire(stock());
		long start = this.clock.nanoTime();
		assertThat(this.engine.finish(LONG, LockContext.owner())).isTrue();
		assertThat(since(start)).isLessThan(MOMENT);
		assertThat(lease.isHeld()).isTrue();
		this.engine.close();
		assertThat(lease.isHeld()).isFalse();
		assertThat(storeIsEmpty()).isTrue();
	}

	@Test
	void whatAThreadInExitHoldsIsKeptForItsHelpersUntilTheEngineIsClosed() throws Exception {
		CompletableFuture<Lease> held = new CompletableFuture<>();
		CountDownLatch never = new CountDownLatch(1);
		Thread exiting = new Thread(this.clock.track(() -> {
			held.complete(this.engine.acquire(stock()));
			try {
				never.await();
			}
			catch (InterruptedException ex) {
				// The test is over.
			}
		})) {

			@Override
			public StackTraceElement[] getStackTrace() {
				return new StackTraceElement[] { new StackTraceElement("java.lang.Runtime", "exit", null, -1) };
			}

		};
		exiting.start();
		Lease lease = held.get(10, TimeUnit.SECONDS);
		long start = this.clock.nanoTime();
		assertThat(finish(LONG)).isTrue();
		assertThat(since(start)).isLessThan(MOMENT);
		assertThat(lease.isHeld()).isTrue();
		assertThat(otherJvm("standby").tryAcquire(stock().withWaitTime(Duration.ZERO))).isEmpty();
		this.engine.close();
		assertThat(storeIsEmpty()).isTrue();
		exiting.interrupt();
	}

	@Test
	void aThreadThatHasEndedIsNotWaitedFor() throws Exception {
		Thread thread = this.clock.newThread(() -> this.engine.acquire(stock()));
		thread.start();
		thread.join();
		long start = this.clock.nanoTime();
		assertThat(finish(LONG)).isTrue();
		assertThat(since(start)).isLessThan(MOMENT);
	}

	@Test
	void anEngineThatIsStartedAgainServesCallers() {
		Lease lease = this.engine.acquireAsync(stock()).join();
		assertThat(finish(LONG)).isTrue();
		this.engine.start();
		this.engine.acquire(LockRequest.of("other")).close();
		assertThat(lease.release()).isTrue();
	}

}
