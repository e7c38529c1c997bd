package io.distributedlock.job;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.LockStoreException;
import io.distributedlock.spi.internal.BusyPoolException;

/**
 * Lets a scheduled job wait for a connection of a busy pool, because a scheduler does not
 * repeat a run that has failed. No other failure is retried. During an outage, another
 * instance may complete the run, and a blocked scheduler would delay its other jobs.
 */
public final class JobRetry {

	/** The default time for which HikariCP, and thus ShedLock, waits for a connection. */
	private static final Duration LIMIT = Duration.ofSeconds(30);

	private JobRetry() {
	}

	/**
	 * Runs the acquisition of the given requests until it obtains a connection, the time
	 * limit is reached, or the application stops.
	 */
	public static <T> T acquire(List<LockRequest> requests, BooleanSupplier stopped, Supplier<T> acquisition) {
		long deadline = System.nanoTime()
				+ requests.stream().mapToLong((each) -> limit(each.settings())).reduce(LIMIT.toNanos(), Math::min);
		while (true) {
			long start = System.nanoTime();
			try {
				return acquisition.get();
			}
			catch (LockStoreException ex) {
				// The next attempt can take as long as this one.
				long now = System.nanoTime();
				if (!(ex.getCause() instanceof BusyPoolException) || now - start >= deadline - now
						|| Thread.currentThread().isInterrupted() || stopped.getAsBoolean()) {
					throw ex;
				}
			}
		}
	}

	// Once the key is no longer kept, a retry could repeat the run of another instance.
	// The other half of the period remains for the difference between the schedulers.
	private static long limit(LockSettings settings) {
		long nanos = Math.max(Objects.requireNonNullElse(settings.keepFor(), Duration.ZERO).toNanos(),
				Objects.requireNonNullElse(settings.minHold(), Duration.ZERO).toNanos());
		return (nanos > 0) ? nanos / 2 : Long.MAX_VALUE;
	}

}
