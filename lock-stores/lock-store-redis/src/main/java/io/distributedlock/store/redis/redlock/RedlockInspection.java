package io.distributedlock.store.redis.redlock;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;

import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockInspector.StoredLock.State;
import org.jspecify.annotations.Nullable;

/**
 * Derives the state of a lock from the records of its servers. A server that has not
 * replied is assumed to agree with each record in turn.
 */
final class RedlockInspection implements RedlockTally.Judge<Optional<StoredLock>, Optional<StoredLock>> {

	private final RedlockNodes nodes;

	RedlockInspection(RedlockNodes nodes) {
		this.nodes = nodes;
	}

	/** Returns the lock, empty if it is free, or null if its state is unknown. */
	@Override
	public @Nullable Optional<StoredLock> decide(List<Optional<StoredLock>> votes, int pending) {
		if (pending > 0 || votes.size() < this.nodes.quorum()) {
			return null;
		}
		int required = this.nodes.quorum() - (this.nodes.size() - votes.size());
		List<StoredLock> records = votes.stream()
			.flatMap(Optional::stream)
			.filter((lock) -> lock.state() != State.FREE)
			.toList();
		// The last tokens of one acquisition differ until an extension is confirmed.
		List<List<StoredLock>> candidates = records.stream()
			.collect(Collectors.groupingBy((lock) -> new Acquisition(lock.state(), lock.instance(), lock.firstToken())))
			.values()
			.stream()
			.filter((group) -> group.size() >= required)
			.toList();
		return switch (candidates.size()) {
			case 0 -> partlyKept(records, required);
			case 1 -> Optional.of(combine(candidates.get(0), records, required));
			default -> null;
		};
	}

	/**
	 * A release that keeps the lock may have reached only some servers. The lock remains
	 * unavailable while these and the other records occupy a majority.
	 */
	private static Optional<StoredLock> partlyKept(List<StoredLock> records, int required) {
		return records.stream()
			.filter((lock) -> lock.state() == State.COOLING && records.size() >= required)
			.findFirst()
			.map((kept) -> withRemainingTime(kept, records, required));
	}

	/**
	 * A server that replied late to the acquisition has other tokens, but it takes part
	 * in renewals. The remaining time therefore depends on all records of the instance,
	 * or on all records if the lock is kept.
	 */
	private static StoredLock combine(List<StoredLock> agreeing, List<StoredLock> records, int required) {
		StoredLock lock = agreeing.stream()
			.sorted(Comparator.comparingLong(StoredLock::lastToken))
			.toList()
			.get(agreeing.size() - required);
		return withRemainingTime(lock, records.stream()
			.filter((other) -> lock.state() == State.COOLING || Objects.equals(other.instance(), lock.instance()))
			.toList(), required);
	}

	/** Returns the lock with the time for which the required number of records remain. */
	private static StoredLock withRemainingTime(StoredLock lock, List<StoredLock> records, int required) {
		Duration remaining = records.stream()
			.map(StoredLock::remaining)
			.sorted()
			.toList()
			.get(records.size() - required);
		return new StoredLock(lock.key(), lock.store(), lock.state(), lock.instance(), lock.firstToken(),
				lock.lastToken(), remaining, lock.queue(), lock.shares());
	}

	private record Acquisition(State state, @Nullable String instance, long firstToken) {
	}

}
