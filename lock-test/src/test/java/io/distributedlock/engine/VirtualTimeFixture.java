package io.distributedlock.engine;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

import io.distributedlock.test.VirtualClock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Runs the server, the engines and the threads of a test on a {@link VirtualClock}.
 */
@Timeout(60)
public abstract class VirtualTimeFixture extends EngineFixture {

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	protected final VirtualClock clock;

	protected VirtualTimeFixture() {
		this(new VirtualClock());
	}

	private VirtualTimeFixture(VirtualClock clock) {
		super(clock, clock::faulty, clock::track);
		this.clock = clock;
	}

	@Override
	@AfterEach
	protected void closeAll() {
		super.closeAll();
		this.clock.close();
	}

	/** Returns a future whose timeouts are in virtual time. */
	@Override
	protected <T> Future<T> onThread(Callable<T> work) {
		FutureTask<T> task = new FutureTask<>(work) {

			@Override
			public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException {
				advanceUntil(this::isDone, Duration.ofNanos(unit.toNanos(timeout)));
				return get();
			}

		};
		this.threads.execute(task);
		return task;
	}

	@Override
	protected void awaitCaller(BooleanSupplier arrived) {
		advanceUntil(arrived);
	}

	/**
	 * Lets up to ten seconds pass. The condition runs while other threads are blocked.
	 */
	protected void advanceUntil(BooleanSupplier condition) {
		advanceUntil(condition, TIMEOUT);
	}

	protected void advanceUntil(BooleanSupplier condition, Duration timeout) {
		long start = this.clock.nanoTime();
		int polls = 0;
		do {
			assertThat(since(start)).as("virtual time until the condition is met").isLessThan(timeout);
			this.clock.sleep(Duration.ofMillis(Math.min(polls++, 20)));
		}
		while (!condition.getAsBoolean());
	}

	protected Duration since(long start) {
		return Duration.ofNanos(this.clock.nanoTime() - start);
	}

}
