package io.distributedlock.engine;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LockInspector.WaitedLock;
import io.distributedlock.LockOwner;
import io.distributedlock.engine.gate.Hold;
import io.distributedlock.engine.gate.KeyGate;
import io.distributedlock.engine.gate.LeaseHandle;
import io.distributedlock.engine.gate.StoreGates;
import io.distributedlock.hook.Internals;
import org.jspecify.annotations.Nullable;

/**
 * The work under locks that an application waits for when it ends. Not every open lease
 * stands for some:
 * <ul>
 * <li>Who ends the application cannot end its own work before.</li>
 * <li>A thread that calls {@link System#exit} never comes back from there.</li>
 * <li>Nobody can tell whether somebody works under a lease that belongs to no thread. It
 * may be held until its owner is told to give it back, which comes later. It is waited
 * for only a moment, unless the request has said that it is for
 * {@linkplain io.distributedlock.LockRequest#asWork() work}.</li>
 * </ul>
 * The first two give nothing back themselves any more, so it is done for them, but only
 * when the engine is closed: other threads may be helping them, as those of a parallel
 * stream, and know nothing of the end.
 */
final class LastWork {

	/** Enough for what is just about to end. */
	private static final long MOMENT = 500_000_000;

	/** To look at the stack of a thread stops it. */
	static final long LOOKING_PAUSE = 100_000_000;

	private final Collection<StoreGates> stores;

	/** The owner that ends the application, and the owners of the calls around it. */
	private final Set<LockOwner> ending = new HashSet<>();

	private final long momentEnds;

	private long nextLook;

	private Set<LockOwner> exiting = Set.of();

	/**
	 * Begins to wait.
	 * @param ending who ends the application
	 */
	LastWork(Collection<StoreGates> stores, LockOwner ending, long now) {
		this.stores = stores;
		this.ending.add(ending);
		ending.enclosingLeases(null).forEach((lease) -> this.ending.add(lease.owner()));
		this.momentEnds = now + MOMENT;
		this.nextLook = now;
	}

	/**
	 * Tells whether there is none any more, and the store has answered what it was asked.
	 */
	boolean hasEnded(long now) {
		findExiting(now);
		return gates(this.stores).noneMatch((gate) -> gate.isBusy(others(gate, now)));
	}

	/**
	 * Returns a test for the end of the work that holds a lock at this moment.
	 */
	LongPredicate currentWorkHasEnded() {
		Set<Hold> current = holds(this.stores).collect(Collectors.toSet());
		return (now) -> {
			findExiting(now);
			return holds(this.stores).noneMatch((hold) -> current.contains(hold) && isWork(hold, now));
		};
	}

	void rejectWaitsLongerThan(Duration limit) {
		gates(this.stores).forEach((gate) -> {
			WaitedLock waited = gate.waited();
			if (waited != null && waited.longestWait().compareTo(limit) > 0) {
				gate.shutDown();
			}
		});
	}

	private void findExiting(long now) {
		if (now >= this.nextLook) {
			this.nextLook = now + LOOKING_PAUSE;
			this.exiting = exiting(this.stores);
		}
	}

	private static Stream<Hold> holds(Collection<StoreGates> stores) {
		return gates(stores).flatMap((gate) -> gate.openHolds().stream());
	}

	private static Stream<KeyGate> gates(Collection<StoreGates> stores) {
		return stores.stream().flatMap((store) -> store.all().stream());
	}

	/** Returns the holds of a gate that nobody waits for. */
	private Set<Hold> others(KeyGate gate, long now) {
		return gate.openHolds().stream().filter((hold) -> !isWork(hold, now)).collect(Collectors.toSet());
	}

	private boolean isWork(Hold hold, long now) {
		if (this.ending.contains(hold.owner()) || hold.owner().isGone() || this.exiting.contains(hold.owner())) {
			return false;
		}
		return hold.owner().thread() != null || Internals.ACCESS.hasLeftThread(hold.owner()) || hold.terms().work()
				|| now < this.momentEnds;
	}

	private static Set<LockOwner> exiting(Collection<StoreGates> stores) {
		return holds(stores).map((hold) -> hold.owner())
			.distinct()
			.filter((owner) -> isInExit(owner.thread()))
			.collect(Collectors.toSet());
	}

	private static boolean isInExit(@Nullable Thread thread) {
		if (thread == null) {
			return false;
		}
		for (StackTraceElement call : thread.getStackTrace()) {
			if (call.getClassName().equals("java.lang.Runtime") && call.getMethodName().equals("exit")) {
				return true;
			}
		}
		return false;
	}

	/**
	 * Closes all leases of those who have ended the application, the innermost first.
	 * @param ending who has closed it; who has called {@link System#exit} is found
	 * @return completes when the stores have answered
	 */
	static CompletableFuture<Void> giveBack(LockOwner ending, Collection<StoreGates> stores) {
		Set<LockOwner> owners = new HashSet<>(exiting(stores));
		owners.add(ending);
		List<CompletableFuture<Boolean>> answers = new ArrayList<>();
		for (LockOwner owner : owners) {
			List<Lease> open = owner.leases();
			for (int i = open.size() - 1; i >= 0; i--) {
				if (open.get(i) instanceof LeaseHandle lease && stores.stream().anyMatch(lease::isOf)) {
					Internals.ACCESS.callReturned(owner, lease);
					lease.keepIfRequired();
					answers.add(lease.releaseAsync().toCompletableFuture());
				}
			}
		}
		return CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new));
	}

}
