package io.distributedlock.spring.transaction;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.hook.DeferrableLease;
import io.distributedlock.hook.DeferrableLease.Deferral;
import io.distributedlock.hook.Internals;
import org.slf4j.LoggerFactory;

import org.springframework.transaction.support.TransactionSynchronization;

/**
 * The leases that the application has closed inside the transactions of one thread. They
 * remain held until those transactions have completed. Confined to that thread.
 */
final class ClosedLeases {

	private final Map<LockKey, List<Closed>> byKey = new LinkedHashMap<>();

	List<DeferrableLease> all() {
		return closed().map(Closed::lease).toList();
	}

	/**
	 * Prepares a call for the keys that are held only because of a transaction.
	 * @throws LockNotAcquiredException if such a key would have remained taken after its
	 * release, because the engine would admit the call as a re-entry
	 */
	void beforeAcquisition(BlockingCall call) {
		for (LockRequest request : call.requests()) {
			for (Closed closed : List.copyOf(this.byKey.getOrDefault(request.key(), List.of()))) {
				beforeAcquisition(request, closed);
			}
		}
	}

	private void beforeAcquisition(LockRequest request, Closed closed) {
		DeferrableLease lease = closed.lease();
		LockOwner caller = (request.owner() != null) ? request.owner() : LockContext.owner();
		if (lease.owner() == caller) {
			if (lease.outlastsRelease() && closed.locks().current(request).filter(lease::equals).isPresent()) {
				throw new LockNotAcquiredException(request.key(), Reason.BUSY, Duration.ZERO,
						"kept for an earlier call in the same transaction");
			}
		}
		else if (lease.owner() != LockContext.owner()) {
			// The thread has acted as another caller, and would now wait for itself.
			closed.awaited().clear();
			releaseCompleted(false);
		}
	}

	void completed(ThreadTransaction transaction, int outcome) {
		if (!this.byKey.isEmpty()) {
			closed().forEach((closed) -> closed.awaited().remove(transaction));
			releaseCompleted(outcome == TransactionSynchronization.STATUS_COMMITTED);
		}
	}

	private void releaseCompleted(boolean committed) {
		Map<LockTemplate, List<DeferrableLease>> due = closed().filter(Closed::isDue)
			.collect(Collectors.groupingBy(Closed::locks, Collectors.mapping(Closed::lease, Collectors.toList())));
		this.byKey.values().forEach((ofKey) -> ofKey.removeIf(Closed::isDue));
		this.byKey.values().removeIf(List::isEmpty);
		due.forEach((locks, leases) -> {
			leases.forEach(DeferrableLease::endDeferral);
			if (!locks.releaseAll(leases) && committed) {
				TransactionalCallScope.logLoss(leases);
			}
		});
	}

	private Stream<Closed> closed() {
		return this.byKey.values().stream().flatMap(List::stream);
	}

	/**
	 * Defers the release of a lease until the read-write transactions that may have
	 * worked under it have completed.
	 *
	 * @param locks the template of the lease
	 * @param unrelated the transactions that were suspended at the acquisition
	 */
	record Rule(LockTemplate locks, List<ThreadTransaction> unrelated) implements Deferral {

		@Override
		public boolean defer(DeferrableLease lease) {
			ThreadTransactions thread = ThreadTransactions.current();
			if (thread == null) {
				return false;
			}
			commitCallbacks(thread, lease);
			List<ThreadTransaction> awaited = new ArrayList<>(thread.suspended());
			awaited.removeAll(this.unrelated);
			awaited.addAll(thread.open());
			awaited.removeIf((transaction) -> !transaction.writes());
			if (awaited.isEmpty() || lease.isCovered()) {
				return false;
			}
			Internals.ACCESS.callReturned(lease.owner(), lease);
			thread.closedLeases().byKey.computeIfAbsent(lease.key(), (key) -> new ArrayList<>(1))
				.add(new Closed(this.locks, lease, awaited));
			return true;
		}

		// Lease.release() never throws.
		private static void commitCallbacks(ThreadTransactions thread, Lease lease) {
			try {
				thread.finished().forEach(ThreadTransaction::commitCallbacks);
			}
			catch (RuntimeException ex) {
				LoggerFactory.getLogger(ClosedLeases.class)
					.error("The changes that a callback of a transaction made under the lock '{}' could not be"
							+ " committed. Check whether they are missing.", lease.key().toDisplayString(), ex);
			}
		}

	}

	private record Closed(LockTemplate locks, DeferrableLease lease, List<ThreadTransaction> awaited) {

		boolean isDue() {
			return this.awaited.isEmpty();
		}

	}

}
