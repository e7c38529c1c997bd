package io.distributedlock.interleavings;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.DeadlockDetectedException;
import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.MultiLease;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.hook.Internals;

/**
 * Owners that hold several leases: re-entry, downgrades, multiple locks and deadlocks.
 */
final class OwnerScenarios extends Scenarios {

	static final List<Scenario> ALL = List.of(new Scenario("downgrade", OwnerScenarios::downgrade),
			new Scenario("sharedOwner", OwnerScenarios::sharedOwner),
			new Scenario("sharedDowngrade", OwnerScenarios::sharedDowngrade),
			new Scenario("nestedTasks", OwnerScenarios::nestedTasks),
			new Scenario("acquireAll", OwnerScenarios::acquireAll),
			new Scenario("cancelAll", OwnerScenarios::cancelAll), new Scenario("deadlock", OwnerScenarios::deadlock));

	private OwnerScenarios() {
	}

	private static void downgrade(World world) {
		LockEngine a = world.engine();
		LockEngine b = world.sameOrAnother(a);
		LockEngine reading = world.choose(a, b);
		LockEngine writing = world.choose(a, b);
		world.thread("downgrader", () -> {
			Lease write = a.acquire(X);
			world.enter(write, X);
			try (Lease read = a.acquire(READ)) {
				world.enter(read, READ);
				world.exit(write);
				write.close();
				world.work(read);
				world.exit(read);
			}
		});
		world.thread("reader", () -> world.cycle(reading, READ));
		world.thread("writer", () -> world.cycle(writing, X));
	}

	private static void sharedOwner(World world) {
		LockEngine a = world.engine();
		LockEngine b = world.sameOrAnother(a);
		LockRequest request = world.choose(X, X, FAIR);
		LockRequest shared = request.withOwner(LockOwner.create("shared"));
		world.thread("first", () -> world.cycle(a, shared));
		world.thread("second", () -> world.cycle(a, shared));
		world.thread("other owner", () -> world.cycle(b, request));
	}

	/** One thread of an owner closes the write lease while another adds a read lease. */
	private static void sharedDowngrade(World world) {
		LockEngine a = world.engine();
		LockEngine b = world.sameOrAnother(a);
		LockOwner owner = LockOwner.create("shared");
		LockRequest unrelated = world.choose(X, READ);
		Lease write = a.acquire(X.withOwner(owner));
		world.enter(write, X);
		world.thread("first reader", () -> world.cycle(a, READ.withOwner(owner)));
		world.thread("second reader", () -> world.cycle(a, READ.withOwner(owner)));
		world.thread("other owner", () -> world.cycle(b, unrelated));
		world.sometime("closer", () -> {
			world.exit(write);
			write.close();
		});
	}

	/**
	 * Rule E19: parallel tasks re-enter one at a time, and the enclosing call may end
	 * first.
	 */
	private static void nestedTasks(World world) {
		LockEngine a = world.engine();
		LockEngine b = world.sameOrAnother(a);
		LockOwner call = Internals.ACCESS.forCall(LockContext.owner(), "call");
		Lease enclosing = a.acquire(X.withOwner(call).asWork());
		for (String name : List.of("first task", "second task")) {
			LockRequest request = world.choose(X, X, READ).withOwner(Internals.ACCESS.forTask(call));
			boolean blocking = world.choose(true, false);
			world.thread(name,
					() -> world.workAndClose(blocking ? a.acquire(request) : a.acquireAsync(request).get(), request));
		}
		world.thread("other owner", () -> world.cycle(b, X));
		world.sometime("closer", enclosing::close);
	}

	private static void acquireAll(World world) {
		LockEngine a = world.engine();
		LockEngine b = world.sameOrAnother(a);
		LockRequest single = world.choose(X, Y);
		world.thread("xy", () -> workAndClose(world, a.acquireAll(List.of(X, Y))));
		boolean blocking = world.choose(true, false);
		world.thread("yx", () -> workAndClose(world,
				blocking ? b.acquireAll(List.of(Y, X)) : b.acquireAllAsync(List.of(Y, X)).get()));
		world.thread("single", () -> world.cycle(a, single));
	}

	private static void cancelAll(World world) {
		LockEngine a = world.engine();
		LockEngine b = world.sameOrAnother(a);
		LockRequest single = world.choose(X, Y);
		world.uses(X);
		world.uses(Y);
		world.thread("single", () -> world.cycle(b, single));
		Thread victim = world.thread("victim", () -> {
			try {
				workAndClose(world, a.acquireAll(List.of(X, Y)));
			}
			catch (LockNotAcquiredException ex) {
				world.check(ex.reason() == Reason.INTERRUPTED, "acquireAll was rejected: " + ex.reason());
			}
		});
		CompletableFuture<MultiLease> future = a.acquireAllAsync(List.of(Y, X));
		world.sometime("interrupter", victim::interrupt);
		world.sometime("canceller", () -> {
			if (!future.cancel(false)) {
				workAndClose(world, future.get());
			}
		});
	}

	/** Two threads lock in opposite orders. At most one of them is made the victim. */
	private static void deadlock(World world) {
		LockEngine a = world.engine();
		LockEngine b = world.sameOrAnother(a);
		int[] victims = new int[1];
		world.mayTake(Duration.ofSeconds(2));
		world.thread("xy", () -> nest(world, a, X, Y, victims));
		world.thread("yx", () -> nest(world, b, Y, X, victims));
	}

	private static void workAndClose(World world, MultiLease leases) {
		try (leases) {
			leases.leases().forEach((lease) -> world.enter(lease, lease.key().equals(X.key()) ? X : Y));
			leases.leases().forEach(world::work);
			leases.leases().forEach(world::exit);
		}
	}

	private static void nest(World world, LockEngine engine, LockRequest outer, LockRequest inner, int[] victims) {
		try (Lease lease = engine.acquire(outer)) {
			world.enter(lease, outer);
			try {
				world.cycle(engine, inner);
			}
			catch (DeadlockDetectedException ex) {
				world.check(++victims[0] == 1, "A deadlock has two victims");
			}
			world.exit(lease);
		}
	}

}
