package io.distributedlock.store.redis.dispatch;

import java.util.List;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;

import io.distributedlock.store.redis.protocol.LockScript;

/**
 * One script call on its way, for one or several operations.
 */
class Call {

	private static final AtomicIntegerFieldUpdater<Call> ENDED = AtomicIntegerFieldUpdater.newUpdater(Call.class,
			"ended");

	private final List<? extends Operation<?>> operations;

	private final Runnable whenEnded;

	private volatile int ended;

	private final long lastDeadline;

	private final long sentAt;

	Call(List<? extends Operation<?>> operations, long now, Runnable whenEnded) {
		this.operations = operations;
		this.whenEnded = whenEnded;
		this.sentAt = now;
		long last = operations.get(0).deadline();
		for (int i = 1; i < operations.size(); i++) {
			if (operations.get(i).deadline() - last > 0) {
				last = operations.get(i).deadline();
			}
		}
		this.lastDeadline = last;
	}

	List<? extends Operation<?>> operations() {
		return this.operations;
	}

	LockScript script() {
		return this.operations.get(0).script();
	}

	/**
	 * Returns the bucket of all its operations.
	 */
	int bucket() {
		return this.operations.get(0).bucket();
	}

	/**
	 * Tells whether there may be grants among the answers.
	 */
	boolean mayGrant() {
		for (int i = 0; i < this.operations.size(); i++) {
			if (this.operations.get(i).mayGrant()) {
				return true;
			}
		}
		return false;
	}

	/**
	 * Returns whether the call can create a holder. Such operations come first.
	 */
	boolean createsHolder() {
		return this.operations.get(0).createsHolder();
	}

	/**
	 * Returns until when all its grants may wait for replicas.
	 */
	long usefulUntil() {
		long first = this.lastDeadline;
		for (Operation<?> operation : this.operations) {
			long own = operation.usefulUntil(this.sentAt);
			first = (own - first < 0) ? own : first;
		}
		return first;
	}

	long lastDeadline() {
		return this.lastDeadline;
	}

	long sentAt() {
		return this.sentAt;
	}

	/**
	 * Tells whether somebody still waits for the answer.
	 */
	boolean isOpen() {
		return this.ended == 0;
	}

	/**
	 * Ends the call, once, and makes room for the next.
	 * @return whether it had not ended before
	 */
	boolean end() {
		if (!ENDED.compareAndSet(this, 0, 1)) {
			return false;
		}
		this.whenEnded.run();
		return true;
	}

}
