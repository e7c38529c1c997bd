package io.distributedlock.concurrent;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

import io.distributedlock.spi.internal.DaemonThreads;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;

/**
 * Tests that loops, periodic tasks and thread factories work again after an error.
 */
@Timeout(30)
class ThreadRecoveryTests {

	private final AtomicInteger runs = new AtomicInteger();

	@Test
	void loopIsRestartedUntilItReturns() {
		ThreadRecovery.restarting(() -> failTimes(1), () -> false).run();
		assertThat(this.runs).hasValue(2);
	}

	@Test
	void loopThatAlwaysFailsPausesAndEndsWhenItIsClosed() {
		long start = System.nanoTime();
		ThreadRecovery.restarting(() -> failTimes(100), () -> System.nanoTime() - start > 500_000_000).run();
		assertThat(this.runs).hasValueBetween(1, 10);
	}

	@Test
	void periodicTasksAreRepeatedAfterAnError() throws InterruptedException {
		ScheduledThreadPoolExecutor scheduler = ThreadRecovery.scheduler(DaemonThreads.numbered("test"));
		CountDownLatch delayed = new CountDownLatch(2);
		CountDownLatch fixed = new CountDownLatch(2);
		try {
			scheduler.scheduleWithFixedDelay(() -> countAndFail(delayed), 0, 50, TimeUnit.MILLISECONDS);
			scheduler.scheduleAtFixedRate(() -> countAndFail(fixed), 0, 50, TimeUnit.MILLISECONDS);
			delayed.await();
			fixed.await();
		}
		finally {
			scheduler.shutdownNow();
		}
	}

	@Test
	void factoryKeepsItsValuesAfterAnError() throws Exception {
		Thread caller = Thread.currentThread();
		InheritableThreadLocal<String> database = new InheritableThreadLocal<>() {

			@Override
			protected String childValue(String value) {
				if (Thread.currentThread() != caller) {
					failTimes(1);
				}
				return value;
			}

		};
		database.set("startup");
		ThreadFactory factory = DaemonThreads.withCurrentValues(() -> "test");
		database.remove();
		FutureTask<String> seen = new FutureTask<>(database::get);
		assertThatRuntimeException().isThrownBy(() -> factory.newThread(seen))
			.withRootCauseInstanceOf(StackOverflowError.class);
		caller.interrupt();
		factory.newThread(seen).start();
		assertThat(Thread.interrupted()).isTrue();
		assertThat(seen.get()).isEqualTo("startup");
	}

	private void failTimes(int times) {
		if (this.runs.incrementAndGet() <= times) {
			throw new StackOverflowError("test");
		}
	}

	private static void countAndFail(CountDownLatch runs) {
		runs.countDown();
		throw new StackOverflowError("test");
	}

}
