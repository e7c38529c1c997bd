package io.distributedlock.spring.held;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

import io.distributedlock.Lease;
import io.distributedlock.LockStoreException;
import io.distributedlock.hook.EngineLease;
import org.jspecify.annotations.Nullable;

/**
 * Obtains the confirmations that a commit needs (rule E15), and stores the periods of the
 * keys that it keeps (rule E10). The confirmations must all be valid at the same time.
 * One can expire during the wait for another, so they are requested in rounds.
 */
public final class Confirmations {

	private static final int MOST_ROUNDS = 10;

	private Confirmations() {
	}

	/** Makes the next commit wait for the periods of the leases with {@code keepFor}. */
	public static void requirePeriods(List<? extends Lease> leases) {
		for (Lease lease : leases) {
			if (lease instanceof EngineLease kept) {
				kept.requirePeriod();
			}
		}
	}

	/**
	 * Records that a commit follows, which keeps the keys even if their leases expire.
	 */
	public static void beginCommit(List<? extends Lease> leases) {
		for (Lease lease : leases) {
			if (lease instanceof EngineLease kept) {
				kept.beginCommit();
			}
		}
	}

	/**
	 * Blocks until each lease is confirmed or has ended.
	 * @throws LockStoreException if that takes too long, or the thread is interrupted
	 * during the wait
	 */
	public static void await(List<? extends Lease> leases) {
		CompletableFuture<?> pending = request(leases, 0);
		for (int round = 1; pending != null; round++) {
			await(pending, leases.getFirst());
			pending = request(leases, round);
		}
	}

	/**
	 * Requests the missing confirmations.
	 * @param round the number of earlier rounds of this commit
	 * @return completes at the end of the round, or null if no confirmation is missing
	 * @throws LockStoreException if there have been too many rounds
	 */
	public static @Nullable CompletableFuture<?> request(List<? extends Lease> leases, int round) {
		List<CompletableFuture<?>> pending = new ArrayList<>();
		List<EngineLease> withoutPeriod = new ArrayList<>();
		for (Lease lease : leases) {
			if (lease instanceof EngineLease kept && kept.lacksPeriod()) {
				withoutPeriod.add(kept);
			}
			if (lease instanceof EngineLease confirmable && confirmable.needsConfirmation()) {
				if (round == MOST_ROUNDS) {
					throw rolledBack(lease, "its confirmation always expired before those of the other locks arrived."
							+ " Check the latency of the store, or hold fewer locks in one transaction.");
				}
				pending.add(confirmable.confirm());
			}
		}
		if (!withoutPeriod.isEmpty()) {
			pending.add(withoutPeriod.getFirst().storePeriods(withoutPeriod));
		}
		return pending.isEmpty() ? null : CompletableFuture.allOf(pending.toArray(CompletableFuture<?>[]::new));
	}

	private static void await(CompletableFuture<?> pending, Lease first) {
		// An earlier interrupt does not prevent a commit that needs no wait either.
		boolean interrupted = Thread.interrupted();
		try {
			pending.get();
		}
		catch (InterruptedException ex) {
			interrupted = true;
			throw rolledBack(first, "the thread was interrupted while it waited for the store to confirm its locks.");
		}
		catch (ExecutionException ex) {
			throw (ex.getCause() instanceof RuntimeException cause) ? cause : new IllegalStateException(ex);
		}
		finally {
			if (interrupted) {
				Thread.currentThread().interrupt();
			}
		}
	}

	private static LockStoreException rolledBack(Lease lease, String reason) {
		return new LockStoreException(lease.key(),
				"Lock '" + lease.key().toDisplayString() + "': the transaction was rolled back, because " + reason,
				null);
	}

}
