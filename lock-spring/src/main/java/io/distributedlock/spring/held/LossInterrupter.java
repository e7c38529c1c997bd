package io.distributedlock.spring.held;

import org.jspecify.annotations.Nullable;

/**
 * Interrupts the thread that runs a method when its lock is lost. Delivery and the end of
 * the method exclude each other, so that an interrupt never reaches code that runs on the
 * thread later (rule E14).
 */
public final class LossInterrupter implements AutoCloseable {

	/** The watches of a thread are nested as its methods are. */
	private static final ThreadLocal<@Nullable LossInterrupter> INNERMOST = new ThreadLocal<>();

	private final @Nullable LossInterrupter outer = INNERMOST.get();

	private final HoldingThread holder = new HoldingThread(Thread.currentThread());

	/**
	 * Watches locks for the calling thread, until it is closed there.
	 */
	public static LossInterrupter watch(HeldLocks held) {
		LossInterrupter interrupter = new LossInterrupter();
		INNERMOST.set(interrupter);
		held.onLost((loss) -> interrupter.holder.interrupt());
		return interrupter;
	}

	/**
	 * Ends the watch, and clears the flag if it was set here. It is set again if a method
	 * around this one has lost its lock meanwhile.
	 */
	@Override
	public void close() {
		if (this.outer == null) {
			INNERMOST.remove();
		}
		else {
			INNERMOST.set(this.outer);
		}
		boolean cleared = this.holder.end();
		for (LossInterrupter each = this.outer; cleared && each != null; each = each.outer) {
			each.holder.interruptAgain();
		}
	}

}
