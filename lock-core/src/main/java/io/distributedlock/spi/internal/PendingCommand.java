package io.distributedlock.spi.internal;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;

import io.distributedlock.spi.StoreException;

/**
 * The result of a store command, which enforces that a command that is reported as not
 * executed has no effect, now or later.
 * <p>
 * A store calls {@link #markSent()} before each transmission, and fails a command only
 * through {@link #fail} and {@link #giveUp}. Sending and giving up compete for one atomic
 * transition out of {@code WAITING}. Either the command is withdrawn and never sent, or
 * its outcome is reported as unknown.
 *
 * @param <R> the type of the reply
 */
public class PendingCommand<R> extends CompletableFuture<R> {

	@SuppressWarnings("rawtypes")
	private static final AtomicReferenceFieldUpdater<PendingCommand, State> STATE = AtomicReferenceFieldUpdater
		.newUpdater(PendingCommand.class, State.class, "state");

	private final long deadline;

	private volatile State state = State.WAITING;

	public PendingCommand(long deadline) {
		this.deadline = deadline;
	}

	/** Returns the {@link System#nanoTime()} at which the command times out. */
	public final long deadline() {
		return this.deadline;
	}

	public final boolean isLate() {
		return this.deadline - System.nanoTime() <= 0;
	}

	/** Records a transmission. Returns false if the command must not be sent. */
	public final boolean markSent() {
		return !isDone() && transition(State.WAITING, State.SENT) != State.WITHDRAWN;
	}

	/** Records that the latest transmission is known to have had no effect. */
	public final void markUnsent() {
		transition(State.SENT, State.WAITING);
	}

	/** Records a possible effect, which the failure of a later step must not deny. */
	public final void markPossiblyExecuted() {
		STATE.updateAndGet(this, (current) -> (current != State.WITHDRAWN) ? State.POSSIBLY_EXECUTED : current);
	}

	/** Returns true if the command has had no effect. It is then never sent. */
	public final boolean withdraw() {
		return transition(State.WAITING, State.WITHDRAWN) == State.WITHDRAWN;
	}

	/** Ends the command without a reply. Any thread can call this method at any time. */
	public final void giveUp(NoReply reason) {
		if (!isDone()) {
			fail(reason.failure(!withdraw()));
		}
	}

	/** Ends the command at its deadline. A store can report a more specific reason. */
	protected void timeOut(NoReply reason) {
		giveUp(reason);
	}

	/** Ends the command with the failure of its latest step. */
	public final void fail(StoreException failure) {
		withdraw();
		StoreException reported = (this.state == State.POSSIBLY_EXECUTED) ? StoreFailures.asOutcomeUnknown(failure)
				: failure;
		try {
			if (!isDone()) {
				beforeFailure(reported.mayHaveExecuted());
			}
		}
		finally {
			completeExceptionally(reported);
		}
	}

	/** Lets a store update its records before the caller sees a failure. */
	protected void beforeFailure(boolean mayHaveExecuted) {
	}

	private State transition(State from, State to) {
		State current;
		do {
			current = this.state;
		}
		while (current == from && !STATE.compareAndSet(this, from, to));
		return (current == from) ? to : current;
	}

	private enum State {

		WAITING, SENT, POSSIBLY_EXECUTED, WITHDRAWN

	}

	/** Creates the exception for a command that ends without a reply. */
	@FunctionalInterface
	public interface NoReply {

		StoreException failure(boolean sent);

	}

}
