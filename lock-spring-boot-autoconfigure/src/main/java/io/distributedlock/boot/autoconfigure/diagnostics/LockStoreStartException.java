package io.distributedlock.boot.autoconfigure.diagnostics;

import io.distributedlock.spi.StoreException;

/**
 * A store that was configured cannot be used: its server is out of reach, or refuses.
 */
public final class LockStoreStartException extends IllegalStateException {

	private static final long serialVersionUID = 1L;

	private final String action;

	/**
	 * Creates the exception.
	 * @param label the display name of the store, such as {@code Redis}
	 * @param action what the user should do
	 * @param cause the failure of the store
	 */
	public LockStoreStartException(String label, String action, StoreException cause) {
		super(label + " lock store: " + cause.getMessage(), cause);
		this.action = action;
	}

	String action() {
		return this.action;
	}

}
