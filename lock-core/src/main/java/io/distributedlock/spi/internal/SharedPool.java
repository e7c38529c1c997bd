package io.distributedlock.spi.internal;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

/**
 * Tracks the waits of a store for a connection pool that the application may also use. A
 * race between threads can only shift a decision to another check.
 */
public final class SharedPool {

	/** The remedy for an exhausted pool. */
	public static final String ADVICE = "If the pool is exhausted, give the lock store a dedicated pool (with Spring"
			+ " Boot, a @LockDataSource bean). If it already has one, enlarge that pool.";

	/** A pool that is full for less time does not count as exhausted. */
	public static final Duration TOLERATED_WAIT = Duration.ofMillis(200);

	private static final Duration CHECK_INTERVAL = Duration.ofMillis(2);

	/** For this long after an exhaustion, no wait of the store is tolerated. */
	private static final Duration OVERLOAD = Duration.ofSeconds(10);

	/** The store's threads that are waiting for a connection, and since when. */
	private final Map<Thread, Long> borrowers = new ConcurrentHashMap<>();

	private final BooleanSupplier full;

	private final BooleanSupplier reserved;

	private volatile @Nullable Long exhaustedAt;

	public SharedPool(BooleanSupplier full, BooleanSupplier reserved) {
		this.full = full;
		this.reserved = reserved;
	}

	public boolean hasReserve() {
		return this.reserved.getAsBoolean();
	}

	public void beginBorrowing() {
		this.borrowers.put(Thread.currentThread(), System.nanoTime());
	}

	public void endBorrowing() {
		this.borrowers.remove(Thread.currentThread());
	}

	public Stream<Thread> borrowers(Duration minimumWait) {
		long limit = System.nanoTime() - minimumWait.toNanos();
		return this.borrowers.entrySet().stream().filter((each) -> each.getValue() - limit <= 0).map(Map.Entry::getKey);
	}

	public boolean isAwaited(Duration minimumWait) {
		return borrowers(minimumWait).findAny().isPresent();
	}

	private boolean needsConnection() {
		return isAwaited(TOLERATED_WAIT) ? checkExhausted()
				: wasExhaustedWithin(OVERLOAD) && isAwaited(Duration.ZERO) && this.full.getAsBoolean();
	}

	/**
	 * Returns whether a command cannot obtain a connection. Without a reserve, this
	 * method waits until that is known, which the command timeout limits.
	 */
	public boolean blocks(CompletableFuture<?> reply) {
		if (this.reserved.getAsBoolean()) {
			return false;
		}
		Thread caller = Thread.currentThread();
		reply.thenRun(() -> LockSupport.unpark(caller));
		while (!reply.isDone() && !caller.isInterrupted()) {
			LockSupport.parkNanos(this, CHECK_INTERVAL.toNanos());
			if (!reply.isDone() && needsConnection()) {
				return true;
			}
		}
		return false;
	}

	/** Returns whether all connections are in use, and records that. */
	public boolean checkExhausted() {
		boolean exhausted = this.full.getAsBoolean();
		if (exhausted) {
			this.exhaustedAt = System.nanoTime();
		}
		return exhausted;
	}

	public boolean wasExhaustedWithin(Duration period) {
		Long at = this.exhaustedAt;
		return at != null && System.nanoTime() - at < period.toNanos();
	}

}
