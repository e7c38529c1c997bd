package io.distributedlock.spi.internal;

import io.distributedlock.spi.StoreException;

/**
 * Reports a command that used up its time behind other commands of this instance, while
 * the server was answering those. This is neither contention nor an outage.
 */
public final class BacklogException extends StoreException {

	private static final long serialVersionUID = 1L;

	public BacklogException(String message, boolean mayHaveExecuted) {
		super(message, mayHaveExecuted, true, null);
	}

}
