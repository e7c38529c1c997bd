package io.distributedlock.engine;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockOutcome;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.MultiLease;
import io.distributedlock.engine.acquire.AcquireContext;
import io.distributedlock.engine.acquire.AsyncAcquire;
import io.distributedlock.engine.acquire.AsyncMultiAcquire;
import io.distributedlock.engine.acquire.BlockingAcquire;
import io.distributedlock.engine.acquire.EachAcquire;
import io.distributedlock.engine.acquire.LeaseGroup;
import io.distributedlock.engine.acquire.MultiAcquire;
import io.distributedlock.engine.acquire.Target;
import io.distributedlock.engine.acquire.Targets;
import io.distributedlock.engine.gate.LeaseHandle;
import io.distributedlock.engine.gate.StoreGates;
import io.distributedlock.engine.settings.Profile;
import io.distributedlock.hook.AcquisitionHook;
import io.distributedlock.hook.CancellableMinHold;
import io.distributedlock.hook.DeferrableLease.Deferral;
import io.distributedlock.hook.Internals;

/**
 * Runs each way to acquire locks, surrounded by the {@link AcquisitionHook}.
 *
 * @param engine the engine
 * @param callers what all acquisitions share
 * @param hook the hook of a framework
 */
record Acquisitions(LockEngine engine, AcquireContext callers, AcquisitionHook hook) {

	Lease one(StoreGates gates, LockRequest request, Profile profile) {
		return blocking(List.of(request), true,
				() -> new BlockingAcquire(this.callers, gates, request, profile, null).run(), List::of);
	}

	MultiLease all(List<Target> targets) {
		return blocking(targets.stream().map(Target::request).toList(), !targets.isEmpty(),
				() -> new MultiAcquire(this.callers, Targets.ownerOf(targets, LockContext.owner()), targets).run(),
				MultiLease::leases);
	}

	List<LockOutcome> each(List<Target> targets) {
		return blocking(targets.stream().map(Target::request).toList(), false,
				() -> new EachAcquire(this.callers, Targets.ownerOf(targets, LockContext.owner()), targets).run(),
				(outcomes) -> outcomes.stream().flatMap((outcome) -> outcome.lease().stream()).toList());
	}

	CompletableFuture<Lease> oneAsync(Target target) {
		this.hook.beforeAcquire();
		return new AsyncAcquire(this.callers, target.gates(), target.request(), target.profile()).start();
	}

	CompletableFuture<MultiLease> allAsync(List<Target> targets) {
		this.hook.beforeAcquire();
		LockOwner bound = LockContext.boundOwner();
		LockOwner owner = Targets.ownerOf(targets, (bound != null) ? bound : LockOwner.create("async"));
		return new AsyncMultiAcquire(this.callers, owner, targets).start();
	}

	private <T> T blocking(List<LockRequest> requests, boolean mayWait, Supplier<T> acquisition,
			Function<T, List<Lease>> leases) {
		boolean managed = true;
		for (LockRequest request : requests) {
			InterleavingThreads.check(request, this.engine);
			managed &= Internals.ACCESS.isManaged(request);
		}
		Deferral deferral = managed ? null : this.hook.acquiring(this.engine, requests);
		this.hook.beforeAcquire();
		T result = mayWait ? this.hook.await(requests.getFirst().key().name(), acquisition, leases) : acquisition.get();
		List<Lease> granted = leases.apply(result);
		prepare(granted);
		if (deferral != null) {
			granted.forEach((lease) -> ((LeaseHandle) lease).setDeferral(deferral));
		}
		return result;
	}

	private void prepare(List<Lease> granted) {
		try {
			for (Lease lease : granted) {
				// The first lease of a nested owner follows the work of its siblings.
				if (this.hook.prepares(lease.key().name())
						&& (!((LeaseHandle) lease).isNested() || lease.owner().leases(lease.key()).size() == 1)) {
					this.hook.beforeWork(lease);
					return;
				}
			}
		}
		catch (Throwable ex) {
			granted.forEach(CancellableMinHold::cancel);
			LeaseGroup.releaseAll(granted);
			throw ex;
		}
	}

}
