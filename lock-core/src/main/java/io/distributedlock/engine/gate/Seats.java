package io.distributedlock.engine.gate;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

import io.distributedlock.LockOwner;
import io.distributedlock.spi.AttemptId;
import org.jspecify.annotations.Nullable;

/**
 * Seats of a {@link CallerGate} in the order of arrival, indexed so that an acquisition
 * or a release does not have to scan them. Guarded by the gate's mutex.
 */
final class Seats {

	private final Map<AttemptId, Seat> byAttempt = new LinkedHashMap<>(2);

	private final Map<LockOwner, Set<Seat>> byOwner = new HashMap<>(2);

	/** The number of seats for each ttl. */
	private final TreeMap<Long, Integer> ttls = new TreeMap<>();

	void add(Seat seat) {
		this.byAttempt.put(seat.attempt.id, seat);
		this.byOwner.computeIfAbsent(seat.waiter.owner, (owner) -> new LinkedHashSet<>(2)).add(seat);
		this.ttls.merge(seat.waiter.profile.storeTtl(), 1, Integer::sum);
	}

	void remove(Seat seat) {
		if (this.byAttempt.remove(seat.attempt.id, seat)) {
			this.byOwner.computeIfPresent(seat.waiter.owner, (owner, seats) -> {
				seats.remove(seat);
				return seats.isEmpty() ? null : seats;
			});
			this.ttls.computeIfPresent(seat.waiter.profile.storeTtl(), (ttl, count) -> (count > 1) ? count - 1 : null);
		}
	}

	@Nullable Seat get(AttemptId attempt) {
		return this.byAttempt.get(attempt);
	}

	/** Returns a copy of the seats of one owner. */
	List<Seat> of(LockOwner owner) {
		Set<Seat> seats = this.byOwner.get(owner);
		return (seats != null) ? new ArrayList<>(seats) : List.of();
	}

	Collection<Seat> all() {
		return this.byAttempt.values();
	}

	@Nullable Seat first() {
		return isEmpty() ? null : all().iterator().next();
	}

	/** Returns the shortest ttl that a seat requests, or zero if there is no seat. */
	long shortestTtl() {
		return isEmpty() ? 0 : this.ttls.firstKey();
	}

	int size() {
		return this.byAttempt.size();
	}

	boolean isEmpty() {
		return this.byAttempt.isEmpty();
	}

}
