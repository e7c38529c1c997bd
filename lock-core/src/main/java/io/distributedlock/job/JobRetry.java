package io.distributedlock.job;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;

import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.LockStoreException;
import io.distributedlock.spi.StoreException;

/**
 * Repeats the acquisition of a scheduled job after a transient store failure, such as a
 * busy connection pool. A scheduler does not repeat a run that has failed.
 */
public final class JobRetry {

	/** The default time for which HikariCP, and thus ShedLock, waits for a connection. */
	private static final Duration LIMIT = Duration.ofSeconds(30);

	private static final Duration PAUSE = Duration.ofMillis(500);

	private JobRetry() {
	}

	/**
	 * Runs the acquisition of the given requests until the store replies or the time
	 * limit is reached.
	 * @param <T> the type of the acquired locks, which is an empty {@code Optional} if a
	 * rejection is not thrown
	 */
	public static <T> T acquire(List<LockRequest> requests, Supplier<T> acquisition) {
		long deadline = System.nanoTime()
				+ requests.stream().mapToLong((each) -> limit(each.settings())).reduce(LIMIT.toNanos(), Math::min);
		LockStoreException unknownOutcome = null;
		while (true) {
			long start = System.nanoTime();
			T result;
			try {
				result = acquisition.get();
			}
			catch (LockNotAcquiredException ex) {
				// The holder could be the earlier attempt, which runs no job.
				throw (unknownOutcome != null) ? unknownOutcome : ex;
			}
			catch (LockStoreException ex) {
				// The next attempt can take as long as this one.
				long latestStart = deadline - (System.nanoTime() - start);
				if (!(ex.getCause() instanceof StoreException cause) || !cause.isRetryable() || !pause(latestStart)) {
					throw ex;
				}
				unknownOutcome = cause.mayHaveExecuted() ? ex : unknownOutcome;
				continue;
			}
			if (unknownOutcome != null && Optional.empty().equals(result)) {
				throw unknownOutcome;
			}
			return result;
		}
	}

	// Once the key is no longer kept, a retry could repeat the run of another instance.
	// The other half of the period remains for the difference between the schedulers.
	private static long limit(LockSettings settings) {
		Duration kept = (Boolean.TRUE.equals(settings.keep()) && settings.keepFor() == null) ? settings.ttl()
				: settings.keepFor();
		long nanos = Math.max(Objects.requireNonNullElse(kept, Duration.ZERO).toNanos(),
				Objects.requireNonNullElse(settings.minHold(), Duration.ZERO).toNanos());
		return (nanos > 0) ? nanos / 2 : Long.MAX_VALUE;
	}

	private static boolean pause(long latestEnd) {
		try {
			Thread.sleep(PAUSE.toMillis());
			return System.nanoTime() - latestEnd < 0;
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			return false;
		}
	}

}
