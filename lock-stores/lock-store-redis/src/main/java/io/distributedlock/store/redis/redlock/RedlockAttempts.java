package io.distributedlock.store.redis.redlock;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AttemptId;
import org.jspecify.annotations.Nullable;

/**
 * Under which id an attempt is known to the servers.
 * <p>
 * Mostly under its own. But when a vote failed, what some servers granted is taken back,
 * and that may reach one of them late. Asked again under the same id, the server would
 * then lose a grant that counts. So an id of which something is taken back is never sent
 * with an acquire again: the attempt goes on under a new one.
 */
final class RedlockAttempts {

	private static final long GRACE = Duration.ofMinutes(1).toNanos();

	private final Map<AttemptId, Alias> aliases = new ConcurrentHashMap<>();

	/** Rounds that some servers have still to answer. */
	private final Map<AttemptId, RedlockAcquire.Round> open = new ConcurrentHashMap<>();

	/** The ends of kept periods that still depend on the records of their holders. */
	final Map<AttemptId, Long> unconfirmedPeriods = new ConcurrentHashMap<>();

	private final Set<RedlockRestore> restorations = ConcurrentHashMap.newKeySet();

	/**
	 * Returns the id under which the servers know an attempt.
	 */
	AttemptId current(AttemptId attempt) {
		Alias alias = this.aliases.isEmpty() ? null : this.aliases.get(attempt);
		return (alias != null) ? alias.id : attempt;
	}

	/**
	 * Gives an attempt a new id, because what it had under the old one is taken back.
	 */
	void replace(AttemptId attempt) {
		this.aliases.put(attempt, new Alias(AttemptId.random(), System.nanoTime() + GRACE));
	}

	/**
	 * Keeps an attempt's id for as long as its grant may live.
	 */
	void keep(AttemptId attempt, Duration ttl) {
		Alias alias = this.aliases.isEmpty() ? null : this.aliases.get(attempt);
		if (alias != null) {
			long until = System.nanoTime() + GRACE + Math.min(ttl.toNanos(), Long.MAX_VALUE / 4);
			if (until - alias.until > 0) {
				alias.until = until;
			}
		}
	}

	/** Records the reply with which an attempt has acquired its lock. */
	void granted(AttemptId attempt, Granted reply, Duration ttl) {
		this.aliases.computeIfAbsent(attempt, (id) -> new Alias(id, System.nanoTime() + GRACE)).granted = reply;
		keep(attempt, ttl);
	}

	/** Records the number of the vote with which the attempt's next command begins. */
	void postponeRound(AttemptId attempt, int number) {
		this.aliases.computeIfAbsent(attempt, (id) -> new Alias(id, System.nanoTime() + GRACE)).postponedRound
			.set(number);
	}

	/** Returns the number of a postponed vote once, and otherwise zero. */
	int takePostponedRound(AttemptId attempt) {
		Alias alias = this.aliases.get(attempt);
		return (alias != null) ? alias.postponedRound.getAndSet(0) : 0;
	}

	@Nullable Granted granted(AttemptId attempt) {
		Alias alias = this.aliases.get(attempt);
		return (alias != null) ? alias.granted : null;
	}

	/**
	 * Forgets an attempt that has ended.
	 */
	void forget(AttemptId attempt) {
		if (!this.aliases.isEmpty()) {
			this.aliases.remove(attempt);
		}
	}

	void opened(RedlockAcquire.Round round) {
		this.open.put(round.attempt(), round);
	}

	void settled(RedlockAcquire.Round round) {
		this.open.remove(round.attempt(), round);
	}

	void restoring(RedlockRestore restoration) {
		this.restorations.add(restoration);
	}

	void restored(RedlockRestore restoration) {
		this.restorations.remove(restoration);
	}

	/**
	 * Returns how many rounds and restorations some servers have still to answer.
	 */
	int open() {
		return this.open.size() + this.restorations.size();
	}

	/**
	 * Says that an attempt is given back: what servers grant it from now on is not
	 * wanted.
	 */
	void ended(AttemptId current) {
		RedlockAcquire.Round round = this.open.get(current);
		if (round != null) {
			round.end();
		}
		if (!this.restorations.isEmpty()) {
			this.restorations.forEach((restoration) -> restoration.ended(current));
		}
	}

	/**
	 * Forgets attempts that nobody has come back to.
	 */
	void dropOld() {
		long now = System.nanoTime();
		this.aliases.values().removeIf((alias) -> now - alias.until > 0);
		this.unconfirmedPeriods.values().removeIf((end) -> now - end > 0);
	}

	boolean isKept(AttemptId id) {
		Long end = this.unconfirmedPeriods.get(id);
		return end != null && end - System.nanoTime() > 0;
	}

	private static final class Alias {

		private final AttemptId id;

		private final AtomicInteger postponedRound = new AtomicInteger();

		private volatile long until;

		private volatile @Nullable Granted granted;

		Alias(AttemptId id, long until) {
			this.id = id;
			this.until = until;
		}

	}

}
