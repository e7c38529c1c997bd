package io.distributedlock.store.jdbc.database;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

import io.distributedlock.spi.internal.SharedPool;
import org.jspecify.annotations.Nullable;

/**
 * Lends the connection that the store keeps to its commands while the pool is full (rule
 * D40). Commands use it only with the lock, which the owner holds between two loans. Each
 * command limits its own use, and thereby the wait for that lock.
 * <p>
 * A thread that is already blocked in the pool is replaced by a new one. The removal of
 * its entry from {@code successors} decides which of the two runs the command.
 */
public final class Reserve {

	/** The longest time between two calls of {@link #lend}. */
	public static final Duration INTERVAL = Duration.ofMillis(25);

	/** The duration of one loan, and the tolerated wait for a pool that is full. */
	private static final Duration LOAN = Duration.ofMillis(10);

	/** Loans continue for this time, because the pool is likely to be full again. */
	private static final Duration LINGER = Duration.ofSeconds(2);

	private static final Duration IDLE = Duration.ofMillis(250);

	/** After a longer turn, the pool may respond before the queue has been served. */
	private static final Duration SLOW_TURN = Duration.ofMillis(30);

	/** This many blocked threads show that the pool does not respond. */
	private static final int MAX_BORROWERS = 12;

	private final Map<Thread, BooleanSupplier> successors = new ConcurrentHashMap<>();

	private final AtomicReference<@Nullable Thread> owner = new AtomicReference<>();

	private final ReentrantLock turn = new ReentrantLock(true);

	private final Sessions sessions;

	private volatile @Nullable Connection offered;

	private volatile long neededAt = System.nanoTime() - LINGER.toNanos();

	private volatile long commandAt = System.nanoTime();

	private volatile boolean slow;

	private long takenAt;

	Reserve(Sessions sessions) {
		this.sessions = sessions;
	}

	/**
	 * Lets commands use the current thread's connection for a moment, if they need it.
	 * The thread must call this method again, or {@link #withdraw}.
	 * @return whether the connection was lent
	 * @throws SQLException if the connection is no longer usable
	 */
	public boolean lend(Connection connection) throws SQLException {
		if (!this.owner.compareAndSet(null, Thread.currentThread()) && this.owner.get() != Thread.currentThread()) {
			return false;
		}
		if (connection.isClosed()) {
			throw new SQLException("The pool has taken the connection back.");
		}
		SharedPool pool = this.sessions.pool();
		// An unknown pool may be slow only because it validates or opens a connection.
		Duration tolerated = (this.sessions.usage() != PoolUsage.UNKNOWN) ? LOAN : SharedPool.TOLERATED_WAIT;
		if (pool.isAwaited(SharedPool.TOLERATED_WAIT) && pool.checkExhausted()
				|| pool.isAwaited(tolerated) && this.sessions.usage().isFull()) {
			this.neededAt = System.nanoTime();
		}
		boolean needed = System.nanoTime() - this.neededAt < LINGER.toNanos();
		offer(needed ? connection : null);
		if (!needed) {
			return false;
		}
		try {
			pool.borrowers(tolerated)
				.filter(this.successors::containsKey)
				.limit(avoidsQueue() ? 1 : Long.MAX_VALUE)
				.forEach((blocked) -> this.successors.computeIfPresent(blocked,
						(thread, successor) -> successor.getAsBoolean() ? null : successor));
			LockSupport.parkNanos(this, LOAN.toNanos());
		}
		finally {
			this.turn.lock();
		}
		if (this.offered == null) {
			throw new SQLException("The connection failed during a lock command.");
		}
		return true;
	}

	/** Ends the loans of the current thread, and sends waiting commands to the pool. */
	public void withdraw() {
		if (this.owner.get() == Thread.currentThread()) {
			offer(null);
			this.owner.set(null);
		}
	}

	void release(Connection connection, boolean broken) {
		this.slow = System.nanoTime() - this.takenAt > SLOW_TURN.toNanos();
		offer(broken ? null : connection);
	}

	private boolean avoidsQueue() {
		return this.slow && this.sessions.borrowers() < MAX_BORROWERS;
	}

	/** Ends the current thread's turn, and sets what the next command receives. */
	private void offer(@Nullable Connection connection) {
		this.offered = connection;
		if (this.turn.isHeldByCurrentThread()) {
			this.turn.unlock();
		}
	}

	boolean isOffered(Connection connection) {
		return this.offered == connection && this.turn.isHeldByCurrentThread();
	}

	public boolean exists() {
		return this.owner.get() != null;
	}

	/**
	 * Wakes the owner, which may sleep beyond {@link #INTERVAL} while no command runs.
	 */
	public void wakeUp() {
		LockSupport.unpark(this.owner.get());
	}

	boolean isIdle() {
		return System.nanoTime() - this.commandAt > IDLE.toNanos();
	}

	/** Waits for the connection, or returns {@code null} if the pool has to be used. */
	@Nullable Connection take() {
		if (this.offered == null || !this.sessions.pool().isAwaited(LOAN) && !this.sessions.usage().isFull()) {
			return null;
		}
		if (this.sessions.usage() != PoolUsage.UNKNOWN) {
			this.neededAt = System.nanoTime();
		}
		if (!avoidsQueue()) {
			this.turn.lock();
		}
		else if (!this.turn.tryLock()) {
			return null;
		}
		this.takenAt = System.nanoTime();
		Connection connection = this.offered;
		if (connection == null) {
			this.turn.unlock();
		}
		return connection;
	}

	/**
	 * Allows the replacement of the current thread until {@link #endOpening}.
	 * @param successor starts a thread for the command, and returns whether it could
	 */
	public void beginOpening(BooleanSupplier successor) {
		boolean idle = isIdle();
		this.commandAt = System.nanoTime();
		if (idle) {
			wakeUp();
		}
		this.successors.put(Thread.currentThread(), successor);
	}

	/** Returns whether the current thread is still responsible for its command. */
	public boolean endOpening() {
		return this.successors.remove(Thread.currentThread()) != null;
	}

}
