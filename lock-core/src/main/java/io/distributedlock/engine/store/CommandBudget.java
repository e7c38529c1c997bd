package io.distributedlock.engine.store;

import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;

import io.distributedlock.engine.time.Clock;
import io.distributedlock.engine.time.Timers;
import org.jspecify.annotations.Nullable;

/**
 * Limits the commands that waiting callers send to one store (rule E20), so that they
 * cannot delay other commands until those time out. Releases, renewals and callers that
 * do not wait are never delayed.
 * <p>
 * There are two lanes. A command that a caller has just caused uses the
 * {@linkplain #immediate() immediate lane} if that has a free slot. Periodic re-checks,
 * and commands that found the immediate lane full, wait as {@link Deferred} for a slot of
 * the background lane. After each reply, a background slot stays unused for as long as
 * the command took. The rate of re-checks therefore follows the speed of the store.
 * <p>
 * No deferred command is forgotten. A dispatch is scheduled whenever the queue is not
 * empty and a slot is free or resting. Otherwise all slots are in flight, every command
 * ends within its timeout, and its end schedules the dispatch. The mutex guards the queue
 * and the resting slots, and is never held while a command is started. Callers check for
 * a free slot before they take it, so each thread may exceed a lane's limit once.
 */
public final class CommandBudget {

	/** Commands in flight in the immediate lane. */
	public static final int IMMEDIATE_SLOTS = 512;

	/** Commands in flight in the background lane. */
	public static final int BACKGROUND_SLOTS = 64;

	private static final long LONGEST_REST = 50_000_000;

	private final Clock clock;

	private final Timers timers;

	private final Lane immediate = new Lane(IMMEDIATE_SLOTS);

	private final Lane background = new Lane(BACKGROUND_SLOTS);

	private final ReentrantLock mutex = new ReentrantLock();

	private final PriorityQueue<Deferred> queue = new PriorityQueue<>(
			Comparator.comparingLong((deferred) -> deferred.rank));

	/** When each resting slot is free again, by the time that the timers use. */
	private final PriorityQueue<Long> resting = new PriorityQueue<>((one, other) -> Long.signum(one - other));

	private boolean scheduled;

	public CommandBudget(Clock clock, Timers timers) {
		this.clock = clock;
		this.timers = timers;
	}

	public Lane immediate() {
		return this.immediate;
	}

	/** Starts a command in the immediate lane, or defers it if that lane is full. */
	public void submit(Deferred command) {
		if (this.immediate.freeSlots() > 0) {
			command.start(this.immediate);
		}
		else {
			defer(command);
		}
	}

	/** Starts a command on the timer thread when a background slot is free. */
	public void defer(Deferred command) {
		this.mutex.lock();
		try {
			this.queue.add(command);
			scheduleDispatch();
		}
		finally {
			this.mutex.unlock();
		}
	}

	private void rest(long nanos) {
		this.mutex.lock();
		try {
			this.resting.add(System.nanoTime() + Math.min(nanos, LONGEST_REST));
			scheduleDispatch();
		}
		finally {
			this.mutex.unlock();
		}
	}

	private void scheduleDispatch() {
		if (this.scheduled || this.queue.isEmpty()) {
			return;
		}
		Long restEnd = this.resting.peek();
		if (this.background.freeSlots() > 0) {
			this.timers.schedule(this::dispatch, 0);
			this.scheduled = true;
		}
		else if (restEnd != null) {
			this.timers.schedule(this::dispatch, restEnd - System.nanoTime());
			this.scheduled = true;
		}
	}

	/** Starts a limited number of commands, because other timers share the thread. */
	private void dispatch() {
		try {
			for (int started = 0; started < BACKGROUND_SLOTS; started++) {
				Deferred next = next();
				if (next == null) {
					return;
				}
				next.start(this.background);
			}
		}
		finally {
			this.mutex.lock();
			try {
				this.scheduled = false;
				scheduleDispatch();
			}
			finally {
				this.mutex.unlock();
			}
		}
	}

	private @Nullable Deferred next() {
		this.mutex.lock();
		try {
			long now = System.nanoTime();
			while (!this.resting.isEmpty() && now - this.resting.element() >= 0) {
				this.resting.remove();
				this.background.used.decrementAndGet();
			}
			return (this.background.freeSlots() > 0) ? this.queue.poll() : null;
		}
		finally {
			this.mutex.unlock();
		}
	}

	/**
	 * A limited number of slots for commands in flight.
	 */
	public final class Lane {

		private final int slots;

		private final AtomicInteger used = new AtomicInteger();

		private Lane(int slots) {
			this.slots = slots;
		}

		public int freeSlots() {
			return Math.max(0, this.slots - this.used.get());
		}

		/**
		 * Takes a slot for a command that is about to be sent, even if none is free.
		 * @return the current time, for {@link #end}
		 */
		public long begin() {
			this.used.incrementAndGet();
			return CommandBudget.this.clock.now();
		}

		/** Returns the slot of a command that has received a reply or has failed. */
		public void end(long sentAt) {
			if (this == CommandBudget.this.immediate) {
				this.used.decrementAndGet();
			}
			else {
				rest(CommandBudget.this.clock.now() - sentAt);
			}
		}

	}

	/**
	 * A command that may have to wait for a slot. It is started at most once.
	 */
	public static final class Deferred {

		private final long rank;

		private final Consumer<Lane> action;

		private final AtomicBoolean pending = new AtomicBoolean(true);

		/**
		 * Creates a deferred command.
		 * @param rank when the command should be sent at the latest, which orders the queue
		 * @param action sends the command in the given lane, unless it is obsolete
		 */
		public Deferred(long rank, Consumer<Lane> action) {
			this.rank = rank;
			this.action = action;
		}

		/** Starts the command now, unless it was started or cancelled. */
		public void start(Lane lane) {
			if (this.pending.getAndSet(false)) {
				this.action.accept(lane);
			}
		}

		public void cancel() {
			this.pending.set(false);
		}

		public boolean isPending() {
			return this.pending.get();
		}

	}

}
