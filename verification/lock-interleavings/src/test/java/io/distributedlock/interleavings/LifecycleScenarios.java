package io.distributedlock.interleavings;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import io.distributedlock.Lease;
import io.distributedlock.LockContext;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;

/**
 * Callers that arrive, wait or work while the engine stops, starts or is suspended.
 */
final class LifecycleScenarios extends Scenarios {

	static final List<Scenario> ALL = List.of(new Scenario("close", LifecycleScenarios::close),
			new Scenario("stopIsFinal", LifecycleScenarios::stopIsFinal),
			new Scenario("startDuringStop", LifecycleScenarios::startDuringStop),
			new Scenario("stopSuspendStart", LifecycleScenarios::stopSuspendStart),
			new Scenario("resume", LifecycleScenarios::resume), new Scenario("drain", LifecycleScenarios::drain),
			new Scenario("drainEndsLongWaits", LifecycleScenarios::drainEndsLongWaits),
			new Scenario("finish", LifecycleScenarios::finish));

	private LifecycleScenarios() {
	}

	/** All calls end when the engine is closed. Locks may then be left to their ttl. */
	private static void close(World world) {
		LockEngine a = world.engine();
		LockRequest request = anyKind(world);
		world.expectLosses();
		world.mayTake(Duration.ofSeconds(2));
		world.thread("blocking", () -> orShutDown(() -> a.acquire(request).release()));
		world.thread("background", () -> orShutDown(() -> a.acquire((request != X) ? request : BACKGROUND).release()));
		world.thread("async",
				() -> orShutDown(() -> a.acquireAsync(request).join().releaseAsync().toCompletableFuture().join()));
		world.sometime("closer", a::close);
	}

	/** After stop() has returned true, nothing is held and no caller is admitted. */
	private static void stopIsFinal(World world) {
		LockEngine a = world.engine();
		LockRequest request = maybeReading(world, anyKind(world));
		boolean[] stopped = new boolean[1];
		world.thread("caller", () -> orShutDown(() -> {
			try (Lease lease = a.acquire(request)) {
				world.check(!(stopped[0] && lease.isHeld()), "A lease is held after stop() has returned true");
			}
		}));
		world.sometime("stopper", () -> stopped[0] = a.stop(Duration.ofSeconds(1)));
	}

	/** An engine that admits callers renews their leases. */
	private static void startDuringStop(World world) throws Exception {
		LockEngine a = world.engine();
		world.thread("stopper", () -> a.stop(Duration.ofSeconds(1)));
		world.sometime("starter", a::start);
		world.join();
		if (a.isRunning()) {
			Lease lease = a.acquire(X.withTtl(Duration.ofMillis(500)));
			world.sleep(Duration.ofMillis(600));
			world.check(lease.release(), "The engine runs, but does not renew leases");
		}
	}

	/** Callers are admitted again only when notifications arrive again. */
	private static void stopSuspendStart(World world) {
		LockEngine a = world.engine();
		LockEngine b = world.engine();
		LockRequest request = anyKind(world);
		world.thread("other", () -> world.cycle(b, request));
		world.thread("blocking", () -> {
			cycleUnless(world, a, request, Reason.SHUTTING_DOWN);
			cycleUnless(world, a, request, Reason.SHUTTING_DOWN);
		});
		world.thread("async", () -> orShutDown(() -> world.workAndClose(a.acquireAsync(request).join(), request)));
		world.sometime("lifecycle", () -> {
			world.check(a.stop(Duration.ofSeconds(1)), "stop() timed out");
			a.suspend();
			a.start();
		});
	}

	/** A caller that missed its notification during a suspension needs no timer. */
	private static void resume(World world) {
		LockEngine a = world.engine();
		LockEngine b = world.engine();
		LockRequest request = anyKind(world);
		LockRequest waiting = maybeReading(world, request);
		Lease held = b.acquire(X);
		world.enter(held, X);
		a.suspend();
		world.thread("first", () -> world.cycle(a, waiting));
		world.thread("second", () -> world.cycle(a, request));
		world.sometime("closer", () -> {
			world.exit(held);
			held.close();
			a.start();
		});
	}

	/** Callers are admitted during drain(), which waits for the work that preceded it. */
	private static void drain(World world) {
		LockEngine a = world.engine();
		LockRequest request = anyKind(world);
		List<Lease> working = new ArrayList<>();
		world.mayTake(Duration.ofMillis(60));
		for (LockRequest own : List.of(request, maybeReading(world, request))) {
			world.thread("caller", () -> work(world, a, own, working));
		}
		world.sometime("drainer", () -> {
			List<Lease> earlier = List.copyOf(working);
			a.drain(Duration.ofSeconds(2), LockContext.owner());
			world.check(earlier.stream().noneMatch(working::contains), "drain() returned before the work had ended");
			world.cycle(a, request);
		});
	}

	/**
	 * A caller that would block the shutdown is rejected after the timeout of drain().
	 */
	private static void drainEndsLongWaits(World world) throws Exception {
		LockEngine a = world.engine();
		Lease held = world.sameOrAnother(a).acquire(X);
		LockRequest request = maybeReading(world, anyKind(world)).withWaitTime(Duration.ofSeconds(10));
		LockOwner ending = LockContext.owner();
		world.uses(X);
		world.mayTake(Duration.ofMillis(1300));
		world.thread("waiter", () -> {
			cycleUnless(world, a, request, Reason.SHUTTING_DOWN);
			world.check(held.isHeld(), "drain() ended a lease");
		});
		world.sometime("drainer", () -> a.drain(Duration.ofMillis(100), ending));
		world.join();
		held.close();
	}

	/** No thread works under a lock after finish() has returned true. */
	private static void finish(World world) {
		LockEngine a = world.engine();
		LockRequest request = world.choose(anyKind(world), BACKGROUND);
		List<Lease> working = new ArrayList<>();
		for (LockRequest own : List.of(request, maybeReading(world, request))) {
			world.thread("caller", () -> orShutDown(() -> work(world, a, own, working)));
		}
		world.sometime("finisher", () -> {
			world.check(a.finish(Duration.ofSeconds(2), LockContext.owner()), "finish() timed out");
			world.check(working.isEmpty(), "finish() returned before the work had ended");
			world.check(a.held().isEmpty(), "A lock is held after finish()");
		});
	}

	private static void work(World world, LockEngine engine, LockRequest request, List<Lease> working) {
		try (Lease lease = engine.acquire(request)) {
			working.add(lease);
			world.enter(lease, request);
			world.sleep(Duration.ofMillis(world.choose(0, 5)));
			world.work(lease);
			world.exit(lease);
			working.remove(lease);
		}
	}

}
