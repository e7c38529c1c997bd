package io.distributedlock.spi.internal;

import io.distributedlock.spi.StoreException;
import org.jspecify.annotations.Nullable;

/**
 * Creates a {@link StoreException} under a name that states its consequence. The engine
 * cleans up after a command with an unknown outcome, but not after a command that was not
 * executed. If in doubt, report an unknown outcome. A retryable failure may end without
 * intervention.
 */
public final class StoreFailures {

	private StoreFailures() {
	}

	public static StoreException notExecuted(String message, @Nullable Throwable cause) {
		return new StoreException(message, false, false, cause);
	}

	public static StoreException notExecutedRetryable(String message, @Nullable Throwable cause) {
		return new StoreException(message, false, true, cause);
	}

	public static StoreException outcomeUnknown(String message, @Nullable Throwable cause) {
		return new StoreException(message, true, false, cause);
	}

	public static StoreException outcomeUnknownRetryable(String message, @Nullable Throwable cause) {
		return new StoreException(message, true, true, cause);
	}

	/** Reports a command without a reply, before or after it was sent. */
	public static StoreException noReply(String message, boolean sent, @Nullable Throwable cause) {
		return new StoreException(message, sent, true, cause);
	}

	/** Reports a command of a closed store, before or after it was sent. */
	public static StoreException closed(String message, boolean sent) {
		return new StoreException(message, sent, false, null);
	}

	/** Returns the failure for a command that may have written in an earlier step. */
	public static StoreException asOutcomeUnknown(StoreException failure) {
		if (failure instanceof StorePausedException paused) {
			return paused.afterLostReply();
		}
		return failure.mayHaveExecuted() ? failure : new StoreException(String.valueOf(failure.getMessage()), true,
				failure.isRetryable(), failure.getCause());
	}

	/** Returns the failure for a step that cannot have changed a lock. */
	public static StoreException asNotExecuted(StoreException failure) {
		return !failure.mayHaveExecuted() ? failure : new StoreException(String.valueOf(failure.getMessage()), false,
				failure.isRetryable(), failure.getCause());
	}

	/** Returns the same kind of failure with another message and cause. */
	public static StoreException reworded(StoreException failure, String message, @Nullable Throwable cause) {
		return new StoreException(message, failure.mayHaveExecuted(), failure.isRetryable(), cause);
	}

}
