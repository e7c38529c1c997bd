package io.distributedlock.store.jdbc.database;

import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

import io.distributedlock.store.jdbc.database.Standstills.Decision;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link Reserve} while the store does not listen, and gives it up if the
 * application cannot continue without it (rule D41). One thread runs an instance.
 */
public final class ReserveKeeper {

	private static final Logger logger = LoggerFactory.getLogger(ReserveKeeper.class);

	private static final int SMALLEST_POOL = 4;

	/** The reserve is replaced after this time, so that the pool can retire it. */
	private static final Duration LIFETIME = Duration.ofSeconds(5);

	/** The time between two checks while no command and no thread waits. */
	private static final Duration IDLE_INTERVAL = Duration.ofMillis(500);

	private final Sessions sessions;

	private final BooleanSupplier wanted;

	private final NextSession next;

	private final Standstills standstills = new Standstills(System.nanoTime());

	public ReserveKeeper(Sessions sessions, BooleanSupplier wanted) {
		this.sessions = sessions;
		this.wanted = wanted;
		this.next = new NextSession(sessions, Duration.ofSeconds(1));
	}

	public void runUntil(BooleanSupplier closed) {
		PoolUsage usage = this.sessions.usage();
		while (!closed.getAsBoolean() && usage.size() >= SMALLEST_POOL) {
			try {
				while (isWanted() && this.next.request()) {
					keep(usage);
				}
			}
			catch (SQLException | RuntimeException ex) {
				logger.debug("The reserved connection failed, and is replaced", ex);
			}
			finally {
				if (!isWanted()) {
					this.next.cancel();
				}
				this.sessions.reserve().withdraw();
			}
			LockSupport.parkNanos(this, (isWanted() ? Reserve.INTERVAL : IDLE_INTERVAL).toNanos());
		}
		this.next.cancel();
	}

	private boolean isWanted() {
		return this.wanted.getAsBoolean()
				&& !this.standstills.isPaused(this.sessions.poolTimeouts(), System.nanoTime());
	}

	private void keep(PoolUsage usage) throws SQLException {
		Reserve reserve = this.sessions.reserve();
		long end = System.nanoTime() + this.sessions.longestUse(LIFETIME).toNanos();
		boolean replace = false;
		this.standstills.connectionReceived(usage.timeout(), System.nanoTime());
		try (Session session = this.next.take()) {
			while (isWanted() && !(replace && (this.next.request() || delaysSuspension(usage, end)))) {
				if (!reserve.lend(session.connection())) {
					long left = Math.min(end - System.nanoTime(), this.standstills.tolerance());
					long idle = Math.min(IDLE_INTERVAL.toNanos(), left);
					LockSupport.parkNanos(this, (reserve.isIdle() && !replace && !usage.isSuspendable()) ? idle
							: Reserve.INTERVAL.toNanos());
				}
				long waiters = usage.isFull() ? usage.waitingThreads() - this.sessions.borrowers() : 0;
				Decision decision = this.standstills.observe(waiters > 0, !reserve.isIdle() && waiters >= usage.size(),
						System.nanoTime());
				// An early request is among the first that a resumed pool serves.
				replace |= decision != Decision.KEEP || System.nanoTime() - end >= 0 || usage.isSuspended();
				if (decision == Decision.GIVE_UP) {
					warn(this.standstills.pause(this.sessions.poolTimeouts(), System.nanoTime()));
				}
			}
			session.verify();
		}
	}

	/** Running transactions may need the reserve to finish, so it is returned last. */
	private static boolean delaysSuspension(PoolUsage usage, long end) {
		return usage.isSuspended() && (usage.active() <= 1 || System.nanoTime() - end > LIFETIME.toNanos());
	}

	private void warn(Duration pause) {
		logger.warn("The application waits for the last connection to {}, so the lock store keeps none in reserve for"
				+ " up to {} s. Locks can then fail while the pool is full. Enlarge the pool, or declare a"
				+ " @LockDataSource. If the application needs every connection, set distributed-lock.jdbc.reserve=false"
				+ " to avoid its wait.", this.sessions.address(), Math.max(1, pause.toSeconds()));
	}

}
