package io.distributedlock.interleavings;

/**
 * What happens to one command on its way to the store and back.
 */
enum Fault {

	NONE,

	/** The command fails immediately, and the store does not execute it. */
	NOT_SENT,

	/** The store executes the command, and the connection fails before the reply. */
	FAILED_REPLY,

	/** The command times out, and the store does not execute it. */
	LOST_REQUEST,

	/** The store executes the command, which then times out. */
	LOST_REPLY,

	/** The command reaches the store at a random later step, without a delay in time. */
	OVERTAKEN_REQUEST,

	/** The reply arrives at a random later step, without a delay in time. */
	OVERTAKEN_REPLY,

	/**
	 * The command reaches the store late, and after its timeout if the SPI allows that.
	 */
	LATE_REQUEST,

	/** The reply arrives after almost half of the timeout, which is after a re-check. */
	LATE_REPLY

}
