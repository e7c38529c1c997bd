package io.distributedlock.store.jdbc.database;

import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link Reserve} while the store does not listen, and gives it up if the
 * application cannot continue without it (rule D41). One thread runs an instance.
 */
public final class ReserveKeeper {

	private static final Logger logger = LoggerFactory.getLogger(ReserveKeeper.class);

	private static final int SMALLEST_POOL = 4;

	private static final Duration TURN = Duration.ofSeconds(5);

	private static final Duration ONE_WAITER = Duration.ofMillis(500);

	private static final long SEVERAL_WAITERS_MILLIS = 15_000;

	/** Limits the application's standstill to a hundredth of the time. */
	private static final int PAUSE_FACTOR = 100;

	/** Two brief standstills are likely to be slow queries, and cause no long pause. */
	private static final Duration ALLOWANCE = Duration.ofMinutes(2);

	private final Sessions sessions;

	private final BooleanSupplier wanted;

	private final NextSession next;

	private long pausedUntil = System.nanoTime();

	private long compensatedAt = System.nanoTime();

	private long timeoutsAtPause;

	public ReserveKeeper(Sessions sessions, BooleanSupplier wanted) {
		this.sessions = sessions;
		this.wanted = wanted;
		this.next = new NextSession(sessions, Duration.ofSeconds(1));
	}

	public void runUntil(BooleanSupplier closed) {
		PoolUsage usage = this.sessions.usage();
		while (!closed.getAsBoolean() && usage.get(usage.size()) >= SMALLEST_POOL) {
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
			LockSupport.parkNanos(this, Reserve.INTERVAL.toNanos());
		}
		this.next.cancel();
	}

	private boolean isWanted() {
		return this.wanted.getAsBoolean()
				&& (System.nanoTime() - this.pausedUntil >= 0 || this.sessions.poolTimeouts() != this.timeoutsAtPause);
	}

	private void keep(PoolUsage usage) throws SQLException {
		long end = System.nanoTime() + this.sessions.longestUse(TURN).toNanos();
		long timeout = usage.get(usage.timeout());
		long limit = (timeout > 0) ? Math.min(timeout / 2, SEVERAL_WAITERS_MILLIS) : SEVERAL_WAITERS_MILLIS;
		long waitingSince = System.nanoTime();
		long aloneSince = waitingSince;
		try (Session session = this.next.take()) {
			while (isWanted() && (System.nanoTime() - end < 0 || !this.next.request())) {
				if (!this.sessions.reserve().lend(session.connection())) {
					LockSupport.parkNanos(this, Reserve.INTERVAL.toNanos());
				}
				long waiters = usage.isFull() ? usage.get(usage.waiting()) - this.sessions.borrowers() : 0;
				waitingSince = (waiters > 0) ? waitingSince : System.nanoTime();
				aloneSince = (waiters == 1) ? aloneSince : System.nanoTime();
				long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - waitingSince);
				// If the pool's queue is moving, the next connection arrives and ends
				// this turn.
				end = (millis > limit / 3) ? waitingSince : end;
				boolean idle = this.sessions.reserve().isIdle();
				if (waiters == 1 && idle && System.nanoTime() - aloneSince > ONE_WAITER.toNanos()
						|| millis > limit && (idle || waiters < usage.get(usage.size()))) {
					pause(TimeUnit.MILLISECONDS.toNanos(millis));
				}
			}
			session.verify();
		}
	}

	private void pause(long standstill) {
		this.timeoutsAtPause = this.sessions.poolTimeouts();
		long now = System.nanoTime();
		long earlier = Math.min(Math.max(0, this.compensatedAt - now), ALLOWANCE.toNanos());
		this.compensatedAt = now + earlier + standstill * PAUSE_FACTOR;
		long pause = Math.max(standstill, this.compensatedAt - now - ALLOWANCE.toNanos());
		this.pausedUntil = now + pause;
		logger.warn("The application waits for the last connection to {}, so the lock store keeps none in reserve for"
				+ " up to {} s. Locks can then fail while the pool is full. Enlarge the pool, or declare a"
				+ " @LockDataSource.", this.sessions.address(), Sessions.seconds(this.pausedUntil));
	}

}
