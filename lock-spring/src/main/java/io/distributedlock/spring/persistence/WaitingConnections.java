package io.distributedlock.spring.persistence;

import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;

import io.distributedlock.Lease;
import io.distributedlock.hook.BlockingWait;
import org.jspecify.annotations.Nullable;

import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ConcurrentReferenceHashMap;

/**
 * Prevents callers that wait with a connection from starving a holder that has none.
 * <p>
 * With open-in-view, a request that has read before the lock (a <em>reader</em>) waits
 * with its connection. A holder without one therefore takes it before its critical
 * section begins. If the pool has none, the holder releases the lock, and acquires it
 * again when it has a connection. From then on, and only while readers wait, callers take
 * their connection before the lock.
 */
public final class WaitingConnections implements BlockingWait {

	private static final int MAX_RELEASES = 3;

	private static final ThreadLocal<@Nullable Boolean> TRANSACTIONAL = new ThreadLocal<>();

	private final Map<String, ConnectionWaiters> byName = new ConcurrentReferenceHashMap<>();

	/** Returns whether the calling thread may have a Hibernate session. */
	public static boolean isNeeded() {
		return EarlierReads.HIBERNATE && !TransactionSynchronizationManager.getResourceMap().isEmpty();
	}

	/**
	 * Records whether the thread's next acquisition is followed by a transaction of its
	 * session, which needs the connection in any case.
	 */
	public static void expectTransaction(boolean expected) {
		TRANSACTIONAL.set(expected);
	}

	@Override
	public <T> T run(String name, Supplier<T> acquisition, Function<T, List<Lease>> leases) {
		if (!isNeeded()) {
			return acquisition.get();
		}
		boolean transactional = Boolean.TRUE.equals(TRANSACTIONAL.get());
		TRANSACTIONAL.set(false);
		ViewConnection connection = ViewConnection.current();
		if (connection == null || !connection.isTaken() && !connection.mayBeTakenEarly()) {
			return acquisition.get();
		}
		ConnectionWaiters waiters = this.byName.computeIfAbsent(name, (key) -> new ConnectionWaiters());
		if (connection.isTaken()) {
			return waiters.await(true, acquisition);
		}
		for (int releases = 0; releases < MAX_RELEASES && !takesFirst(connection, waiters); releases++) {
			T held = acquisition.get();
			if (!transactional && !waiters.areExpected()) {
				return held;
			}
			if (waiters.holdsWhile(leases.apply(held), connection::take)) {
				// The critical section may need no connection, or another one.
				if (!transactional && !waiters.areWaiting()) {
					connection.giveBack();
				}
				return held;
			}
		}
		return waiters.await(false, acquisition);
	}

	// The readers may have finished while this caller waited for the pool.
	private static boolean takesFirst(ViewConnection connection, ConnectionWaiters waiters) {
		if (waiters.starveHolders()) {
			connection.take();
			if (waiters.starveHolders()) {
				return true;
			}
		}
		connection.giveBack();
		return false;
	}

}
