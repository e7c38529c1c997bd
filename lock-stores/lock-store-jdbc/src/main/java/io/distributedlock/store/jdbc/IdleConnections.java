package io.distributedlock.store.jdbc;

import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

import io.distributedlock.concurrent.ThreadRecovery;
import io.distributedlock.spi.internal.DaemonThreads;
import io.distributedlock.store.jdbc.database.OwnThread;
import io.distributedlock.store.jdbc.database.Session;
import io.distributedlock.store.jdbc.database.Sessions;
import io.distributedlock.store.jdbc.operation.Dispatcher;

/**
 * Uses connections now and then while no lock is used. Firewalls and load balancers
 * forget those that were silent for some time, and tell nobody. Whoever gets such a one
 * waits until the pool loses patience with it, HikariCP after 5 s, which is longer than a
 * lock command may take: a job that locks every few minutes would fail each time.
 * <p>
 * Pools give a thread the connection that it had before, and a new one the first that is
 * free. So connections are used from new threads, and commands that come after a pause
 * have new ones too ({@link Dispatcher}). Two are enough for the first commands, however
 * many callers there are: they go out together.
 */
final class IdleConnections implements AutoCloseable {

	/** For a connection that is there, and little for those who want the other one. */
	private static final Duration PATIENCE = Duration.ofMillis(100);

	private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(1);

	/** A pool without a second one is not asked for it again soon. */
	private static final int ROUNDS_WITHOUT = 10;

	/** So many in a row show that there is none: one may be a pause of this JVM. */
	private static final int MISSES = 3;

	private static final Runnable NOTHING = () -> {
	};

	private final Sessions sessions;

	private final Duration after;

	private final Thread thread;

	private final AtomicBoolean first = new AtomicBoolean();

	private final AtomicBoolean second = new AtomicBoolean();

	private volatile int misses;

	private volatile int withoutSecond;

	private volatile boolean closed;

	private volatile boolean suspended;

	IdleConnections(Sessions sessions, Duration after, String store) {
		this.sessions = sessions;
		this.after = after;
		this.thread = DaemonThreads.create(ThreadRecovery.restarting(this::run, () -> this.closed),
				"distributed-lock-" + store + "-idle");
	}

	void start() {
		this.thread.start();
	}

	private void run() {
		while (!this.closed) {
			LockSupport.parkNanos(this, this.after.toNanos());
			// A pool may let its callers wait for as long as it likes.
			if (!this.closed && !this.suspended && !this.first.get()) {
				OwnThread.callWithin(this.after, this.thread.getName() + "-1", () -> use(this.first, this::useSecond));
			}
		}
	}

	/** While the first is not given back, the pool gives another one. */
	private void useSecond() {
		if (this.withoutSecond > 0) {
			this.withoutSecond--;
		}
		else if (!this.second.get()) {
			boolean used = OwnThread.callWithin(PATIENCE, this.thread.getName() + "-2",
					() -> use(this.second, NOTHING)) != null;
			this.misses = used ? 0 : Math.min(this.misses + 1, MISSES);
			this.withoutSecond = (this.misses == MISSES) ? ROUNDS_WITHOUT : 0;
		}
	}

	private boolean use(AtomicBoolean underWay, Runnable meanwhile) {
		underWay.set(true);
		try (Session session = this.sessions.openForUpkeep(CHECK_TIMEOUT)) {
			if (session.verify()) {
				meanwhile.run();
			}
			return true;
		}
		catch (SQLException ex) {
			throw new IllegalStateException("Could not check an idle connection", ex);
		}
		finally {
			underWay.set(false);
		}
	}

	void setSuspended(boolean suspended) {
		this.suspended = suspended;
	}

	@Override
	public void close() {
		this.closed = true;
		LockSupport.unpark(this.thread);
	}

}
