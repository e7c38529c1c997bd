package io.distributedlock.spi.internal;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongUnaryOperator;

import io.distributedlock.concurrent.ThreadRecovery;
import io.distributedlock.spi.internal.PendingCommand.NoReply;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Ends each command of a store by its deadline, or when the store is closed. One thread
 * checks all commands periodically, which costs less than a timer for each command.
 * <p>
 * The thread sleeps while the store is idle. It sets {@code asleep} before it looks for
 * work, and callers add work before they read that field, so no wake-up is lost.
 * {@code closed} is ordered in the same way.
 */
public final class DeadlineWatch implements AutoCloseable {

	/** The nanoseconds between two checks. */
	public static final long TICK = 5_000_000;

	/** A waiting instance sends a few commands per second, and sleeps between them. */
	private static final int IDLE_TICKS = 1;

	private final Queue<PendingCommand<?>> commands = new ConcurrentLinkedQueue<>();

	private final Logger logger;

	private final NoReply onTimeout;

	private final NoReply onClose;

	private final LongUnaryOperator periodicTask;

	private final Thread thread;

	private volatile boolean asleep;

	private volatile boolean closed;

	public DeadlineWatch(String threadName, String loggerName, NoReply onTimeout, NoReply onClose) {
		this(threadName, loggerName, onTimeout, onClose, (now) -> Long.MAX_VALUE);
	}

	/**
	 * Creates a watch that also runs a task after each check. The task receives the
	 * current time, and returns the nanoseconds after which it must run again.
	 */
	public DeadlineWatch(String threadName, String loggerName, NoReply onTimeout, NoReply onClose,
			LongUnaryOperator periodicTask) {
		this.logger = LoggerFactory.getLogger(loggerName);
		this.onTimeout = onTimeout;
		this.onClose = onClose;
		this.periodicTask = periodicTask;
		this.thread = DaemonThreads.create(ThreadRecovery.restarting(this::run, () -> this.closed), threadName);
	}

	public void start() {
		this.thread.start();
	}

	/** Watches a command. If the store is closed, the command fails immediately. */
	public void add(PendingCommand<?> command) {
		this.commands.add(command);
		if (this.closed) {
			this.commands.remove(command);
			command.giveUp(this.onClose);
		}
		wakeUp();
	}

	/** Notifies the watch that its periodic task has new work. */
	public void wakeUp() {
		if (this.asleep) {
			LockSupport.unpark(this.thread);
		}
	}

	private void run() {
		int idle = 0;
		while (!this.closed) {
			this.asleep = idle == IDLE_TICKS;
			long pause = check(System.nanoTime());
			idle = (pause > TICK) ? Math.min(idle + 1, IDLE_TICKS) : 0;
			LockSupport.parkNanos(this, this.asleep ? Math.max(pause, TICK) : TICK);
		}
	}

	private long check(long now) {
		try {
			boolean busy = !this.commands.isEmpty();
			this.commands.removeIf((command) -> {
				if (command.deadline() - now <= 0) {
					command.timeOut(this.onTimeout);
				}
				return command.isDone();
			});
			long pause = this.periodicTask.applyAsLong(now);
			// A callback that blocked may have consumed the wake-up for a new command.
			return (busy || !this.commands.isEmpty()) ? TICK : pause;
		}
		catch (RuntimeException | Error ex) {
			// The periodic task can use a connection that is being closed.
			this.logger.atLevel(this.closed ? Level.DEBUG : Level.ERROR)
				.setCause(ex)
				.log("The deadline of a lock command could not be enforced");
			return TICK;
		}
	}

	public boolean isClosed() {
		return this.closed;
	}

	/** Fails all commands that have not ended, and stops the thread. */
	@Override
	public void close() {
		this.closed = true;
		LockSupport.unpark(this.thread);
		for (PendingCommand<?> command = this.commands.poll(); command != null; command = this.commands.poll()) {
			command.giveUp(this.onClose);
		}
	}

}
