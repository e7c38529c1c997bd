package io.distributedlock.store.redis.replica;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

import io.distributedlock.store.redis.protocol.RedisErrors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls whose scripts are written to one connection and followed by one WAIT, which
 * confirms all earlier writes of its connection. That WAIT has the highest number of
 * replicas and the shortest timeout of the calls. If it times out, the calls with a
 * longer timeout get another WAIT, so that they do not mistake a replica for stalled.
 * <p>
 * The connection first reports the scripts, and afterwards WAIT.
 */
final class ReplicaBatch {

	static final int MAX_CALLS = 64;

	private static final Logger logger = LoggerFactory.getLogger(ReplicaBatch.class);

	private static final long MILLISECOND = 1_000_000;

	private final List<Entry> entries = new ArrayList<>();

	private final BiConsumer<ReplicaCall, Throwable> scriptFailed;

	private final Consumer<Boolean> ended;

	private int replicas;

	private long waitEnd;

	private long timeoutMillis;

	private volatile boolean reusable = true;

	/**
	 * Creates a batch that is written immediately.
	 * @param calls the calls, at least one
	 * @param scriptFailed repeats a call, or reports the error of its script
	 * @param ended releases the connection, and receives whether it can be used again
	 */
	ReplicaBatch(List<ReplicaCall> calls, BiConsumer<ReplicaCall, Throwable> scriptFailed, Consumer<Boolean> ended) {
		this.scriptFailed = scriptFailed;
		this.ended = ended;
		long now = System.nanoTime();
		calls.forEach((call) -> this.entries.add(new Entry(call, now)));
		planWait(now);
	}

	private void planWait(long now) {
		this.replicas = 0;
		this.waitEnd = this.entries.get(0).waitEnd;
		for (Entry entry : this.entries) {
			this.replicas = Math.max(this.replicas, entry.demanded);
			if (entry.waitEnd - this.waitEnd < 0) {
				this.waitEnd = entry.waitEnd;
			}
		}
		// A timeout of zero would be unlimited.
		this.timeoutMillis = Math.max(1, (this.waitEnd - now) / MILLISECOND);
	}

	int size() {
		return this.entries.size();
	}

	ReplicaCall call(int index) {
		return this.entries.get(index).call;
	}

	/** Returns the first argument of the next WAIT. */
	int replicas() {
		return this.replicas;
	}

	/** Returns the second argument of the next WAIT. */
	long timeoutMillis() {
		return this.timeoutMillis;
	}

	void scriptReplied(int index, @Nullable List<byte[]> reply, @Nullable Throwable error) {
		Entry entry = this.entries.get(index);
		if (error == null) {
			entry.state = State.WRITTEN;
			report(() -> entry.call.answer().script((reply != null) ? reply : List.of(), null));
			return;
		}
		entry.state = State.FAILED;
		if (!leavesConnectionUsable(error)) {
			this.reusable = false;
		}
		report(() -> this.scriptFailed.accept(entry.call, error));
	}

	/**
	 * Handles the reply to WAIT.
	 * @param acknowledged the number of replicas that have all writes of this batch
	 * @return whether the connection must send another WAIT
	 */
	boolean waitReplied(int acknowledged) {
		long now = System.nanoTime();
		List<Entry> written = new ArrayList<>(this.entries);
		written.removeIf((entry) -> entry.state != State.WRITTEN);
		this.entries.clear();
		List<Entry> completed = new ArrayList<>(written.size());
		for (Entry entry : written) {
			boolean hasTimeLeft = entry.waitEnd != this.waitEnd && entry.waitEnd - now >= MILLISECOND;
			((acknowledged < entry.demanded && hasTimeLeft) ? this.entries : completed).add(entry);
		}
		boolean again = !this.entries.isEmpty();
		if (again) {
			planWait(now);
		}
		else {
			// First, so that the next calls of these callers find the connection idle.
			this.ended.accept(this.reusable);
		}
		completed.forEach((entry) -> report(() -> entry.call.answer().replicas(acknowledged)));
		return again;
	}

	/**
	 * Ends the batch, because the server has rejected WAIT or the connection has failed.
	 */
	void failed(Throwable error) {
		this.ended.accept(this.reusable && leavesConnectionUsable(error));
		for (Entry entry : this.entries) {
			if (entry.state == State.WRITTEN) {
				report(() -> entry.call.answer().unknown(error));
			}
			else if (entry.state == State.SENT) {
				report(() -> this.scriptFailed.accept(entry.call, error));
			}
		}
	}

	/**
	 * Returns whether the error is a reply that a new connection would receive as well.
	 */
	static boolean leavesConnectionUsable(Throwable error) {
		RedisErrors kind = RedisErrors.of(error);
		return switch (kind) {
			case READONLY, MASTERDOWN, NOAUTH, MAXCLIENTS -> false;
			default -> kind.isAnswer();
		};
	}

	private static void report(Runnable callback) {
		try {
			callback.run();
		}
		catch (RuntimeException | Error ex) {
			logger.warn("A reply from Redis could not be processed. The affected call will time out.", ex);
		}
	}

	private enum State {

		SENT, WRITTEN, FAILED

	}

	private static final class Entry {

		private final ReplicaCall call;

		private final int demanded;

		/** The {@link System#nanoTime()} until which this call waits for replicas. */
		private final long waitEnd;

		private State state = State.SENT;

		Entry(ReplicaCall call, long now) {
			this.call = call;
			this.demanded = call.answer().demanded();
			this.waitEnd = now + Math.min(call.answer().patience().toNanos(), call.answer().waitUntil() - now);
		}

	}

}
