package io.distributedlock.store.zookeeper.key;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ScheduledFuture;

import org.jspecify.annotations.Nullable;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.zookeeper.node.HeldRecord;
import io.distributedlock.store.zookeeper.node.KeyView;
import io.distributedlock.store.zookeeper.session.Session;
import io.distributedlock.store.zookeeper.session.SessionKeeper;

/**
 * A grant that this JVM has. Its node is in ZooKeeper as long as its session lives, so it
 * is this object that ends it after its ttl.
 */
public final class Grant {

	private final LockKey lockKey;

	private final LocalKey key;

	private final AttemptId attempt;

	private final SessionKeeper keeper;

	private volatile Session session;

	private final long first;

	private final int size;

	private final boolean shared;

	private final boolean lasting;

	private final Session home;

	private final Duration firstTtl;

	private volatile int fence;

	/**
	 * Whether nobody waited under that version. Only then does whoever takes the key away
	 * from this grant have to raise it.
	 */
	private volatile boolean quiet;

	/** Whether a command that ends or moves the grant was sent and had no answer. */
	private volatile boolean unsure;

	/** When the ttl is over, by {@link System#nanoTime()}. */
	private volatile long deadline;

	private volatile boolean ended;

	private volatile @Nullable ScheduledFuture<?> timer;

	public Grant(LockKey lockKey, LocalKey key, AttemptId attempt, SessionKeeper keeper, Session session, long first,
			int size, int fence, boolean quiet, long sent, Duration ttl) {
		this(lockKey, key, attempt, keeper, session, first, size, fence, quiet, sent, ttl, false);
	}

	private Grant(LockKey lockKey, LocalKey key, AttemptId attempt, SessionKeeper keeper, Session session, long first,
			int size, int fence, boolean quiet, long sent, Duration ttl, boolean shared) {
		this.lockKey = lockKey;
		this.key = key;
		this.attempt = attempt;
		this.keeper = keeper;
		this.session = session;
		this.first = first;
		this.size = size;
		this.fence = fence;
		this.quiet = quiet;
		this.deadline = sent + ttl.toNanos();
		this.shared = shared;
		this.home = session;
		this.firstTtl = ttl;
		this.lasting = session.isTooShortFor(ttl);
	}

	/** A share, which is always looked at before it is changed. */
	public static Grant share(LockKey lockKey, LocalKey key, AttemptId attempt, SessionKeeper keeper, Session session,
			long token, long sent, Duration ttl) {
		return new Grant(lockKey, key, attempt, keeper, session, token, 1, 0, false, sent, ttl, true);
	}

	LockKey lockKey() {
		return this.lockKey;
	}

	/** Returns what this JVM has of the key. */
	public LocalKey key() {
		return this.key;
	}

	public AttemptId attempt() {
		return this.attempt;
	}

	public SessionKeeper keeper() {
		return this.keeper;
	}

	/** Returns its session; another one only if the grant outlasts the first. */
	public Session session() {
		return this.session;
	}

	/** Returns the first token. */
	public long first() {
		return this.first;
	}

	/** Returns how many tokens the first block has. */
	public int size() {
		return this.size;
	}

	/** Tells whether others may have the key as well. */
	public boolean isShared() {
		return this.shared;
	}

	/** Tells whether it outlasts its session, which is too short for the ttl. */
	public boolean isLasting() {
		return this.lasting;
	}

	/** Returns a version of the bucket under which the grant was seen to be there. */
	public int fence() {
		return this.fence;
	}

	/**
	 * Returns what there is of this grant.
	 * @param view what was read of its key
	 * @return what it has, or null if it is gone
	 */
	public @Nullable HeldRecord in(KeyView view) {
		HeldRecord found = this.shared ? view.waitingOrEmpty().heldShare(this.attempt) : view.held();
		return (view.fence() != null && found != null && found.attempt().equals(this.attempt)) ? found : null;
	}

	/**
	 * The grant was seen to be there.
	 * @param version the version of the bucket
	 * @param nobodyWaits whether nobody waited under it
	 */
	public void seen(int version, boolean nobodyWaits) {
		this.fence = version;
		this.quiet = nobodyWaits;
	}

	/** From now on the key's node is looked at before it is changed. */
	public void unsure() {
		this.unsure = true;
	}

	public void unsureIfFailed(@Nullable Throwable failure) {
		if (failure != null) {
			unsure();
		}
	}

	/**
	 * Tells whether the version of the bucket alone shows that the key's node is this
	 * grant's.
	 * @param known what is known of the bucket
	 */
	public boolean isShownBy(KeyView.@Nullable Fence known) {
		return this.quiet && !this.unsure && known != null && known.version() == this.fence
				&& !known.lists(this.key.id());
	}

	/** The JVM has a new session. */
	void goOnWith(Session next) {
		this.session = next;
	}

	/** Tells whether ZooKeeper has it in an earlier session. */
	boolean hasChangedSession() {
		return this.session != this.home;
	}

	/**
	 * Tells whether a renewal has to write the grant. Else it is enough that its session
	 * lives.
	 */
	public boolean isRenewedByWriting(Duration ttl) {
		return this.lasting || this.session.isTooShortFor(ttl);
	}

	/**
	 * Notes what ends the grant when its ttl is over.
	 * @param timer not needed any more once the grant has ended
	 */
	void endedBy(ScheduledFuture<?> timer) {
		this.timer = timer;
	}

	void end() {
		this.ended = true;
		ScheduledFuture<?> current = this.timer;
		if (current != null) {
			current.cancel(false);
		}
	}

	public boolean hasEnded() {
		return this.ended;
	}

	public long deadline() {
		return this.deadline;
	}

	/** Returns how much of the ttl is left, at least a millisecond. */
	public Duration rest() {
		return Duration.ofMillis(Math.max(1, (this.deadline - System.nanoTime() + 999_999) / 1_000_000));
	}

	/** Returns the ttl to write, which is never less than the remaining time. */
	public Duration ttlToWrite(Duration requested) {
		// Other instances show this ttl, and a renewal within the session writes none.
		return Collections.max(List.of(requested, rest(), this.lasting ? requested : this.firstTtl));
	}

	public boolean isAlive() {
		return !isGoneWithSession() && isNotOver();
	}

	public boolean isGoneWithSession() {
		return !this.lasting && this.session.hasEnded();
	}

	/**
	 * Tells whether its holder may count on it, as far as the session does not matter.
	 */
	boolean isNotOver() {
		return !this.ended && System.nanoTime() - this.deadline < 0;
	}

	/** Moves the deadline to the end of the ttl, unless it is later already. */
	public synchronized void arm(long sent, Duration ttl) {
		if (sent + ttl.toNanos() - this.deadline > 0) {
			this.deadline = sent + ttl.toNanos();
		}
	}

	/**
	 * Counts the ttl from a sending, unless the grant is over.
	 * @return false if it is over
	 */
	public synchronized boolean renew(long sent, Duration ttl) {
		if (!isAlive()) {
			return false;
		}
		arm(sent, ttl);
		return true;
	}

	/**
	 * Makes sure that no renewal succeeds any more.
	 * @return false if it has been renewed
	 */
	synchronized boolean expire() {
		if (isNotOver()) {
			return false;
		}
		this.ended = true;
		return true;
	}

}
