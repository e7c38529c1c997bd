package io.distributedlock.call;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

/**
 * Decides when callers that wait for a store must return their idle connections to its
 * pool. That loses the state of these connections, so a pool that is only briefly full is
 * left alone. A race between threads can only shift the decision to another check.
 */
public final class SharedPool {

	/** The remedy for an exhausted pool. */
	public static final String ADVICE = "If the pool is exhausted, give the lock store a dedicated pool (with Spring"
			+ " Boot, a @LockDataSource bean). If it already has one, enlarge that pool.";

	private static final long TOLERATED_WAIT = 200_000_000;

	/** For this long after an exhaustion, no wait of the store is tolerated. */
	private static final Duration OVERLOAD = Duration.ofSeconds(10);

	/** The store's threads that are waiting for a connection, and since when. */
	private final Map<Thread, Long> borrowers = new ConcurrentHashMap<>();

	private final Object source;

	private final BooleanSupplier full;

	private volatile Supplier<@Nullable IdleConnection> finder = () -> null;

	private volatile @Nullable Long exhaustedAt;

	public SharedPool(Object source, BooleanSupplier full) {
		this.source = source;
		this.full = full;
	}

	public Object source() {
		return this.source;
	}

	public void setFinder(Supplier<@Nullable IdleConnection> finder) {
		this.finder = finder;
	}

	/** Returns the idle connection that the current thread has from this pool. */
	public @Nullable IdleConnection idleConnection() {
		return this.finder.get();
	}

	public void beginBorrowing() {
		this.borrowers.put(Thread.currentThread(), System.nanoTime());
	}

	public void endBorrowing() {
		this.borrowers.remove(Thread.currentThread());
	}

	public boolean needsConnection() {
		long limit = System.nanoTime() - TOLERATED_WAIT;
		if (this.borrowers.values().stream().anyMatch((since) -> since - limit < 0)) {
			return checkExhausted();
		}
		return !this.borrowers.isEmpty() && wasExhaustedWithin(OVERLOAD) && this.full.getAsBoolean();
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

	/**
	 * A connection that its thread does not use during a wait.
	 */
	public interface IdleConnection {

		/**
		 * Returns the connection to its pool if that is safe. Never throws.
		 * @return the action that the thread must run after its wait, if any
		 */
		@Nullable Runnable giveUp();

	}

}
