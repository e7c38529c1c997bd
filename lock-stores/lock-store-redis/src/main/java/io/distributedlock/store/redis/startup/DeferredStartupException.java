package io.distributedlock.store.redis.startup;

import io.distributedlock.spi.StoreException;
import org.jspecify.annotations.Nullable;

/**
 * Redis responds, but the store cannot determine yet where its locks belong. The
 * application starts, and the store repeats its startup in the background (rule R17).
 */
public sealed class DeferredStartupException extends StoreException permits UnknownLayoutException {

	private static final long serialVersionUID = 1L;

	DeferredStartupException(String message, @Nullable Throwable cause) {
		super(message, false, true, cause);
	}

}
