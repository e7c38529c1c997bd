package io.distributedlock.store.redis.replica;

import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

/**
 * A client that is created on first use. Closing does not wait for a creation in
 * progress. The creating thread closes that client instead.
 *
 * @param <T> the type of the client
 */
final class LazyClient<T> {

	private final Supplier<T> factory;

	private final Consumer<T> closer;

	private final ReentrantLock creation = new ReentrantLock();

	private final AtomicReference<@Nullable T> client = new AtomicReference<>();

	private volatile boolean closed;

	LazyClient(Supplier<T> factory, Consumer<T> closer) {
		this.factory = factory;
		this.closer = closer;
	}

	/**
	 * Returns the client. May block, and repeats a creation that has failed.
	 */
	T get() {
		this.creation.lock();
		try {
			T current = this.client.get();
			if (current == null && !this.closed) {
				current = this.factory.get();
				this.client.set(current);
			}
			if (current == null || this.closed) {
				close();
				throw ReplicaRouter.closedError();
			}
			return current;
		}
		finally {
			this.creation.unlock();
		}
	}

	boolean isClosed() {
		return this.closed;
	}

	void close() {
		this.closed = true;
		T current = this.client.getAndSet(null);
		if (current != null) {
			this.closer.accept(current);
		}
	}

}
