package io.distributedlock.application.fencing;

/**
 * Somebody has had the lock since.
 */
class StaleLockException extends RuntimeException {

	private static final long serialVersionUID = 1L;

	StaleLockException(String message) {
		super(message);
	}

}
