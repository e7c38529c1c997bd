package io.distributedlock.test;

import java.time.Duration;

import io.distributedlock.spi.StoreException;

/**
 * What happens to one command on its way to a store and back.
 */
public sealed interface Fault permits FaultKinds.None, FaultKinds.DropRequest, FaultKinds.DropReply, FaultKinds.Delay,
		FaultKinds.FailBefore, FaultKinds.FailAfter, FaultKinds.HoldBack {

	/**
	 * Nothing happens to it.
	 * @return the fault that is none
	 */
	static Fault none() {
		return new FaultKinds.None();
	}

	/**
	 * The request is lost: the store does not execute it, and the caller gets no answer
	 * within the timeout.
	 * @return the fault
	 */
	static Fault dropRequest() {
		return new FaultKinds.DropRequest();
	}

	/**
	 * The reply is lost: the store executes the command, and the caller gets no answer
	 * within the timeout.
	 * @return the fault
	 */
	static Fault dropReply() {
		return new FaultKinds.DropReply();
	}

	/**
	 * The request comes to the store late. What comes after its timeout is executed as
	 * far as the SPI allows: renewals and releases are, what could grant or queue is not.
	 * @param time how late
	 * @return the fault
	 */
	static Fault delay(Duration time) {
		return new FaultKinds.Delay(time);
	}

	/**
	 * The command fails at once; the store does not execute it.
	 * @param cause what the caller gets
	 * @return the fault
	 */
	static Fault failBefore(StoreException cause) {
		return new FaultKinds.FailBefore(cause);
	}

	/**
	 * The store executes the command, and the caller gets a failure instead of the reply.
	 * @param cause what the caller gets
	 * @return the fault
	 */
	static Fault failAfter(StoreException cause) {
		return new FaultKinds.FailAfter(cause);
	}

	/**
	 * The request stays on its way until the test lets it go on, see
	 * {@link FaultyLockStore#heldBack()}. Its caller gets no answer within the timeout.
	 * @return the fault
	 */
	static Fault holdBack() {
		return new FaultKinds.HoldBack();
	}

}
