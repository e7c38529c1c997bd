package io.distributedlock.spring.transaction;

import java.util.List;

import io.distributedlock.Lease;
import io.distributedlock.LockLostException;
import io.distributedlock.spring.held.HeldLocks;
import io.distributedlock.spring.held.Losses;
import org.jspecify.annotations.Nullable;

/**
 * Runs one {@link BlockingCall} under its locks and releases them. This class handles the
 * call that no transaction concerns, and does not need Spring's transaction support on
 * the classpath.
 */
public sealed class CallScope permits TransactionalCallScope {

	final BlockingCall call;

	CallScope(BlockingCall call) {
		this.call = call;
	}

	/**
	 * Runs the critical section. A lost lock is thrown, or is added to the exception of
	 * the critical section as a suppressed exception.
	 * @param held the acquired locks, which this scope releases
	 */
	public final <T extends @Nullable Object, E extends Throwable> T run(HeldLocks held, Body<T, E> body) throws E {
		T result;
		try {
			result = proceed(held, body);
		}
		catch (Throwable ex) {
			LockLostException loss = end(held, false);
			if (loss != null) {
				Losses.suppress(loss, ex);
			}
			throw ex;
		}
		LockLostException loss = end(held, true);
		if (loss != null) {
			throw loss;
		}
		return result;
	}

	<T extends @Nullable Object, E extends Throwable> T proceed(HeldLocks held, Body<T, E> body) throws E {
		List<Lease> kept = this.call.keptLeases(held);
		T result = body.run();
		keep(kept, false);
		return result;
	}

	/**
	 * Releases the locks at the end of the call.
	 * @param returned whether the call returned normally
	 * @return the loss of a lock, or {@code null} if none was lost
	 */
	@Nullable LockLostException end(HeldLocks held, boolean returned) {
		try {
			held.close();
			return null;
		}
		catch (LockLostException ex) {
			return returned ? Losses.noticedAtTheEnd(ex) : ex;
		}
	}

	static void keep(List<Lease> kept, boolean failed) {
		for (Lease lease : kept) {
			new HeldLocks.One(lease).keepIfHeld(failed);
		}
	}

	/**
	 * The critical section.
	 *
	 * @param <T> the type of its result
	 * @param <E> the type of exception that it throws
	 */
	@FunctionalInterface
	public interface Body<T extends @Nullable Object, E extends Throwable> {

		T run() throws E;

	}

}
