package io.distributedlock.store.redis.replica;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;

import io.distributedlock.store.redis.client.Heartbeat;
import io.distributedlock.store.redis.client.ReplicaCalls;
import org.jspecify.annotations.Nullable;

/**
 * The connections to one primary, and the calls that wait for one. A call is sent
 * immediately if a connection is idle. Otherwise, the next connection that becomes
 * available takes it in a {@link ReplicaBatch}. No call depends on a particular attempt
 * to connect, because that attempt can be slow, or fail at {@code maxclients}.
 * <p>
 * All state changes in {@link #update}, which calls connections and callers only after it
 * has released the mutex.
 */
final class ReplicaPool {

	private static final long LONGEST_IDLE = Heartbeat.PERIOD.toNanos();

	private final ReplicaRouter router;

	private final NodeAddress node;

	private final long timeout;

	private final ReentrantLock mutex = new ReentrantLock();

	private final Deque<ReplicaCall> queue = new ArrayDeque<>();

	/** The connection that was used last is at the end. */
	private final Deque<Idle> idle = new ArrayDeque<>();

	/** The connections in use, with the time at which each is considered lost. */
	private final Map<ReplicaConnection, Long> busy = new HashMap<>();

	/** The latest attempt to connect, unless it has succeeded. */
	private @Nullable Attempt attempt;

	private boolean retired;

	private volatile byte[] lastKey;

	ReplicaPool(ReplicaRouter router, NodeAddress node, byte[] key, Duration timeout) {
		this.router = router;
		this.node = node;
		this.lastKey = key;
		this.timeout = timeout.toNanos();
	}

	/** Returns a key of the latest call. */
	byte[] lastKey() {
		return this.lastKey;
	}

	boolean hasConnections() {
		this.mutex.lock();
		try {
			return size() > 0;
		}
		finally {
			this.mutex.unlock();
		}
	}

	void submit(ReplicaCall call) {
		this.lastKey = call.key();
		update((actions) -> this.queue.add(call));
	}

	/**
	 * Keeps one connection alive, and closes the others if they have not been used since
	 * the previous heartbeat.
	 */
	void ping() {
		update((actions) -> {
			long now = System.nanoTime();
			abortOverdue(now, actions);
			Idle kept = this.idle.pollLast();
			while (!this.idle.isEmpty() && now - this.idle.getFirst().since() >= LONGEST_IDLE) {
				actions.add(this.idle.removeFirst().connection()::close);
			}
			if (kept != null) {
				ReplicaConnection connection = kept.connection();
				this.busy.put(connection, now + this.timeout);
				actions.add(() -> connection.ping().whenComplete((pong, error) -> release(connection, error == null)));
			}
			else if (size() == 0 && !this.retired) {
				connectIfDue(now, actions);
			}
		});
	}

	/** Closes the idle connections, because they may be lost. */
	void closeIdle() {
		update(this::closeIdle);
	}

	/** Closes each connection as soon as no call needs it. */
	void retire() {
		update((actions) -> this.retired = true);
	}

	private void update(Consumer<List<Runnable>> change) {
		List<Runnable> actions = new ArrayList<>(2);
		this.mutex.lock();
		try {
			change.accept(actions);
			assignCalls(actions);
			if (this.retired) {
				closeIdle(actions);
			}
		}
		finally {
			this.mutex.unlock();
		}
		actions.forEach(Runnable::run);
	}

	private void assignCalls(List<Runnable> actions) {
		while (hasWantedCall()) {
			Idle free = this.idle.pollLast();
			if (free == null) {
				long now = System.nanoTime();
				abortOverdue(now, actions);
				connectIfDue(now, actions);
				return;
			}
			ReplicaConnection connection = free.connection();
			actions.add(connection.isOpen() ? assignBatch(connection) : connection::close);
		}
	}

	private boolean hasWantedCall() {
		while (!this.queue.isEmpty() && !this.queue.getFirst().answer().wanted()) {
			this.queue.removeFirst();
		}
		return !this.queue.isEmpty();
	}

	private Runnable assignBatch(ReplicaConnection connection) {
		List<ReplicaCall> calls = new ArrayList<>();
		long now = System.nanoTime();
		long longest = 0;
		do {
			ReplicaCall call = this.queue.removeFirst();
			calls.add(call);
			longest = Math.max(longest, call.answer().deadline() - now);
		}
		while (calls.size() < ReplicaBatch.MAX_CALLS && hasWantedCall());
		// A call with little time left must not cost a connection that works.
		this.busy.put(connection, now + Math.max(longest, this.timeout));
		return () -> connection
			.send(new ReplicaBatch(calls, (call, error) -> this.router.scriptFailed(this.node, call, error),
					(reusable) -> release(connection, reusable)));
	}

	private void release(ReplicaConnection connection, boolean reusable) {
		if (!reusable) {
			this.router.refresh(this.lastKey);
		}
		update((actions) -> {
			boolean aborted = this.busy.remove(connection) == null;
			if (reusable && !aborted) {
				this.idle.add(new Idle(connection, System.nanoTime()));
				return;
			}
			actions.add(connection::close);
			if (!aborted) {
				// If one connection is lost, the others probably are too.
				closeIdle(actions);
			}
		});
	}

	private void abortOverdue(long now, List<Runnable> actions) {
		this.busy.entrySet().removeIf((use) -> {
			boolean overdue = now - use.getValue() > 0;
			if (overdue) {
				actions.add(use.getKey()::abort);
			}
			return overdue;
		});
	}

	/**
	 * An attempt that hangs delays the next one by one command timeout, and so does an
	 * attempt that fails while other connections work.
	 */
	private void connectIfDue(long now, List<Runnable> actions) {
		Attempt last = this.attempt;
		boolean due = last == null || now - last.start >= this.timeout || (last.failed && size() == 0);
		if (due && size() < ReplicaCalls.CONNECTIONS) {
			Attempt next = new Attempt(now);
			this.attempt = next;
			actions.add(() -> this.router.connect(this.node, this.lastKey).whenComplete((connection, error) -> {
				if (error == null) {
					connected(next, connection);
				}
				else {
					Throwable cause = error.getCause();
					notConnected(next, (error instanceof CompletionException && cause != null) ? cause : error);
				}
			}));
		}
	}

	private void connected(Attempt succeeded, ReplicaConnection connection) {
		update((actions) -> {
			if (this.attempt == succeeded) {
				this.attempt = null;
			}
			if (size() < ReplicaCalls.CONNECTIONS) {
				this.idle.add(new Idle(connection, System.nanoTime()));
			}
			else {
				actions.add(connection::close);
			}
		});
	}

	private void notConnected(Attempt failed, Throwable error) {
		this.router.refresh(this.lastKey);
		update((actions) -> {
			failed.failed = true;
			if (this.attempt == failed && size() == 0) {
				this.queue.forEach((call) -> actions.add(() -> this.router.unreachable(this.node, call, error)));
				this.queue.clear();
			}
		});
	}

	private void closeIdle(List<Runnable> actions) {
		this.idle.forEach((free) -> actions.add(free.connection()::close));
		this.idle.clear();
	}

	private int size() {
		return this.idle.size() + this.busy.size();
	}

	private record Idle(ReplicaConnection connection, long since) {
	}

	private static final class Attempt {

		private final long start;

		private boolean failed;

		Attempt(long start) {
			this.start = start;
		}

	}

}
