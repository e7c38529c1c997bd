package io.distributedlock.testsupport.exclusion;

import java.util.List;

import io.distributedlock.spi.Share;

/**
 * The kind of lock that a {@link Caller} requests.
 */
public enum Kind {

	/** An ordinary exclusive lock. */
	EXCLUSIVE,

	/** A fair lock. Its caller always joins the queue. */
	FAIR,

	/** A read lock. */
	READ,

	/** The only permit of a semaphore. */
	PERMIT,

	/** One of two permits. */
	ONE_OF_TWO;

	/**
	 * Returns the kinds that admit no second holder, and the read lock.
	 */
	public static List<Kind> basic() {
		return List.of(EXCLUSIVE, FAIR, READ, PERMIT);
	}

	public boolean isShared() {
		return this != EXCLUSIVE && this != FAIR;
	}

	Share share() {
		return (this == READ) ? Share.READERS : new Share.Permits((this == PERMIT) ? 1 : 2);
	}

}
