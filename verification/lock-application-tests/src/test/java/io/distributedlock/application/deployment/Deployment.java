package io.distributedlock.application.deployment;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;

import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.Lifecycle;

import static org.assertj.core.api.Assertions.assertThatException;

/**
 * Generates rounds that contain each event once, in a random order. Before an event, a
 * random selection of work begins on the affected instance. That work ends in a random
 * order, while the other instances compete for its locks.
 */
final class Deployment {

	/** Far below the shutdown timeouts, and far above a few command timeouts. */
	private static final Duration LONGEST_SHUTDOWN = Duration.ofSeconds(15);

	/** A lock has at least two thirds of its ttl left when an outage begins. */
	private static final Duration LONGEST_UNIT_IN_OUTAGE = Instance.TTL.dividedBy(3);

	private final Random random;

	private final Ledger ledger;

	private final Fleet fleet;

	private final Ticks ticks;

	private final List<Hold> holds = new ArrayList<>();

	private final Map<Hold, Instance> waitingCalls = new LinkedHashMap<>();

	private int events;

	Deployment(Random random, Ledger ledger, Fleet fleet) {
		this.random = random;
		this.ledger = ledger;
		this.fleet = fleet;
		this.ticks = new Ticks(ledger);
	}

	/** Runs one complete round, and further events until the duration has elapsed. */
	void run(Duration duration) {
		BooleanSupplier elapsed = Waits.after(duration);
		shuffled(List.of(Event.values())).forEach(this::apply);
		while (!elapsed.getAsBoolean() && !this.ledger.hasViolations()) {
			shuffled(List.of(Event.values())).stream()
				.takeWhile((event) -> !elapsed.getAsBoolean())
				.forEach(this::apply);
		}
		for (Work work : Work.values()) {
			if (this.ledger.units(work) == 0) {
				this.ledger.violation(work + " never ran");
			}
		}
	}

	private void apply(Event event) {
		while (this.fleet.running().size() < 2) {
			this.fleet.start(nextOptions());
		}
		boolean addsInstance = event == Event.START_OF_ANOTHER_INSTANCE || event == Event.FAILED_STARTUP;
		if (addsInstance && this.fleet.running().size() == 3) {
			apply(Event.CLOSE);
		}
		this.events++;
		this.fleet.awaitLeadersAmong(this.fleet.running());
		fireDueJobs(true);
		this.ticks.complete();
		this.ledger.note("--- " + event);
		switch (event) {
			case START_OF_ANOTHER_INSTANCE -> startAnother(prepare(event));
			case CLOSE -> close(prepare(event));
			case STOP_AND_START -> restart(prepare(event), Lifecycle::stop, Lifecycle::start);
			case PAUSE_AND_RESTART ->
				restart(prepare(event), ConfigurableApplicationContext::pause, ConfigurableApplicationContext::restart);
			case FAILED_STARTUP -> failStartup();
			case OUTAGE -> outage(prepare(event));
			case OUTAGE_DURING_CLOSE -> outageDuringClose(prepare(event));
		}
		this.ticks.complete();
		awaitCalls();
		this.fleet.awaitLeadersAmong(this.fleet.running());
	}

	private Instance.Options nextOptions() {
		List<Instance.Options> present = this.fleet.running().stream().map(Instance::options).toList();
		Instance.Options generated = new Instance.Options(pick(List.of(1, 4)), this.random.nextBoolean());
		return Stream.of(Instance.Options.SINGLE_THREAD, Instance.Options.REGISTERED_CONTAINER)
			.filter((options) -> !present.contains(options))
			.findFirst()
			.orElse(generated);
	}

	/**
	 * Chooses the affected instance, which is usually the leader, and begins its work.
	 */
	private Instance prepare(Event event) {
		if (event.restartsContext()
				&& this.fleet.running().stream().noneMatch((each) -> each.options().restartable())) {
			this.fleet.start(Instance.Options.SINGLE_THREAD);
		}
		Instance target = pick(this.fleet.running()
			.stream()
			.filter((instance) -> instance.options().restartable() || !event.restartsContext())
			.toList());
		if (this.random.nextInt(5) > 0) {
			this.fleet.promote(target);
		}
		beginWork(target);
		return target;
	}

	private void startAnother(Instance target) {
		this.fleet.start(nextOptions());
		compete(target);
		endWork(Optional.empty());
	}

	private void close(Instance target) {
		shutDown(target, target::close, true);
		this.fleet.remove(target);
	}

	private void restart(Instance target, Consumer<ConfigurableApplicationContext> stop,
			Consumer<ConfigurableApplicationContext> start) {
		shutDown(target, () -> stop.accept(target.context()), true);
		this.fleet.awaitLeadersAmong(this.fleet.except(target));
		this.ledger.note(target.name() + " starts again");
		start.accept(target.context());
	}

	private void failStartup() {
		Instance target = this.fleet.create(nextOptions());
		StartupFailure failure = new StartupFailure(this.random.nextBoolean());
		CompletableFuture<Void> startup = Waits.inBackground(() -> target.start(failure));
		try {
			Waits.until("the startup of " + target.name(), () -> failure.isImminent() || startup.isDone());
			if (startup.isDone()) {
				startup.join();
			}
			this.fleet.add(target);
			this.fleet.promote(target);
			beginWork(target);
			this.ledger.note(target.name() + " fails " + failure);
			shutDown(target, () -> {
				failure.trigger();
				assertThatException().isThrownBy(startup::join).withStackTraceContaining(StartupFailure.MESSAGE);
			}, false);
			this.fleet.remove(target);
		}
		finally {
			failure.trigger();
		}
	}

	private void outage(Instance target) {
		BooleanSupplier limit = Waits.after(LONGEST_UNIT_IN_OUTAGE);
		for (Hold hold : this.holds) {
			hold.releaseWhen(Work.LEADERS.contains(hold.work()) ? () -> !target.leads(hold.work()) : limit);
		}
		target.cutOff(this.random.nextBoolean());
		callLockedMethods(target);
		Waits.observe(Duration.ofSeconds(Jobs.MIN_HOLD_SECONDS).plusMillis(200));
		fireDueJobs(false);
		Waits.until("the work of " + target.name() + " to end", () -> this.holds.stream().allMatch(Hold::isReleased));
		endWork(Optional.empty());
		this.fleet.awaitLeadersAmong(this.fleet.except(target));
		this.ticks.awaitFailures();
		target.reconnect();
	}

	private void outageDuringClose(Instance target) {
		boolean silently = this.random.nextBoolean();
		Runnable cutOff = () -> {
			BooleanSupplier limit = Waits.after(LONGEST_UNIT_IN_OUTAGE);
			this.holds.forEach((hold) -> hold.releaseWhen(limit));
			target.cutOff(silently);
		};
		boolean outageFirst = this.random.nextBoolean();
		if (outageFirst) {
			cutOff.run();
			fireDueJobs(false);
			this.ticks.cancelOn(target);
		}
		CompletableFuture<Void> shutdown = beginShutdown(target, target::close);
		if (!outageFirst) {
			cutOff.run();
		}
		callLockedMethods(target);
		endWork(Optional.empty());
		awaitShutdown(target, shutdown);
		this.fleet.remove(target);
	}

	private void shutDown(Instance target, Runnable action, boolean graceful) {
		CompletableFuture<Void> shutdown = beginShutdown(target, action);
		compete(target);
		endWork(Optional.of(target).filter((instance) -> graceful));
		awaitShutdown(target, shutdown);
	}

	private CompletableFuture<Void> beginShutdown(Instance target, Runnable action) {
		this.ledger.note(target.name() + " begins to shut down");
		CompletableFuture<Void> shutdown = Waits.inBackground(action);
		Waits.until(target.name() + " to step down", () -> Work.LEADERS.stream().noneMatch(target::leads));
		Waits.observe(Duration.ofMillis(200));
		return shutdown;
	}

	private void awaitShutdown(Instance target, CompletableFuture<Void> shutdown) {
		long start = System.nanoTime();
		BooleanSupplier overdue = Waits.after(LONGEST_SHUTDOWN);
		Waits.until("the shutdown of " + target.name(), () -> shutdown.isDone() || overdue.getAsBoolean());
		if (!shutdown.isDone()) {
			this.ledger.violation("Slow shutdown: " + target.name() + " still waits " + LONGEST_SHUTDOWN.toSeconds()
					+ " s after its work has ended");
			this.ledger.note(Waits.shutdownStacks());
			Waits.until("the shutdown of " + target.name(), shutdown::isDone);
		}
		shutdown.join();
		this.ledger
			.note(target.name() + " shut down " + Waits.since(start).toMillis() + " ms after its work had ended");
	}

	private void fireDueJobs(boolean allConnected) {
		for (Work job : shuffled(Work.JOBS)) {
			List<Instance> instances = shuffled(this.fleet.running());
			// A plain lock protects a tick only while the job is running.
			boolean inTurn = this.random.nextBoolean() && allConnected && job != Work.PLAIN_JOB;
			if (!this.ticks.dueJobs().contains(job)) {
				continue;
			}
			if (inTurn) {
				this.ticks.fireInTurn(job, instances);
			}
			else {
				this.ticks.fireTogether(job, instances);
			}
		}
	}

	private void beginWork(Instance target) {
		Work job = pick(Work.JOBS);
		boolean runsJob = this.random.nextInt(3) == 0;
		if (runsJob) {
			Waits.until("the next tick of " + job, () -> this.ticks.dueJobs().contains(job));
		}
		for (Work work : Work.LEADERS) {
			boolean needsJobsThread = work == Work.LEADER_SCHEDULE && target.options().schedulerThreads() == 1;
			if (target.leads(work) && !(runsJob && needsJobsThread)) {
				Hold hold = this.ledger.hold(work, target.name()::equals);
				Waits.until("a unit of " + work, () -> hold.hasCaptured() || !target.leads(work));
				this.holds.add(hold);
			}
		}
		for (Work work : Work.CALLS) {
			if (this.random.nextBoolean()) {
				Hold hold = this.ledger.hold(work, target.name()::equals);
				target.call(work);
				awaitCall(hold, target);
				this.holds.add(hold);
			}
		}
		if (runsJob) {
			Hold hold = this.ticks.fireAndHold(job, target);
			this.ticks.fireAgain(hold, this.fleet.except(target));
			this.holds.add(hold);
		}
	}

	private void compete(Instance target) {
		callLockedMethods(target);
		this.holds.stream()
			.filter((hold) -> Work.JOBS.contains(hold.work()))
			.forEach((hold) -> this.ticks.fireAgain(hold, this.fleet.except(target)));
	}

	private void callLockedMethods(Instance target) {
		for (Instance instance : this.fleet.except(target)) {
			for (Work work : Work.CALLS) {
				Hold hold = this.ledger.hold(work, instance.name()::equals);
				hold.release();
				instance.call(work);
				this.waitingCalls.put(hold, instance);
			}
		}
	}

	private void awaitCalls() {
		this.waitingCalls.forEach(Deployment::awaitCall);
		this.waitingCalls.clear();
	}

	private static void awaitCall(Hold hold, Instance instance) {
		Waits.until("a unit of " + hold.work() + " on " + instance.name(), hold::hasCaptured);
	}

	/**
	 * Ends the long units. A request must not delay the takeover from a stopping leader.
	 */
	private void endWork(Optional<Instance> stopping) {
		List<Hold> remaining = shuffled(this.holds);
		this.holds.clear();
		while (!remaining.isEmpty()) {
			Hold hold = remaining.remove(0);
			if (remaining.isEmpty() && hold.work() == Work.REQUEST) {
				stopping.map(this.fleet::except).ifPresent(this.fleet::awaitLeadersAmong);
			}
			if (!hold.isReleased()) {
				Waits.observe(Duration.ofMillis(100));
				hold.release();
			}
		}
	}

	private <T> T pick(List<T> values) {
		return shuffled(values).get(0);
	}

	// Consumes one random number, so that the size of the list affects no later choice.
	private <T> List<T> shuffled(List<T> values) {
		List<T> result = new ArrayList<>(values);
		Collections.shuffle(result, new Random(this.random.nextLong()));
		return result;
	}

	@Override
	public String toString() {
		int units = Stream.of(Work.values()).mapToInt(this.ledger::units).sum();
		return this.events + " events, " + units + " units of work, " + this.ticks;
	}

}
