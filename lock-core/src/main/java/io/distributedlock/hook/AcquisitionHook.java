package io.distributedlock.hook;

import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

import io.distributedlock.Lease;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.hook.DeferrableLease.Deferral;
import org.jspecify.annotations.Nullable;

/**
 * Lets a framework take part in each acquisition. The methods are called on the caller's
 * thread, in this order, and once for locks that are acquired together. If one throws an
 * exception, the caller receives it and holds no new lock.
 */
public interface AcquisitionHook {

	/** Leaves acquisitions unchanged. */
	AcquisitionHook NONE = new AcquisitionHook() {
	};

	/**
	 * Checks a blocking acquisition of leases that the application closes itself.
	 * @return the rule for their release, or null to release them immediately
	 */
	default @Nullable Deferral acquiring(LockTemplate locks, List<LockRequest> requests) {
		return null;
	}

	/** Precedes every acquisition, including asynchronous and detached ones. */
	default void beforeAcquire() {
	}

	/**
	 * Runs an acquisition for which the thread may wait. An implementation may release
	 * its leases and repeat it.
	 * @param name the name of the first lock
	 * @param leases returns the leases of a result
	 */
	default <T> T await(String name, Supplier<T> acquisition, Function<T, List<Lease>> leases) {
		return acquisition.get();
	}

	/** Returns whether the locks of a name need {@link #beforeWork}. */
	default boolean prepares(String name) {
		return false;
	}

	/** Receives the first lease of a blocking call that is prepared and no re-entry. */
	default void beforeWork(Lease lease) {
	}

}
