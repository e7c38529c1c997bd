package io.distributedlock.store.redis.dispatch;

import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.IntSupplier;

/**
 * Batches the operations of many threads (rule R8). An operation is sent immediately, on
 * the calling thread, unless the window of calls in flight is full. Otherwise, it joins
 * the next call.
 * <p>
 * No operation is left waiting. It waits only while a call is in flight, and the end of
 * each call updates the counters before it checks the queue.
 */
final class Lane {

	/** Most operations in one script call, so that Redis serves others in between. */
	static final int MOST_PER_CALL = 64;

	private final IntSupplier window;

	private final int unbatched;

	private final int mostPerCall;

	private final BiConsumer<List<Operation<?>>, Runnable> sender;

	private final Queue<Operation<?>> waiting = new ConcurrentLinkedQueue<>();

	private final AtomicInteger underWay = new AtomicInteger();

	private final AtomicInteger operationsInFlight = new AtomicInteger();

	private final AtomicInteger requests = new AtomicInteger();

	/**
	 * Creates a lane.
	 * @param window the number of calls that may be in flight
	 * @param unbatched the window applies only while at least this many operations are in
	 * flight
	 * @param sender sends a call and runs the given action when it has ended
	 */
	Lane(IntSupplier window, int unbatched, BiConsumer<List<Operation<?>>, Runnable> sender) {
		this(window, unbatched, MOST_PER_CALL, sender);
	}

	Lane(IntSupplier window, int unbatched, int mostPerCall, BiConsumer<List<Operation<?>>, Runnable> sender) {
		this.mostPerCall = mostPerCall;
		this.window = window;
		this.unbatched = unbatched;
		this.sender = sender;
	}

	void submit(Operation<?> operation) {
		if (!trySend(operation)) {
			this.waiting.add(operation);
			sendWaiting();
		}
	}

	/**
	 * Sends an operation alone if there is room. The sender may block in this method
	 * without delaying other threads.
	 * @return false if nothing was sent
	 */
	boolean trySend(Operation<?> operation) {
		if (!this.waiting.isEmpty() || !enter()) {
			return false;
		}
		send(List.of(operation));
		return true;
	}

	void submit(List<? extends Operation<?>> operations) {
		this.waiting.addAll(operations);
		sendWaiting();
	}

	private boolean enter() {
		int now = this.underWay.get();
		while (Math.max(now, this.operationsInFlight.get()) < this.unbatched || now < this.window.getAsInt()) {
			if (this.underWay.compareAndSet(now, now + 1)) {
				return true;
			}
			now = this.underWay.get();
		}
		return false;
	}

	/**
	 * One thread at a time sends; a call that fails at once comes back here and must not
	 * pile up on the stack.
	 */
	private void sendWaiting() {
		if (this.requests.getAndIncrement() != 0) {
			return;
		}
		int seen = 1;
		do {
			while (!this.waiting.isEmpty() && enter()) {
				List<Operation<?>> batch = takeBatch();
				if (batch.isEmpty()) {
					this.underWay.decrementAndGet();
				}
				else {
					send(batch);
				}
			}
			seen = this.requests.addAndGet(-seen);
		}
		while (seen != 0);
	}

	private List<Operation<?>> takeBatch() {
		List<Operation<?>> batch = new ArrayList<>();
		while (batch.size() < this.mostPerCall) {
			Operation<?> next = this.waiting.poll();
			if (next == null) {
				break;
			}
			if (!next.isDone()) {
				batch.add(next);
			}
		}
		return batch;
	}

	private void send(List<Operation<?>> call) {
		this.operationsInFlight.addAndGet(call.size());
		this.sender.accept(call, () -> {
			this.operationsInFlight.addAndGet(-call.size());
			this.underWay.decrementAndGet();
			sendWaiting();
		});
	}

}
