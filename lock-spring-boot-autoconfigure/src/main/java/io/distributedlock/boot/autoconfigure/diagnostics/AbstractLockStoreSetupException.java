package io.distributedlock.boot.autoconfigure.diagnostics;

import org.jspecify.annotations.Nullable;

/**
 * Base class of {@code LockStoreSetupException} and other errors in the setup. It gives
 * the failure analyzer access to the two parts of the message without adding them to the
 * public API, and without a dependency of this package on its parent.
 */
public abstract class AbstractLockStoreSetupException extends IllegalStateException {

	private static final long serialVersionUID = 1L;

	protected AbstractLockStoreSetupException(String message, @Nullable Throwable cause) {
		super(message, cause);
	}

	/**
	 * Returns what is wrong.
	 * @return the description for the failure analysis
	 */
	protected abstract String description();

	/**
	 * Returns how to correct the configuration.
	 * @return the action for the failure analysis
	 */
	protected abstract String action();

}
