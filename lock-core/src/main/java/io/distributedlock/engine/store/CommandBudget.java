package io.distributedlock.engine.store;

import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;

import io.distributedlock.engine.time.Clock;
import io.distributedlock.engine.time.Timers;

/**
 * Limits the commands that waiting callers send to one store (rule E20), so that they
 * cannot delay other commands until those time out. Releases, renewals and callers that
 * do not wait are never delayed.
 * <ul>
 * <li>A new caller uses the {@linkplain #immediate() immediate lane} if that has a free
 * slot.</li>
 * <li>If it has none, the caller's command joins the {@linkplain #submit backlog}, as do
 * the commands of callers that give up. The backlog uses only half of the immediate lane,
 * and also the background lane.</li>
 * <li>{@linkplain #recheck Re-checks} use only the background lane. After each reply, a
 * slot of that lane stays unused for as long as the command took. The rate of re-checks
 * therefore follows the speed of the store.</li>
 * </ul>
 * No deferred command is forgotten. A dispatch is scheduled whenever a command is queued
 * and a background slot is free or resting. Otherwise all those slots are in flight,
 * every command ends within its timeout, and its end schedules the dispatch. The mutex
 * guards the queues and the resting slots, and is never held while a command is started.
 * Callers check for a free slot before they take it, so each thread may exceed a limit
 * once.
 */
public final class CommandBudget {

	/** Commands in flight in the immediate lane. */
	public static final int IMMEDIATE_SLOTS = 512;

	/** Slots of the immediate lane that the backlog leaves to new callers. */
	public static final int RESERVED_SLOTS = 256;

	/** Commands in flight in the background lane. */
	public static final int BACKGROUND_SLOTS = 64;

	private static final long LONGEST_REST = 50_000_000;

	/** How long a command may yield to those of callers with less time left. */
	private static final long MOST_SLACK = 10_000_000_000L;

	private static final Comparator<Deferred> BY_RANK = Comparator.comparingLong((deferred) -> deferred.rank);

	private final Clock clock;

	private final Timers timers;

	private final Lane immediate = new Lane(IMMEDIATE_SLOTS, RESERVED_SLOTS);

	private final Lane background = new Lane(BACKGROUND_SLOTS, 0);

	private final ReentrantLock mutex = new ReentrantLock();

	private final PriorityQueue<Deferred> backlog = new PriorityQueue<>(BY_RANK);

	private final PriorityQueue<Deferred> rechecks = new PriorityQueue<>(BY_RANK);

	/** When each resting slot is free again, by the time that the timers use. */
	private final PriorityQueue<Long> resting = new PriorityQueue<>((one, other) -> Long.signum(one - other));

	/** Lets replies skip the mutex while the backlog is empty. */
	private volatile boolean hasBacklog;

	private boolean scheduled;

	public CommandBudget(Clock clock, Timers timers) {
		this.clock = clock;
		this.timers = timers;
	}

	public Lane immediate() {
		return this.immediate;
	}

	/**
	 * Creates a command that can wait for a slot. Queued commands are ordered by the
	 * moment at which half of the remaining wait time has elapsed, at most ten seconds
	 * from now.
	 * @param deadline when the caller's wait time ends, {@link Clock#NEVER} if the
	 * command is not urgent
	 * @param action sends the command in the given lane, unless it is obsolete
	 */
	public Deferred command(long deadline, Consumer<Lane> action) {
		long now = this.clock.now();
		return new Deferred(now + Math.min(MOST_SLACK, (deadline - now) / 2), action);
	}

	/** Starts a command now if there is room, and otherwise adds it to the backlog. */
	public void submit(Deferred command) {
		if (hasRoomForBacklog()) {
			command.start(this.immediate);
		}
		else {
			change(() -> this.backlog.add(command));
		}
	}

	/** Starts a command on the timer thread when a background slot is free. */
	public void recheck(Deferred command) {
		change(() -> this.rechecks.add(command));
	}

	private boolean hasRoomForBacklog() {
		return this.immediate.unreservedSlots() > 0;
	}

	/** Changes the state under the mutex, and schedules a dispatch if one is due. */
	private void change(Runnable change) {
		this.mutex.lock();
		try {
			change.run();
			this.hasBacklog = !this.backlog.isEmpty();
			if (this.scheduled || (!this.hasBacklog && this.rechecks.isEmpty())) {
				return;
			}
			boolean hasSlot = this.background.freeSlots() > 0 || (this.hasBacklog && hasRoomForBacklog());
			if (hasSlot || !this.resting.isEmpty()) {
				this.timers.schedule(this::dispatch,
						hasSlot ? 0 : this.resting.element() - this.clock.scheduler().nanoTime());
				this.scheduled = true;
			}
		}
		finally {
			this.mutex.unlock();
		}
	}

	/** Starts a limited number of commands, because other timers share the thread. */
	private void dispatch() {
		try {
			int started = 0;
			while (started < RESERVED_SLOTS && startNext()) {
				started++;
			}
		}
		finally {
			change(() -> this.scheduled = false);
		}
	}

	private boolean startNext() {
		Lane lane;
		Deferred next;
		this.mutex.lock();
		try {
			long now = this.clock.scheduler().nanoTime();
			while (!this.resting.isEmpty() && now - this.resting.element() >= 0) {
				this.resting.remove();
				this.background.used.decrementAndGet();
			}
			if (this.background.freeSlots() > 0 && !(this.backlog.isEmpty() && this.rechecks.isEmpty())) {
				lane = this.background;
				next = firstQueue().remove();
			}
			else if (hasRoomForBacklog() && !this.backlog.isEmpty()) {
				lane = this.immediate;
				next = this.backlog.remove();
			}
			else {
				return false;
			}
		}
		finally {
			this.mutex.unlock();
		}
		next.start(lane);
		return true;
	}

	private PriorityQueue<Deferred> firstQueue() {
		boolean backlogFirst = this.rechecks.isEmpty()
				|| (!this.backlog.isEmpty() && this.backlog.element().rank <= this.rechecks.element().rank);
		return backlogFirst ? this.backlog : this.rechecks;
	}

	private void end(Lane lane, long sentAt) {
		if (lane == this.background) {
			long rest = Math.min(this.clock.now() - sentAt, LONGEST_REST);
			change(() -> this.resting.add(this.clock.scheduler().nanoTime() + rest));
			return;
		}
		lane.used.decrementAndGet();
		if (this.hasBacklog && hasRoomForBacklog()) {
			change(() -> {
			});
		}
	}

	/**
	 * A limited number of slots for commands in flight.
	 */
	public final class Lane {

		private final int slots;

		private final int reserved;

		private final AtomicInteger used = new AtomicInteger();

		private Lane(int slots, int reserved) {
			this.slots = slots;
			this.reserved = reserved;
		}

		public int freeSlots() {
			return Math.max(0, this.slots - this.used.get());
		}

		/** Returns the free slots, without those that are reserved for new callers. */
		public int unreservedSlots() {
			return Math.max(0, freeSlots() - this.reserved);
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
			CommandBudget.this.end(this, sentAt);
		}

	}

	/**
	 * A command that may have to wait for a slot. It is started at most once.
	 */
	public static final class Deferred {

		private final long rank;

		private final Consumer<Lane> action;

		private final AtomicBoolean pending = new AtomicBoolean(true);

		private Deferred(long rank, Consumer<Lane> action) {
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
