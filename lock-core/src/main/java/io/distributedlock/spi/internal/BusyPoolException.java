package io.distributedlock.spi.internal;

import io.distributedlock.spi.StoreException;

/**
 * Reports a command that was not sent before its timeout, because all connections of the
 * pool were in use.
 */
public final class BusyPoolException extends StoreException {

	private static final long serialVersionUID = 1L;

	public BusyPoolException(StoreException timeout) {
		super(timeout.getMessage() + " " + SharedPool.ADVICE, false, true, timeout.getCause());
	}

}
