package io.distributedlock.interleavings;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.Collectors;

import org.pastalab.fray.core.RunContext;
import org.pastalab.fray.core.ThreadContext;
import org.pastalab.fray.core.concurrency.operations.ConditionWakeBlocked;
import org.pastalab.fray.core.concurrency.operations.ThreadResumeOperation;
import org.pastalab.fray.core.controllers.TimeController;
import org.pastalab.fray.core.delegates.RuntimeDelegate;
import org.pastalab.fray.core.randomness.ControlledRandom;
import org.pastalab.fray.core.randomness.Randomness;
import org.pastalab.fray.core.scheduler.PCTScheduler;
import org.pastalab.fray.core.scheduler.POSScheduler;
import org.pastalab.fray.core.scheduler.Scheduler;
import org.pastalab.fray.runtime.Runtime;

/**
 * One interleaving. Its seed determines the strategy, each choice of the strategy and the
 * parameters of the scenario, so the seed is all that a replay needs.
 */
final class Schedule extends Scheduler {

	private static final List<Strategy> STRATEGIES = List.of(Strategy.SITES, Strategy.POS, Strategy.SITES,
			Strategy.SITES, Strategy.PCT, Strategy.SITES, Strategy.SITES, Strategy.STALLS);

	private static final int MAX_STEPS = 300_000;

	private static final int MAX_RUN = 1000;

	/** Whether context switches are printed. */
	static boolean tracing;

	final long seed;

	final Strategy strategy;

	int steps;

	/** Equal for equal sequences of threads. */
	long fingerprint;

	private final SplittableRandom random;

	private final Scheduler delegate;

	private final int burst;

	private final Map<Thread, Integer> heldUntil = new IdentityHashMap<>();

	private ThreadContext last;

	private int uninterrupted;

	Schedule(long seed) {
		this(seed, STRATEGIES.get((int) (seed % STRATEGIES.size())));
	}

	Schedule(long seed, Strategy strategy) {
		super(new ControlledRandom(new ArrayList<>(), new ArrayList<>(),
				new Random(new SplittableRandom(seed).nextLong())));
		this.seed = seed;
		this.strategy = strategy;
		this.random = new SplittableRandom(~seed);
		this.burst = switch (strategy) {
			case SITES -> 200;
			case WARM_UP -> 10_000;
			default -> 4 << this.random.nextInt(6);
		};
		this.delegate = switch (this.strategy) {
			case POS -> new POSScheduler(getRand());
			case PCT -> new PCTScheduler(getRand(), 2 + this.random.nextInt(8), 150 << this.random.nextInt(4));
			case STALLS, SITES, WARM_UP -> null;
		};
	}

	private static RunContext context() {
		return ((RuntimeDelegate) Runtime.LOCK_DELEGATE).getContext();
	}

	static void advance(long nanos) {
		TimeController clock = context().getTimeController();
		clock.setNanoTime(clock.getNanoTime() + nanos);
	}

	/**
	 * Keeps a thread from running for a random number of steps, unless no other can run.
	 */
	void holdBack(Thread thread) {
		stall(thread, this.random.nextInt(40 << this.random.nextInt(5)));
	}

	void stall(Thread thread, int steps) {
		this.heldUntil.put(thread, this.steps + steps);
	}

	/**
	 * Returns false in code that must not be interrupted, such as a class initializer.
	 */
	static boolean canSwitch() {
		return !context().getPrioritizedThreads().contains(Thread.currentThread().threadId());
	}

	@Override
	public ThreadContext scheduleNextOperation(List<ThreadContext> enabled, Collection<ThreadContext> all) {
		if (enabled.size() == 1 && context().getPrioritizedThreads().contains(enabled.get(0).getThread().threadId())) {
			// Class loading and linking must not count, or a replay would depend on them.
			return enabled.get(0);
		}
		if (++this.steps == MAX_STEPS) {
			throw new AssertionError("The scenario has not ended after " + MAX_STEPS + " steps");
		}
		if (enabled.size() == 1 && hasTimedOut(enabled.get(0))) {
			// Fray rounds timeouts down to milliseconds. The thread would spin for the
			// rest.
			advance(250_000);
		}
		if (this.uninterrupted > MAX_RUN && this.delegate instanceof PCTScheduler priorities) {
			// A thread that spins, as ConcurrentHashMap does, must not starve all others.
			priorities.getThreadPriorityQueue().remove(this.last);
			priorities.getThreadPriorityQueue().add(this.last);
		}
		// Fray's order depends on the ids of the threads, and thus on earlier schedules.
		List<ThreadContext> ordered = new ArrayList<>(enabled);
		ordered.sort(Comparator.comparingInt(ThreadContext::getIndex));
		if (this.uninterrupted > MAX_RUN && this.strategy == Strategy.POS && ordered.size() > 1) {
			// POS can also starve the thread that a spinning thread waits for.
			ordered.remove(this.last);
		}
		ThreadContext next = choose(ordered, all);
		this.uninterrupted = (next != this.last) ? 0 : this.uninterrupted + 1;
		if (tracing && this.last != null && next != this.last) {
			Interleavings.OUT.printf("%5d %s -> %s   [%s]%n", this.steps, this.last.getThread().getName(),
					next.getThread().getName(), position(this.last.getThread()));
		}
		this.fingerprint = 31 * this.fingerprint + next.getIndex() + 1;
		this.last = next;
		return next;
	}

	private ThreadContext choose(List<ThreadContext> enabled, Collection<ThreadContext> all) {
		List<ThreadContext> eligible = new ArrayList<>(enabled.size());
		for (ThreadContext thread : enabled) {
			Integer until = this.heldUntil.get(thread.getThread());
			if (until == null) {
				eligible.add(thread);
			}
			else if (until <= this.steps) {
				this.heldUntil.remove(thread.getThread());
				return thread;
			}
		}
		if (eligible.isEmpty()) {
			ThreadContext any = enabled.get(this.random.nextInt(enabled.size()));
			this.heldUntil.remove(any.getThread());
			return any;
		}
		if (this.delegate != null) {
			return this.delegate.scheduleNextOperation(eligible, all);
		}
		if (eligible.contains(this.last)) {
			if (eligible.size() == 1 || this.random.nextInt(this.burst) != 0) {
				return this.last;
			}
			eligible.remove(this.last);
			if (this.strategy == Strategy.STALLS && this.random.nextBoolean()) {
				holdBack(this.last.getThread());
			}
		}
		return eligible.get(this.random.nextInt(eligible.size()));
	}

	private static boolean hasTimedOut(ThreadContext thread) {
		return (thread.getPendingOperation() instanceof ThreadResumeOperation resume && !resume.getNoTimeout())
				|| (thread.getPendingOperation() instanceof ConditionWakeBlocked wake && !wake.getNoTimeout());
	}

	private static String position(Thread thread) {
		return Arrays.stream(thread.getStackTrace())
			.filter((frame) -> frame.getClassName().startsWith("io.distributedlock")
					&& !List.of(Schedule.class.getName(), Probes.class.getName()).contains(frame.getClassName()))
			.limit(6)
			.map((frame) -> frame.getFileName().replace(".java", "") + "." + frame.getMethodName() + ":"
					+ frame.getLineNumber())
			.collect(Collectors.joining(" < "));
	}

	@Override
	public Scheduler nextIteration(Randomness ignored) {
		return new Schedule(this.seed + 1);
	}

	enum Strategy {

		/** Fray's default, partial order sampling. */
		POS,

		/**
		 * Fray's probabilistic concurrency testing: priorities that change a few times.
		 */
		PCT,

		/** A thread runs for a random number of steps, and may then be stalled. */
		STALLS,

		/** A thread is stalled at the lines of the engine that {@link Probes} selects. */
		SITES,

		/** A thread usually runs until it blocks. */
		WARM_UP

	}

}
