package io.distributedlock.interleavings;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.engine.store.CommandBudget;
import io.distributedlock.engine.store.CommandBudget.Deferred;
import io.distributedlock.engine.store.CommandBudget.Lane;
import io.distributedlock.engine.time.Clock;

/**
 * Rule E20: commands that wait for a slot. The scenarios occupy the slots directly,
 * because hundreds of callers would make each schedule too slow.
 */
final class BudgetScenarios extends Scenarios {

	static final List<Scenario> ALL = List.of(new Scenario("deferredCommands", BudgetScenarios::deferredCommands),
			new Scenario("exhaustedBudget", BudgetScenarios::exhaustedBudget));

	private BudgetScenarios() {
	}

	/** Each deferred command starts exactly once when a slot becomes free. */
	private static void deferredCommands(World world) throws Exception {
		CommandBudget budget = Internals.budget(world.engine());
		Lane background = Internals.backgroundLane(budget);
		boolean freesBackground = world.choose(true, false);
		occupy(budget.immediate(), CommandBudget.IMMEDIATE_SLOTS - CommandBudget.RESERVED_SLOTS);
		occupy(background, CommandBudget.BACKGROUND_SLOTS);
		world.mayTake(Duration.ofMillis(100));
		for (int i = 0; i < 3; i++) {
			boolean recheck = freesBackground && world.choose(true, false);
			world.thread("sender", () -> send(world, budget, recheck));
		}
		world.sometime("reply", () -> free(freesBackground ? background : budget.immediate(), 1));
		world.join();
		World.atomically(() -> free(budget.immediate(),
				CommandBudget.IMMEDIATE_SLOTS - CommandBudget.RESERVED_SLOTS - (freesBackground ? 0 : 1)));
	}

	private static void send(World world, CommandBudget budget, boolean recheck) {
		CompletableFuture<Runnable> started = new CompletableFuture<>();
		Deferred command = budget.command(Clock.NEVER, (lane) -> {
			long sentAt = lane.begin();
			world.check(started.complete(() -> lane.end(sentAt)), "A command started twice");
		});
		if (recheck) {
			budget.recheck(command);
		}
		else {
			budget.submit(command);
		}
		if (world.choose(true, false, false, false)) {
			command.start(budget.immediate());
		}
		started.join().run();
	}

	/** Callers wait for a slot, and one of them leaves before its command is sent. */
	private static void exhaustedBudget(World world) throws Exception {
		LockEngine a = world.engine();
		LockEngine b = world.sameOrAnother(a);
		CommandBudget budget = Internals.budget(a);
		Lane background = Internals.backgroundLane(budget);
		int occupied = CommandBudget.IMMEDIATE_SLOTS - world.choose(0, 0, 1);
		LockRequest request = anyKind(world);
		LockRequest leaving = maybeReading(world, request);
		occupy(budget.immediate(), occupied);
		occupy(background, CommandBudget.BACKGROUND_SLOTS);
		world.mayTake(Duration.ofMillis(100));
		world.thread("first", () -> world.cycle(a, request));
		world.thread("other", () -> world.cycle(b, request));
		Thread victim = world.thread("victim", () -> cycleUnless(world, a, leaving, Reason.INTERRUPTED));
		world.sometime("interrupter", victim::interrupt);
		world.sometime("reply", () -> free(background, 1));
		world.join();
		World.atomically(() -> free(budget.immediate(), occupied));
		world.settleFor(Duration.ofMillis(60));
	}

	private static void occupy(Lane lane, int slots) {
		World.atomically(() -> {
			for (int i = 0; i < slots; i++) {
				lane.begin();
			}
		});
	}

	private static void free(Lane lane, int slots) {
		for (int i = 0; i < slots; i++) {
			lane.end(0);
		}
	}

}
