package io.distributedlock.spring.held;

import java.util.Objects;

import io.distributedlock.Lease;
import io.distributedlock.LockLostException;
import org.jspecify.annotations.Nullable;

/**
 * How a call tells that its lock was lost.
 */
public final class Losses {

	private Losses() {
	}

	/**
	 * Returns what a lost lease throws.
	 * @return the exception, or null if the lease is not lost
	 */
	static @Nullable LockLostException of(Lease lease) {
		try {
			lease.assertHeld();
			return null;
		}
		catch (LockLostException ex) {
			return ex;
		}
	}

	/**
	 * Reports the loss of a lock whose method has returned normally. The loss may have
	 * been detected at any time before.
	 */
	public static LockLostException noticedAtTheEnd(LockLostException loss) {
		LockLostException late = new LockLostException(Objects.requireNonNull(loss.key()), loss.reason(),
				loss.fencingToken(), "The method ran to completion, so changes that the"
						+ " method committed remain committed. Check its result before you retry.");
		late.addSuppressed(loss);
		return late;
	}

	/**
	 * Adds a loss to the failure of the work, unless that one tells of it already: a
	 * check before the commit, for one, may have reported the same.
	 */
	public static void suppress(LockLostException lost, Throwable failure) {
		for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
			if (cause instanceof LockLostException reported && reported.fencingToken() == lost.fencingToken()
					&& Objects.equals(reported.key(), lost.key())) {
				return;
			}
		}
		failure.addSuppressed(lost);
	}

}
