package io.distributedlock.store.redis.sentinel;

/**
 * The store has not selected a primary yet, and the Sentinels name several.
 */
public final class TiedSentinelsException extends RuntimeException {

	private static final long serialVersionUID = 1L;

	TiedSentinelsException(String message) {
		super(message);
	}

}
