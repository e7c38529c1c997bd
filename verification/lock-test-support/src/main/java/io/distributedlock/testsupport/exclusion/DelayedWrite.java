package io.distributedlock.testsupport.exclusion;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

import io.distributedlock.LockKey;
import io.distributedlock.testsupport.AbstractStoreFixture;

/**
 * Delays one write on its way to the server, so that another instance can act between a
 * store's decision and its execution.
 */
public final class DelayedWrite {

	private final LockKey key;

	private final AtomicInteger earlierWrites;

	private final CompletableFuture<Boolean> arrived = new CompletableFuture<>();

	private final CompletableFuture<Boolean> delivered = new CompletableFuture<>();

	DelayedWrite(LockKey key, int earlierWrites) {
		this.key = key;
		this.earlierWrites = new AtomicInteger(earlierWrites);
	}

	public LockKey key() {
		return this.key;
	}

	/**
	 * Offers a write for the key.
	 * @param delivery sends the write later
	 * @return false if the write is not delayed, and must be sent now
	 */
	public boolean delays(Runnable delivery) {
		if (this.earlierWrites.getAndDecrement() != 0 || !this.arrived.complete(true)) {
			return false;
		}
		this.delivered.thenRun(delivery);
		return true;
	}

	/**
	 * Waits for the write, and returns false if the command has ended without one.
	 */
	boolean awaitWrite(CompletableFuture<?> command) {
		command.whenComplete((reply, failure) -> this.arrived.complete(false));
		return AbstractStoreFixture.get(this.arrived);
	}

	void deliver() {
		this.delivered.complete(true);
	}

}
