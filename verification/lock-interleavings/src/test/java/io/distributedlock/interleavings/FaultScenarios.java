package io.distributedlock.interleavings;

import java.time.Duration;
import java.util.List;

import io.distributedlock.Lease;
import io.distributedlock.LockMode;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.policy.LockPolicy;
import io.distributedlock.policy.OnOutage;
import io.distributedlock.test.CommandKind;

/**
 * Commands, replies and notifications that fail, are lost or arrive late.
 */
final class FaultScenarios extends Scenarios {

	static final List<Scenario> ALL = List.of(new Scenario("storeFailures", FaultScenarios::storeFailures),
			new Scenario("lostReplies", FaultScenarios::lostReplies),
			new Scenario("lateReplies", FaultScenarios::lateReplies),
			new Scenario("reorderedReplies", FaultScenarios::reorderedReplies),
			new Scenario("latePassedReply", FaultScenarios::latePassedReply),
			new Scenario("lostNotifications", FaultScenarios::lostNotifications),
			new Scenario("faultyRenewal", FaultScenarios::faultyRenewal),
			new Scenario("faultyDowngrade", FaultScenarios::faultyDowngrade),
			new Scenario("faultyPollingStore", FaultScenarios::faultyPollingStore),
			new Scenario("localFallback", FaultScenarios::localFallback));

	private static final List<CommandKind> TTL_COMMANDS = List.of(CommandKind.RENEW, CommandKind.RENEW_SHARED,
			CommandKind.EXTEND, CommandKind.EXTEND_SHARED);

	private FaultScenarios() {
	}

	private static void storeFailures(World world) {
		failOneCommand(world, 2500, Fault.NOT_SENT, Fault.FAILED_REPLY);
	}

	private static void lostReplies(World world) {
		failOneCommand(world, 4000, Fault.LOST_REPLY, Fault.LOST_REPLY, Fault.LOST_REQUEST);
	}

	private static void lateReplies(World world) {
		failOneCommand(world, 4000, Fault.LATE_REPLY, Fault.LATE_REQUEST);
	}

	/** Rule E13: all callers acquire the lock, and no lease is lost. */
	private static void failOneCommand(World world, int millis, Fault... faults) {
		injectOnce(world, world.choose(faults));
		LockEngine a = world.engine();
		LockEngine b = world.sameOrAnother(a);
		boolean permits = world.choose(true, false, false, false, false);
		int held = world.choose(0, 0, 500);
		world.mayTake(Duration.ofMillis(millis + 3 * held));
		for (LockEngine engine : List.of(a, a, b)) {
			LockRequest request = (permits ? PERMIT : anyRequest(world)).withWaitTime(Duration.ofSeconds(8));
			world.thread("caller", () -> hold(world, engine, request, held));
		}
	}

	private static void injectOnce(World world, Fault fault) {
		int[] untilFault = { world.choose(0, 1, 2, 3, 4, 5, 6, 7) };
		world.injectFaults((command) -> (untilFault[0]-- != 0) ? Fault.NONE : fault);
		// Time for delayed commands and for the repeated release.
		world.settleFor(Duration.ofMillis(2500));
	}

	/** Commands and replies overtake each other. No caller needs a timer. */
	private static void reorderedReplies(World world) {
		world.injectFaults((command) -> world.choose(Fault.NONE, Fault.OVERTAKEN_REQUEST, Fault.OVERTAKEN_REPLY));
		LockEngine a = world.engine();
		LockEngine b = world.sameOrAnother(a);
		LockRequest request = world.choose(X, FAIR, PERMIT, BACKGROUND);
		for (LockEngine engine : List.of(a, a, b)) {
			LockRequest own = maybeReading(world, request);
			int millis = world.choose(0, 2);
			world.thread("caller", () -> hold(world, engine, own, millis));
		}
	}

	/**
	 * A release passes a fair lock to a local caller, which learns of it from the reply
	 * to its own command first.
	 */
	private static void latePassedReply(World world) {
		Fault fault = world.choose(Fault.LATE_REPLY, Fault.OVERTAKEN_REPLY);
		world.injectFaults((command) -> (command != CommandKind.RELEASE_IN_ORDER) ? Fault.NONE : fault);
		LockEngine a = world.engine();
		LockEngine b = world.engine();
		int millis = world.choose(0, 100);
		int second = world.choose(100, 600);
		world.mayTake(Duration.ofMillis(2500));
		world.thread("first", () -> hold(world, a, FAIR, millis));
		world.thread("second", () -> hold(world, a, FAIR, second));
		world.sometime("other", () -> world.cycle(b, FAIR));
	}

	/** Re-checks find a reservation whose notification was lost. */
	private static void lostNotifications(World world) {
		LockEngine a = world.engine();
		LockEngine b = world.engine();
		LockRequest request = anyKind(world);
		world.connection(a).suspend();
		world.connection(b).suspend();
		world.mayTake(Duration.ofMillis(2500));
		for (LockEngine engine : List.of(a, b, b)) {
			LockRequest own = maybeReading(world, request);
			int millis = world.choose(0, 350);
			world.thread("caller", () -> hold(world, engine, own, millis));
		}
	}

	/** Rules E6 and E18: a lease may be lost, but is never held together with another. */
	private static void faultyRenewal(World world) {
		Fault fault = world.choose(Fault.LOST_REQUEST, Fault.LOST_REPLY, Fault.LATE_REQUEST, Fault.LATE_REPLY);
		boolean always = world.choose(true, false);
		world.injectFaults((command) -> (TTL_COMMANDS.contains(command) && (always || world.choose(true, false)))
				? fault : Fault.NONE);
		LockEngine a = world.engine();
		LockEngine b = world.engine();
		LockRequest request = world.choose(X, X, FAIR).withWaitTime(Duration.ofSeconds(10));
		world.expectLosses();
		world.mayTake(Duration.ofSeconds(8));
		world.settleFor(Duration.ofMillis(2500));
		for (LockEngine engine : List.of(a, a, b)) {
			LockRequest own = (world.choose(true, true, false) ? request
					: request.withFair(false).withMode(LockMode.READ))
				.withTtl(Duration.ofMillis(world.choose(500, 500, 1500)));
			int millis = world.choose(0, 490, 700);
			world.thread("caller", () -> {
				Lease lease = engine.acquire(own);
				world.enter(lease, own);
				world.sleep(Duration.ofMillis(millis));
				world.exit(lease);
				lease.release();
			});
		}
	}

	/** Rule E17: no writer is admitted while the outcome of a downgrade is unknown. */
	private static void faultyDowngrade(World world) {
		Fault[] next = { world.choose(Fault.values()) };
		world.injectFaults((command) -> {
			if (command != CommandKind.DOWNGRADE) {
				return Fault.NONE;
			}
			Fault fault = next[0];
			next[0] = world.choose(Fault.NONE, Fault.OVERTAKEN_REPLY);
			return fault;
		});
		LockEngine a = world.engine();
		LockEngine b = world.sameOrAnother(a);
		LockOwner owner = LockOwner.create("downgrader");
		LockRequest other = world.choose(X, READ).withWaitTime(Duration.ofSeconds(8));
		int millis = world.choose(0, 0, 500, 1500);
		world.mayTake(Duration.ofSeconds(4));
		world.settleFor(Duration.ofMillis(2500));
		Lease write = a.acquire(X.withOwner(owner));
		Lease read = a.acquire(READ.withOwner(owner));
		world.enter(read, READ);
		world.thread("other", () -> world.cycle(b, other));
		world.thread("write closer", write::close);
		world.sometime("read closer", () -> {
			world.sleep(Duration.ofMillis(millis));
			world.work(read);
			world.exit(read);
			read.close();
		});
	}

	private static void faultyPollingStore(World world) {
		world.useStoreWithoutQueue();
		injectOnce(world, world.choose(Fault.values()));
		LockEngine a = world.engine();
		LockEngine b = world.sameOrAnother(a);
		world.mayTake(Duration.ofSeconds(3));
		for (LockEngine engine : List.of(a, a, b)) {
			world.thread("caller", () -> world.cycle(engine, X.withWaitTime(Duration.ofSeconds(8))));
		}
	}

	/** The callers of one instance exclude each other when an outage begins or ends. */
	private static void localFallback(World world) {
		world.injectFaults((command) -> world.choose(Fault.NONE, Fault.NOT_SENT));
		LockEngine a = world.engine((builder) -> builder.policies((name) -> new LockPolicy(null, OnOutage.LOCAL)));
		int[] holders = new int[1];
		world.uses(X);
		world.mayTake(Duration.ofSeconds(8));
		world.settleFor(Duration.ofMillis(2500));
		for (int i = 0; i < 3; i++) {
			world.thread("caller", () -> a.executeWithoutResult(X.withWaitTime(Duration.ofSeconds(15)), (lease) -> {
				world.check(++holders[0] == 1, "Mutual exclusion is violated");
				world.work(lease);
				holders[0]--;
			}));
		}
	}

}
