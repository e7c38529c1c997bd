package io.distributedlock.store.etcd.attempts;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.etcd.client.Session;
import io.distributedlock.store.etcd.client.StoreLogger;

/**
 * All {@linkplain TrackedAttempt attempts} of this JVM.
 */
public final class TrackedAttempts {

	private static final Logger logger = LoggerFactory.getLogger(StoreLogger.NAME);

	private final ConcurrentHashMap<AttemptId, TrackedAttempt> attempts = new ConcurrentHashMap<>();

	/** The one that has this JVM's place in the queue, by lock. */
	private final ConcurrentHashMap<String, TrackedAttempt> queued = new ConcurrentHashMap<>();

	private final TimerWheel wheel = new TimerWheel(System.nanoTime());

	private final FailedRemovals failedRemovals = new FailedRemovals();

	private final TrackedAttempt.Remover remover;

	public TrackedAttempts(TrackedAttempt.Remover remover) {
		this.remover = remover;
	}

	public TimerWheel wheel() {
		return this.wheel;
	}

	public TrackedAttempt open(LockKey key, AttemptId attempt) {
		TrackedAttempt known = this.attempts.get(attempt);
		return (known != null) ? known
				: this.attempts.computeIfAbsent(attempt, (id) -> new TrackedAttempt(key, attempt, this.remover));
	}

	public @Nullable TrackedAttempt find(AttemptId attempt) {
		return this.attempts.get(attempt);
	}

	/**
	 * Notes that an attempt has this JVM's place in a queue.
	 * @return the attempt that had it before, or null
	 */
	public @Nullable TrackedAttempt queued(TrackedAttempt tracked) {
		this.wheel.watch(tracked);
		TrackedAttempt before = this.queued.put(tracked.key().id(), tracked);
		return (before != tracked) ? before : null;
	}

	/**
	 * Notes that an attempt has this JVM's place in a queue, and forgets who had it
	 * before.
	 */
	public void replace(TrackedAttempt tracked) {
		TrackedAttempt before = queued(tracked);
		if (before != null && !before.isOver() && !before.isUnsure()) {
			forget(before);
		}
	}

	/**
	 * Notes that an attempt was granted a lock, which ends this JVM's place in its queue.
	 */
	public void granted(TrackedAttempt tracked) {
		TrackedAttempt before = queued(tracked.key().id());
		if (before != null) {
			unqueued(before);
			if (before != tracked && !before.isOver() && !before.isUnsure()) {
				forget(before);
			}
		}
	}

	/**
	 * Returns the attempt that has this JVM's place in a queue, or null.
	 */
	public @Nullable TrackedAttempt queued(String keyId) {
		return this.queued.get(keyId);
	}

	public void unqueued(TrackedAttempt tracked) {
		this.queued.remove(tracked.key().id(), tracked);
	}

	/**
	 * Something could not be taken away, and is tried again when etcd answers.
	 */
	public void notEnded(TimerWheel.Entry entry) {
		this.wheel.forget(entry);
		this.failedRemovals.add(entry, System.nanoTime());
	}

	/**
	 * Nothing of the attempt is in etcd any more.
	 */
	public void forget(TrackedAttempt tracked) {
		this.wheel.forget(tracked);
		this.failedRemovals.remove(tracked);
		this.queued.remove(tracked.key().id(), tracked);
		this.attempts.remove(tracked.attempt(), tracked);
		tracked.detach();
		tracked.gone().complete(null);
	}

	/**
	 * Forgets an attempt that has nothing and asks for nothing. One that is being taken
	 * away is forgotten when that is done.
	 */
	public void forgetIfNothing(TrackedAttempt tracked) {
		if (!tracked.isOver() && tracked.state() == TrackedAttempt.State.ASKING && !tracked.isUnsure()
				&& tracked.doubtful() == null) {
			forget(tracked);
		}
	}

	/**
	 * Ends what ends now, and what could not be ended before.
	 * @param ask asks etcd something, to see whether it answers
	 */
	public void tick(long now, Supplier<CompletableFuture<?>> ask) {
		this.wheel.turn(now).forEach((entry) -> end(entry::ended));
		this.failedRemovals.turn(now, ask).forEach((entry) -> end(entry::again));
	}

	private static void end(Runnable end) {
		try {
			end.run();
		}
		catch (Throwable ex) {
			// Also an Error: it must not keep the others from ending.
			logger.error("The etcd lock store could not clean up an expired lock or attempt", ex);
		}
	}

	/**
	 * Returns the attempts that end with a session.
	 */
	public static Collection<TrackedAttempt> of(Session session) {
		List<TrackedAttempt> of = new ArrayList<>();
		for (Session.User user : session.users()) {
			if (user instanceof TrackedAttempt tracked) {
				of.add(tracked);
			}
		}
		return of;
	}

}
