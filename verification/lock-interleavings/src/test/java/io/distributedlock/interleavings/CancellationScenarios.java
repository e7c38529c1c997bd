package io.distributedlock.interleavings;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;
import java.util.stream.Stream;

import io.distributedlock.Lease;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockRequest;
import io.distributedlock.MultiLease;
import io.distributedlock.engine.LockEngine;

/**
 * Callers that stop waiting because of a timeout, an interrupt or a cancellation.
 */
final class CancellationScenarios extends Scenarios {

	static final List<Scenario> ALL = List.of(new Scenario("timeout", CancellationScenarios::timeout),
			new Scenario("interrupt", CancellationScenarios::interrupt),
			new Scenario("tryLockInterrupt", CancellationScenarios::tryLockInterrupt),
			new Scenario("asyncCancel", CancellationScenarios::asyncCancel),
			new Scenario("cancelUncontended", CancellationScenarios::cancelUncontended),
			new Scenario("leaveAgainstGrant", CancellationScenarios::leaveAgainstGrant),
			new Scenario("overload", CancellationScenarios::overload),
			new Scenario("requestWindow", CancellationScenarios::requestWindow),
			new Scenario("overloadedLockFirst", CancellationScenarios::overloadedLockFirst),
			new Scenario("leavePollingStore", CancellationScenarios::leavePollingStore));

	private CancellationScenarios() {
	}

	private static void timeout(World world) {
		LockEngine a = world.engine();
		LockEngine b = world.sameOrAnother(a);
		LockRequest request = anyKind(world);
		LockRequest brief = maybeReading(world, request)
			.withWaitTime(world.choose(Duration.ofMillis(5), Duration.ofMillis(5), Duration.ZERO));
		world.thread("holder", () -> world.cycle(a, request));
		world.thread("short wait", () -> cycleUnless(world, b, brief, Reason.TIMED_OUT, Reason.BUSY));
		world.thread("long wait", () -> world.cycle(b, request));
		world.sometime("pause", () -> world.pauseJvm(Duration.ofMillis(6)));
	}

	private static void interrupt(World world) {
		LockEngine a = world.engine();
		LockEngine b = world.sameOrAnother(a);
		LockRequest request = anyKind(world);
		LockRequest interrupted = maybeReading(world, request);
		boolean[] sent = new boolean[1];
		world.thread("holder", () -> world.cycle(a, request));
		Thread victim = world.thread("victim", () -> {
			cycleUnless(world, b, interrupted, Reason.INTERRUPTED);
			world.check(!sent[0] || Thread.currentThread().isInterrupted(), "The interrupt was swallowed");
		});
		world.thread("long wait", () -> world.cycle(b, request));
		world.sometime("interrupter", () -> {
			victim.interrupt();
			sent[0] = true;
		});
	}

	/**
	 * {@link Lock#tryLock()} returns true or false, also if the thread is interrupted.
	 */
	private static void tryLockInterrupt(World world) {
		Lock lock = world.engine().asLock(X);
		world.uses(X);
		Thread victim = world.thread("victim", () -> {
			if (lock.tryLock()) {
				lock.unlock();
			}
		});
		world.sometime("interrupter", victim::interrupt);
	}

	private static void asyncCancel(World world) {
		LockEngine a = world.engine();
		LockEngine b = world.sameOrAnother(a);
		LockRequest request = anyKind(world);
		LockRequest cancelled = maybeReading(world, request);
		world.thread("holder", () -> world.cycle(a, request));
		world.thread("long wait", () -> world.workAndClose(b.acquireAsync(request).get(), request));
		CompletableFuture<Lease> future = b.acquireAsync(cancelled);
		world.sometime("canceller", () -> {
			if (!future.cancel(false)) {
				world.workAndClose(future.get(), cancelled);
			}
		});
	}

	/** A future is cancelled just as it is completed with a lease. */
	private static void cancelUncontended(World world) {
		LockEngine a = world.engine();
		LockRequest request = maybeReading(world, anyKind(world));
		world.uses(request);
		CompletableFuture<Lease> future = a.acquireAsync(request);
		world.sometime("canceller", () -> {
			if (!future.cancel(false)) {
				world.workAndClose(future.get(), request);
			}
		});
	}

	/**
	 * A caller that is already waiting leaves just as the lock is passed to it (rule E4).
	 */
	private static void leaveAgainstGrant(World world) throws Exception {
		LockEngine a = world.engine();
		LockEngine b = world.choose(true, false, false) ? world.engine() : a;
		LockRequest request = anyKind(world);
		LockRequest leaving = maybeReading(world, request).withWaitTime(Duration.ofMillis(20));
		Lease held = a.acquire(X);
		world.enter(held, X);
		World.Body leave = () -> world.pauseJvm(Duration.ofMillis(20));
		boolean timesOut = world.choose(true, false);
		if (world.choose(true, true, false)) {
			Thread victim = world.thread("victim",
					() -> cycleUnless(world, b, leaving, Reason.INTERRUPTED, Reason.TIMED_OUT));
			leave = timesOut ? leave : victim::interrupt;
		}
		else {
			CompletableFuture<Lease> future = b.acquireAsync(leaving);
			future.thenAccept(Lease::releaseAsync);
			leave = timesOut ? leave : () -> future.cancel(false);
		}
		world.sleep(Duration.ofMillis(2));
		world.thread("long wait", () -> world.cycle(b, request));
		world.sleep(Duration.ofMillis(2));
		world.thread("leave", leave);
		world.thread("closer", () -> {
			world.exit(held);
			held.close();
		});
	}

	/**
	 * An overload begins, and entries change their callers, during a release (rule E22).
	 */
	private static void overload(World world) {
		LockEngine a = world.engine();
		LockEngine b = world.sameOrAnother(a);
		LockRequest request = world.choose(FAIR, PERMIT);
		LockRequest second = request.withTtl(Duration.ofSeconds(world.choose(30, 30, 10, 60)));
		LockRequest holding = (request == FAIR) ? FAIR : X;
		Lease held = a.acquire(holding);
		world.enter(held, holding);
		CompletableFuture<Lease> first = b.acquireAsync(request);
		world.thread("second", () -> world.cycle(b, second));
		List<CompletableFuture<Lease>> departing = Stream.generate(() -> b.acquireAsync(request)).limit(5).toList();
		world.sleep(Duration.ofMillis(2));
		departing.forEach((caller) -> caller.cancel(false));
		world.thread("arrival", () -> world.cycle(b, request));
		world.sleep(Duration.ofMillis(world.choose(0, 2)));
		world.sometime("canceller", () -> {
			if (!first.cancel(false)) {
				world.workAndClose(first.get(), request);
			}
		});
		world.thread("closer", () -> {
			world.exit(held);
			held.close();
		});
	}

	/** Callers leave a full window of requests while others wait for room (rule E22). */
	private static void requestWindow(World world) {
		LockEngine a = world.engine();
		LockEngine b = world.sameOrAnother(a);
		Lease held = a.acquire(X);
		world.enter(held, X);
		world.thread("earlier", () -> world.cycle(b, PERMIT));
		List<CompletableFuture<Lease>> burst = Stream.generate(() -> b.acquireAsync(PERMIT)).limit(6).toList();
		world.thread("later", () -> world.cycle(b, PERMIT));
		world.sometime("closer", () -> {
			burst.forEach((caller) -> caller.cancel(false));
			world.exit(held);
			held.close();
		});
	}

	/** One instance requests two locks in order, and the other in reverse (rule S5). */
	private static void overloadedLockFirst(World world) {
		LockEngine a = world.engine();
		LockEngine b = world.engine();
		Lease held = b.acquire(Y);
		CompletableFuture<Lease> brief = a.acquireAsync(Y.withWaitTime(Duration.ofMillis(1)));
		cycleUnless(world, a, Y.withWaitTime(Duration.ofMillis(12)), Reason.TIMED_OUT);
		brief.exceptionally((ex) -> null).join();
		for (LockEngine engine : List.of(a, b)) {
			world.thread((engine == a) ? "reversed" : "ordered", () -> {
				try (MultiLease both = engine.acquireAll(List.of(X, Y))) {
					world.enter(both.leases().get(0), X);
					world.enter(both.leases().get(1), Y);
					both.leases().forEach(world::work);
					both.leases().forEach(world::exit);
				}
			});
		}
		held.close();
	}

	/** Callers leave a local queue while it polls or pauses for other instances. */
	private static void leavePollingStore(World world) {
		world.useStoreWithoutQueue();
		LockEngine a = world.engine();
		LockEngine b = world.engine();
		LockRequest leaving = X.withWaitTime(Duration.ofMillis(world.choose(0, 10, 30)));
		int millis = world.choose(0, 9, 29);
		world.mayTake(Duration.ofMillis(390));
		world.thread("holder", () -> hold(world, a, X, millis));
		Thread victim = world.thread("victim", () -> {
			cycleUnless(world, b, leaving, Reason.BUSY, Reason.TIMED_OUT, Reason.INTERRUPTED);
			cycleUnless(world, b, leaving, Reason.BUSY, Reason.TIMED_OUT, Reason.INTERRUPTED);
		});
		world.thread("long wait", () -> world.cycle(b, X));
		world.sometime("disturber",
				world.<World.Body>choose(victim::interrupt, () -> world.pauseJvm(Duration.ofMillis(10))));
	}

}
