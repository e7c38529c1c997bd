package io.distributedlock.interleavings;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.Lease;
import io.distributedlock.LockMode;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;

/**
 * Callers that compete for one key and wait until they acquire it.
 */
final class ContentionScenarios extends Scenarios {

	static final List<Scenario> ALL = List.of(new Scenario("handoff", ContentionScenarios::handoff),
			new Scenario("fair", ContentionScenarios::fair), new Scenario("permits", ContentionScenarios::permits),
			new Scenario("permitHandoff", ContentionScenarios::permitHandoff),
			new Scenario("readWrite", ContentionScenarios::readWrite),
			new Scenario("overtaking", ContentionScenarios::overtaking),
			new Scenario("backgroundRelease", ContentionScenarios::backgroundRelease),
			new Scenario("backgroundContended", ContentionScenarios::backgroundContended),
			new Scenario("backgroundReport", ContentionScenarios::backgroundReport),
			new Scenario("mixed", ContentionScenarios::mixed),
			new Scenario("timeSlices", ContentionScenarios::timeSlices),
			new Scenario("inspection", ContentionScenarios::inspection),
			new Scenario("pollingStore", ContentionScenarios::pollingStore));

	private ContentionScenarios() {
	}

	private static void handoff(World world) {
		contend(world, X);
	}

	private static void fair(World world) {
		contend(world, FAIR);
	}

	private static void permits(World world) {
		contend(world, PERMIT);
	}

	/** Rule E23: permits are passed on while callers cancel or extend their leases. */
	private static void permitHandoff(World world) {
		LockEngine a = world.engine();
		LockEngine b = world.sameOrAnother(a);
		world.mayTake(Duration.ofMillis(200));
		for (int i = 0; i < 7; i++) {
			world.thread("caller", () -> {
				hold(world, a, PERMIT, 1);
				hold(world, a, PERMIT, 1);
				world.cycle(a, PERMIT);
			});
		}
		world.sometime("cancelled", () -> {
			CompletableFuture<Lease> future = a.acquireAsync(PERMIT);
			if (!future.cancel(false)) {
				world.workAndClose(future.get(), PERMIT);
			}
		});
		world.sometime("extending", () -> {
			Lease lease = b.acquire(PERMIT);
			lease.extend(Duration.ofMinutes(1));
			world.workAndClose(lease, PERMIT);
		});
	}

	private static void readWrite(World world) {
		LockEngine a = world.engine();
		LockEngine b = world.sameOrAnother(a);
		LockEngine writing = world.choose(a, b);
		world.thread("reader", () -> {
			world.cycle(a, READ);
			world.cycle(a, READ);
		});
		world.thread("second reader", () -> world.cycle(a, READ));
		world.thread("other reader", () -> world.cycle(b, READ));
		world.thread("writer", () -> world.cycle(writing, X));
	}

	/**
	 * A holder that returns immediately may overtake the waiter that it has just woken.
	 */
	private static void overtaking(World world) {
		LockEngine a = world.engine();
		boolean interrupts = world.choose(true, false);
		Thread first = world.thread("first", () -> {
			for (int i = 0; i < 3; i++) {
				cycleUnless(world, a, X, Reason.INTERRUPTED);
			}
		});
		world.thread("second", () -> {
			for (int i = 0; i < 3; i++) {
				world.cycle(a, X);
			}
		});
		if (interrupts) {
			world.sometime("interrupter", first::interrupt);
		}
	}

	/**
	 * Rule E21: the same instance can acquire the key again immediately, with no wait
	 * time.
	 */
	private static void backgroundRelease(World world) {
		LockEngine a = world.engine();
		LockRequest[] kinds = world.choose(new LockRequest[] { BACKGROUND },
				new LockRequest[] { BACKGROUND, BACKGROUND.withMode(LockMode.READ), BACKGROUND.withFair(true) },
				new LockRequest[] { BACKGROUND.withPermits(2) });
		List<LockRequest> requests = List.of(world.choose(kinds), world.choose(kinds), world.choose(kinds));
		world.thread("caller",
				() -> requests.forEach((request) -> world.cycle(a, request.withWaitTime(Duration.ZERO))));
	}

	private static void backgroundContended(World world) {
		contend(world, world.choose(BACKGROUND, BACKGROUND.withFair(true), BACKGROUND.withPermits(2)));
	}

	/** A background release ends just as the timer reports an earlier one. */
	private static void backgroundReport(World world) {
		LockEngine a = world.engine();
		world.cycle(a, BACKGROUND);
		Lease lease = a.acquire(BACKGROUND.withOwner(LockOwner.create("holder")));
		world.thread("pause", () -> world.pauseJvm(Duration.ofMillis(3)));
		world.sometime("closer", lease::close);
	}

	/** Three callers with random settings, which leave in random ways. */
	private static void mixed(World world) {
		LockEngine a = world.engine();
		LockEngine b = world.choose(true, false, false) ? world.engine() : a;
		world.uses(X);
		for (LockEngine engine : List.of(a, a, b)) {
			LockRequest first = anyRequest(world);
			LockRequest second = anyRequest(world);
			switch (world.choose("blocking", "interrupted", "cancelled")) {
				case "blocking" -> world.thread("blocking", () -> {
					cycleUnless(world, engine, first, Reason.BUSY);
					cycleUnless(world, engine, second, Reason.BUSY);
				});
				case "interrupted" -> world.sometime("interrupter", world.thread("interrupted",
						() -> cycleUnless(world, engine, first, Reason.BUSY, Reason.INTERRUPTED))::interrupt);
				default -> world.thread("async", () -> {
					CompletableFuture<Lease> future = engine.acquireAsync(first.withWaitTime(Duration.ofSeconds(3)));
					if (!future.cancel(false)) {
						world.workAndClose(future.get(), first);
					}
					cycleUnless(world, engine, second, Reason.BUSY);
				});
			}
		}
	}

	/** Rule E8: time slices end, or are extended, while callers wait. */
	private static void timeSlices(World world) {
		LockEngine a = world.engine();
		LockEngine b = world.sameOrAnother(a);
		LockRequest request = world.choose(X, X, READ);
		world.mayTake(Duration.ofMillis(340));
		for (LockEngine engine : List.of(a, a, b)) {
			LockRequest own = (engine != a) ? X : request;
			int millis = world.choose(0, 26, 26, 50);
			world.thread("caller", () -> {
				hold(world, engine, own, millis);
				hold(world, engine, own, millis);
			});
		}
	}

	/** The views for operators are read while the local queues change. */
	private static void inspection(World world) {
		LockEngine a = world.engine();
		LockRequest request = anyKind(world);
		LockRequest second = maybeReading(world, request);
		world.thread("first", () -> world.cycle(a, request));
		world.thread("second", () -> world.cycle(a, second));
		world.sometime("operator", () -> {
			for (int i = 0; i < 2; i++) {
				world.check(a.held().size() <= 2, "More locks are listed than callers exist");
				a.waiting();
				a.statistics();
				a.hotKeys();
			}
		});
	}

	/** Instances poll a store that has no queue, and pause for each other. */
	private static void pollingStore(World world) {
		world.useStoreWithoutQueue();
		LockEngine a = world.engine();
		LockEngine b = world.sameOrAnother(a);
		LockRequest request = world.choose(X, X, BACKGROUND);
		// Below the re-check interval, which would hide a missing poll.
		world.mayTake(Duration.ofMillis(390));
		for (LockEngine engine : List.of(a, a, b)) {
			int millis = world.choose(0, 0, 10);
			world.thread("caller", () -> {
				hold(world, engine, request, millis);
				world.cycle(engine, request);
			});
		}
	}

}
