package io.distributedlock.hook;

import java.time.Duration;

import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException;

/**
 * Rejects a caller whose request was delayed by other commands of this instance. Unlike
 * with load shedding, which has the same reason, the lock may be free.
 */
public final class OverloadException extends LockNotAcquiredException {

	private static final long serialVersionUID = 1L;

	private final boolean mayHaveExecuted;

	public OverloadException(LockKey key, String detail, boolean mayHaveExecuted) {
		super(key, Reason.PREDICTED_TIMEOUT, Duration.ZERO, detail);
		this.mayHaveExecuted = mayHaveExecuted;
	}

	/** Returns whether the request may have left a record that is yet to be removed. */
	public boolean mayHaveExecuted() {
		return this.mayHaveExecuted;
	}

}
