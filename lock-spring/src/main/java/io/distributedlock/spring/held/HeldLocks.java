package io.distributedlock.spring.held;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.Collectors;

import io.distributedlock.Lease;
import io.distributedlock.LeaseState;
import io.distributedlock.LockKey;
import io.distributedlock.LockLostException;
import io.distributedlock.LockRequest;
import io.distributedlock.MultiLease;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * What one call holds while its method runs: one lease, or several that count as one.
 */
public sealed interface HeldLocks {

	List<Lease> leases();

	boolean isHeld();

	void onLost(Consumer<LockLostException> callback);

	void keep(boolean failed);

	boolean release();

	CompletionStage<Boolean> releaseAsync();

	void close();

	/**
	 * Keeps the keys taken after the work was done, if their leases are held. Whoever
	 * closes them is told of a loss, so that it is not told here.
	 * @param failed whether the call failed after a commit, which is logged
	 */
	default void keepIfHeld(boolean failed) {
		if (!isHeld()) {
			return;
		}
		try {
			keep(failed);
		}
		catch (LockLostException ex) {
			// In this moment. There is nothing left to keep.
		}
	}

	/**
	 * Returns the leases of some requests. A request has no tenant yet if the template
	 * does not expose its resolver, and then matches the lease that the template scoped.
	 */
	default List<Lease> leasesOf(List<LockRequest> requests) {
		Set<LockKey> keys = requests.stream().map(LockRequest::key).collect(Collectors.toSet());
		Set<LockKey> unmatched = new HashSet<>(keys);
		leases().forEach((lease) -> unmatched.remove(lease.key()));
		return leases().stream()
			.filter((lease) -> keys.contains(lease.key()) || unmatched.contains(lease.key().withoutTenant()))
			.toList();
	}

	/**
	 * Returns the first loss, or null if no lock was lost.
	 */
	default @Nullable LockLostException loss() {
		for (Lease lease : leases()) {
			if (lease.state() == LeaseState.LOST) {
				return Losses.of(lease);
			}
		}
		return null;
	}

	/**
	 * The lock of a key.
	 *
	 * @param lease its lease
	 */
	record One(Lease lease) implements HeldLocks {

		@Override
		public List<Lease> leases() {
			return List.of(this.lease);
		}

		@Override
		public boolean isHeld() {
			return this.lease.isHeld();
		}

		@Override
		public void onLost(Consumer<LockLostException> callback) {
			this.lease.onLost(callback);
		}

		@Override
		public void keep(boolean failed) {
			this.lease.keep();
			if (failed) {
				LoggerFactory.getLogger(HeldLocks.class)
					.warn("A call failed under the lock '{}' after a transaction had committed. The key is kept,"
							+ " so a retry does not run until keepFor has elapsed. To repeat"
							+ " the call now, clear the key with LockInspector.clearKeptKey or the locks endpoint (Redis and"
							+ " databases), or use a different key. To allow retries, use one transaction with"
							+ " @Transactional(rollbackFor = Exception.class) and throw the exception inside it, or remove keepFor"
							+ " and detect completed work in the method.", this.lease.key().toDisplayString());
			}
		}

		@Override
		public boolean release() {
			return this.lease.release();
		}

		@Override
		public CompletionStage<Boolean> releaseAsync() {
			return this.lease.releaseAsync();
		}

		@Override
		public void close() {
			this.lease.close();
		}

	}

	/**
	 * The locks of {@code lockAll} or of several annotations.
	 *
	 * @param all their leases
	 * @param requests their requests, of which only some may keep their key
	 */
	record Several(MultiLease all, List<LockRequest> requests) implements HeldLocks {

		@Override
		public List<Lease> leases() {
			return this.all.leases();
		}

		@Override
		public boolean isHeld() {
			return this.all.isHeld();
		}

		@Override
		public void onLost(Consumer<LockLostException> callback) {
			this.all.onLost(callback);
		}

		@Override
		public void keep(boolean failed) {
			this.all.assertHeld();
			leasesOf(this.requests.stream().filter((request) -> request.settings().keepFor() != null).toList())
				.forEach((lease) -> new One(lease).keep(failed));
		}

		@Override
		public boolean release() {
			return this.all.release();
		}

		@Override
		public CompletionStage<Boolean> releaseAsync() {
			return this.all.releaseAsync();
		}

		@Override
		public void close() {
			this.all.close();
		}

	}

}
