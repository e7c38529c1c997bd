package io.distributedlock.testsupport.exclusion;

/**
 * A command that a {@link Caller} sends.
 */
public enum Command {

	/** Requests the lock without waiting. */
	ACQUIRE,

	/** Requests the lock, and joins the queue if the lock is taken. */
	ENQUEUE,

	/** Renews the lock. */
	RENEW,

	/** Extends the lock, which adds tokens to an exclusive one. */
	EXTEND,

	/** Releases the lock for a successor, whose place the caller then takes. */
	HAND_OVER,

	/** Releases the lock. */
	RELEASE,

	/** Releases the lock, and keeps its key for the ttl. */
	KEEP,

	/** Removes everything that the attempt has. */
	ABANDON

}
