package io.distributedlock.boot.autoconfigure.diagnostics;

import org.jspecify.annotations.Nullable;

/**
 * The setup of locks is wrong, or a configured store cannot be used.
 */
public final class LockStoreSetupException extends IllegalStateException {

	private static final long serialVersionUID = 1L;

	private final String description;

	private final String action;

	/**
	 * Makes the exception.
	 * @param description what is wrong
	 * @param action what to type
	 */
	public LockStoreSetupException(String description, String action) {
		this(description, action, null);
	}

	/**
	 * Makes the exception.
	 * @param description what is wrong
	 * @param action what to type
	 * @param cause what it was noticed by, or null
	 */
	public LockStoreSetupException(String description, String action, @Nullable Throwable cause) {
		super(description + " " + action, cause);
		this.description = description;
		this.action = action;
	}

	String description() {
		return this.description;
	}

	String action() {
		return this.action;
	}

}
