package io.distributedlock.test.contract;

import java.time.Duration;

/**
 * A step of a {@link CommandSequence}. Each step is valid in every state, so any step can
 * be deleted from a failed sequence.
 */
sealed interface Step {

	/**
	 * A caller sends a command.
	 *
	 * @param id the number by which a {@link Replay} refers to the command
	 * @param caller the sender
	 * @param request the command if the caller does not hold the lock
	 * @param use the command if the caller holds the lock
	 * @param time the ttl or the kept period
	 * @param delivery what happens to the command
	 */
	record Send(int id, Caller caller, Request request, Use use, Duration time, Delivery delivery) implements Step {
	}

	/**
	 * The store executes an earlier command, for the first time or again.
	 *
	 * @param id the number of the command
	 */
	record Replay(int id) implements Step {
	}

	/**
	 * A caller, which has one attempt at a time.
	 *
	 * @param number distinguishes the callers of a sequence
	 * @param instance the name of its instance
	 * @param kind the kind of lock that it requests
	 */
	record Caller(int number, String instance, CallerKind kind) {
	}

	/** The commands of a caller without the lock. */
	enum Request {

		WAIT, TRY, ABANDON

	}

	/** The commands of a holder. */
	enum Use {

		RENEW, EXTEND, RECHECK_WITHOUT_TIME, RELEASE, PASS_ON, KEEP, DOWNGRADE, FORCE_RELEASE

	}

	/** What happens to a command when it is sent. */
	enum Delivery {

		ANSWERED, REPLY_LOST, DELAYED

	}

}
