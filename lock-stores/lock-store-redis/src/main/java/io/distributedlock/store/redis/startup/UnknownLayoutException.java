package io.distributedlock.store.redis.startup;

import io.distributedlock.spi.StoreException;

/**
 * Redis responds, but rejects the writes that would reveal shards (rule R17).
 */
public final class UnknownLayoutException extends DeferredStartupException {

	private static final long serialVersionUID = 1L;

	UnknownLayoutException(StoreException rejection) {
		super("The check for shards requires a write. " + rejection.getMessage(), rejection);
	}

}
