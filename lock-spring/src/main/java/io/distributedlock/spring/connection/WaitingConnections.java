package io.distributedlock.spring.connection;

import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;

import io.distributedlock.Lease;

import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ConcurrentReferenceHashMap;

/**
 * Prevents callers that wait with a connection from starving a holder that has none.
 * <p>
 * With open-in-view, a request that has read before the lock (a <em>reader</em>) waits
 * with its connection. While readers wait, or if its transaction needs a connection in
 * any case, a holder without one therefore takes it before its critical section begins.
 * If the pool has none, the holder releases the lock, and acquires it again when it has a
 * connection. From then on, and only while readers wait, callers take their connection
 * before the lock.
 * <p>
 * This class must be loadable without Hibernate and Spring's transaction support.
 */
public final class WaitingConnections {

	private static final int MAX_RELEASES = 3;

	private final Map<String, ConnectionWaiters> byName = new ConcurrentReferenceHashMap<>();

	/** Returns whether the calling thread may have a Hibernate session. */
	public static boolean isNeeded() {
		return Classpath.HIBERNATE && !TransactionSynchronizationManager.getResourceMap().isEmpty();
	}

	public <T> T run(String name, Supplier<T> acquisition, Function<T, List<Lease>> leases) {
		ViewConnection connection = isNeeded() ? ViewConnection.current() : null;
		if (connection == null || !connection.isTaken() && !connection.mayBeTakenEarly()) {
			return acquisition.get();
		}
		ConnectionWaiters waiters = this.byName.computeIfAbsent(name, (key) -> new ConnectionWaiters());
		if (connection.isTaken()) {
			return waiters.await(true, acquisition);
		}
		boolean transactional = NextTransaction.current() == NextTransaction.SAME_SESSION;
		for (int releases = 0; releases < MAX_RELEASES && !takesFirst(connection, waiters); releases++) {
			T held = acquisition.get();
			if (!transactional && !waiters.areWaiting()) {
				return held;
			}
			if (waiters.holdsWhile(leases.apply(held), connection::take)) {
				if (transactional && connection.hasFailed()) {
					// The transaction would wait for the pool a second time.
					ConnectionWaiters.releaseAll(leases.apply(held)).join();
					throw connection.failureOfTransaction(name);
				}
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
