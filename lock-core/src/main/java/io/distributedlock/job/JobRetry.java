package io.distributedlock.job;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

import io.distributedlock.LockException;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.LockStoreException;
import io.distributedlock.hook.OverloadException;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.Ticker;
import io.distributedlock.spi.internal.BusyPoolException;
import org.jspecify.annotations.Nullable;

/**
 * Repeats the acquisitions of one call of a job, because a scheduler does not repeat a
 * run that has failed. All limits count from the creation of this object. Every wait ends
 * when the application stops or the thread is interrupted.
 */
public final class JobRetry {

	/** The default time for which HikariCP, and thus ShedLock, waits for a connection. */
	private static final Duration POOL_LIMIT = Duration.ofSeconds(30);

	/** The default time for which Lettuce, and thus ShedLock, waits for Redis. */
	private static final Duration OUTAGE_LIMIT = Duration.ofMinutes(1);

	private static final long FIRST_PAUSE = Duration.ofMillis(2).toNanos();

	private static final long LONGEST_PAUSE = Duration.ofMillis(500).toNanos();

	private final Duration poolLimit;

	private final Duration outageLimit;

	private final BooleanSupplier stopped;

	private final Ticker ticker;

	private final LongConsumer sleep;

	private final long start;

	/**
	 * Starts the time limits of a call.
	 * @param requests the locks of the job
	 * @param outageLimit how long an unavailable store is retried
	 * @param stopped whether the application is stopping
	 */
	public JobRetry(List<LockRequest> requests, Duration outageLimit, BooleanSupplier stopped) {
		this(requests, outageLimit, stopped, Ticker.SYSTEM, LockSupport::parkNanos);
	}

	JobRetry(List<LockRequest> requests, Duration outageLimit, BooleanSupplier stopped, Ticker ticker,
			LongConsumer sleep) {
		this.poolLimit = requests.stream().map((each) -> poolLimit(each.settings())).reduce(POOL_LIMIT, Durations::min);
		this.outageLimit = outageLimit;
		this.stopped = stopped;
		this.ticker = ticker;
		this.sleep = sleep;
		this.start = ticker.nanoTime();
	}

	// Once the key is no longer kept, a retry could repeat the run of another instance.
	// The other half of the period remains for the difference between the schedulers.
	private static Duration poolLimit(LockSettings settings) {
		Duration period = Durations.max(Objects.requireNonNullElse(settings.keepFor(), Duration.ZERO),
				Objects.requireNonNullElse(settings.minHold(), Duration.ZERO));
		return period.isZero() ? POOL_LIMIT : period.dividedBy(2);
	}

	/**
	 * Returns how long a job with the given interval retries during an outage.
	 */
	public static Duration outageLimit(Duration interval) {
		return Durations.min(OUTAGE_LIMIT, interval.dividedBy(2));
	}

	/**
	 * Returns whether a lock was not acquired because it is held or kept.
	 */
	public static boolean isContention(LockNotAcquiredException rejection) {
		return rejection.reason() == Reason.BUSY || rejection.reason() == Reason.TIMED_OUT;
	}

	/**
	 * Repeats an acquisition while the pool is busy, or the store overloaded or
	 * unavailable.
	 */
	public <T> T acquire(Supplier<T> acquisition) {
		return acquire(acquisition, Duration.ZERO);
	}

	/**
	 * Also repeats an acquisition for the given time while the lock is held or kept.
	 */
	public <T> T acquire(Supplier<T> acquisition, Duration contentionLimit) {
		return acquire(acquisition, (_) -> contentionLimit);
	}

	<T> T acquire(Supplier<T> acquisition, Function<LockNotAcquiredException, Duration> contentionLimit) {
		LockException unknownOutcome = null;
		for (long pause = FIRST_PAUSE;; pause = Math.min(2 * pause, LONGEST_PAUSE)) {
			Duration before = elapsed();
			try {
				return acquisition.get();
			}
			catch (LockStoreException ex) {
				if (ex.getCause() instanceof StoreException cause && cause.mayHaveExecuted()) {
					unknownOutcome = ex;
				}
				pauseOrThrow(pause, limit(ex, elapsed().minus(before)), ex);
			}
			catch (OverloadException ex) {
				unknownOutcome = ex.mayHaveExecuted() ? ex : unknownOutcome;
				pauseOrThrow(pause, busyLimit(elapsed().minus(before)), ex);
			}
			catch (LockNotAcquiredException ex) {
				if (!isContention(ex)) {
					throw ex;
				}
				pauseAfterRejection(pause, contentionLimit.apply(ex), ex, unknownOutcome);
			}
		}
	}

	private Duration limit(LockStoreException failure, Duration attempt) {
		return switch (failure.getCause()) {
			case BusyPoolException _ -> busyLimit(attempt);
			case StoreException cause when cause.isRetryable() -> this.outageLimit;
			case null, default -> Duration.ZERO;
		};
	}

	// The next attempt can take as long as this one.
	private Duration busyLimit(Duration attempt) {
		return Durations.max(this.poolLimit.minus(attempt), this.outageLimit);
	}

	// After a command with an unknown outcome, the holder may be the failed attempt of
	// this call, which the engine removes in the background. That is not contention.
	private void pauseAfterRejection(long pause, Duration contentionLimit, LockNotAcquiredException rejection,
			@Nullable LockException unknownOutcome) {
		if (unknownOutcome != null && !rejection.earlierCallCompleted()) {
			pauseOrThrow(pause, Durations.max(this.outageLimit, contentionLimit), unknownOutcome);
		}
		else {
			pauseOrThrow(pause, contentionLimit, rejection);
		}
	}

	private void pauseOrThrow(long pause, Duration limit, RuntimeException failure) {
		Duration remaining = limit.minus(elapsed());
		if (!remaining.isPositive() || mustStop()) {
			throw failure;
		}
		this.sleep.accept(Durations.min(Duration.ofNanos(pause), remaining).toNanos());
		if (mustStop()) {
			throw failure;
		}
	}

	private boolean mustStop() {
		return Thread.currentThread().isInterrupted() || this.stopped.getAsBoolean();
	}

	private Duration elapsed() {
		return Duration.ofNanos(this.ticker.nanoTime() - this.start);
	}

}
