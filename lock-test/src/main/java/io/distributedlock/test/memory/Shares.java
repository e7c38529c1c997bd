package io.distributedlock.test.memory;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

import io.distributedlock.LockInspector.StoredLock.State;
import io.distributedlock.LockInspector.StoredShare;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.Share;
import org.jspecify.annotations.Nullable;

/**
 * The shares of a key that are held, reserved or kept. They are all of one kind. Used
 * under the mutex of the record's {@link Shard}.
 */
final class Shares {

	private final Map<AttemptId, Part> parts = new LinkedHashMap<>(2);

	private @Nullable Share kind;

	/**
	 * Drops what has expired.
	 * @return true if that was the case for any
	 */
	boolean expire(long now) {
		return this.parts.values().removeIf((part) -> now - part.deadline >= 0);
	}

	boolean isEmpty() {
		return this.parts.isEmpty();
	}

	/**
	 * Tells whether one more of this kind has room.
	 */
	boolean hasRoom(Share share) {
		if (this.parts.isEmpty()) {
			return true;
		}
		return switch (share) {
			case Share.Permits permits -> this.kind instanceof Share.Permits && this.parts.size() < permits.limit();
			case Share.Readers _ -> this.kind instanceof Share.Readers;
		};
	}

	boolean holds(AttemptId attempt) {
		Part part = this.parts.get(attempt);
		return part != null && part.state == State.HELD;
	}

	boolean isReservedFor(AttemptId attempt) {
		Part part = this.parts.get(attempt);
		return part != null && part.state == State.RESERVED;
	}

	long token(AttemptId attempt) {
		Part part = this.parts.get(attempt);
		return (part != null) ? part.token : 0;
	}

	void put(AttemptId attempt, Share share, Client client, State state, long token, long deadline) {
		this.kind = share;
		this.parts.put(attempt, new Part(client, state, token, deadline));
	}

	void prolong(AttemptId attempt, long deadline) {
		Part part = this.parts.get(attempt);
		if (part != null && deadline - part.deadline > 0) {
			part.deadline = deadline;
		}
	}

	/**
	 * Ends a share but keeps its room taken, by nobody.
	 */
	void keep(AttemptId attempt, Client client, long deadline) {
		this.parts.remove(attempt);
		this.parts.put(AttemptId.random(), new Part(client, State.COOLING, 0, deadline));
	}

	@Nullable Part remove(AttemptId attempt) {
		return this.parts.remove(attempt);
	}

	/** Returns the attempts that hold a share with this token. */
	List<AttemptId> withToken(long token) {
		List<AttemptId> found = new ArrayList<>();
		this.parts.forEach((attempt, part) -> {
			if (part.state == State.HELD && part.token == token) {
				found.add(attempt);
			}
		});
		return found;
	}

	void forEachHolder(BiConsumer<AttemptId, Client> action) {
		this.parts.forEach((attempt, part) -> {
			if (part.state == State.HELD) {
				action.accept(attempt, part.client);
			}
		});
	}

	/** Returns who has the share that ends last, if nobody renews. */
	@Nullable Part last() {
		Part last = null;
		for (Part part : this.parts.values()) {
			if (last == null || part.deadline - last.deadline > 0) {
				last = part;
			}
		}
		return last;
	}

	/** Returns when the next share ends, if nobody renews. */
	long firstDeadline(long otherwise) {
		long first = otherwise;
		for (Part part : this.parts.values()) {
			if (part.deadline - first < 0) {
				first = part.deadline;
			}
		}
		return first;
	}

	List<StoredShare> show(long now) {
		return this.parts.values()
			.stream()
			.map((part) -> new StoredShare((part.state != State.COOLING) ? part.client.instance() : null, part.state,
					part.token, Duration.ofNanos(part.deadline - now)))
			.toList();
	}

	/**
	 * One share.
	 */
	static final class Part {

		final Client client;

		final State state;

		final long token;

		long deadline;

		Part(Client client, State state, long token, long deadline) {
			this.client = client;
			this.state = state;
			this.token = token;
			this.deadline = deadline;
		}

	}

}
