package io.distributedlock.test.contract;

import java.time.Duration;
import java.util.Optional;

import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockInspector.StoredLock.State;
import io.distributedlock.LockInspector.StoredShare;
import org.jspecify.annotations.Nullable;

/**
 * The time until which a store must keep a lock.
 *
 * @param instance the instance that acquired the lock
 * @param token a fencing token of the lock
 * @param subject what the store must have
 * @param until the end of the promise, on the clock of the test
 */
record Promise(String instance, long token, Subject subject, long until) {

	/** Allows for stores that round times, and for the clock of another process. */
	private static final long TOLERANCE = Duration.ofMillis(50).toNanos();

	/**
	 * Returns how long the store keeps the subject, or empty if it does not have it. On
	 * etcd and ZooKeeper, only the acquiring instance knows that time. Other instances
	 * report the stored ttl.
	 */
	Optional<Duration> remainingIn(StoredLock lock) {
		if (lock.state() != State.SHARED) {
			boolean hasToken = this.token >= lock.firstToken() && this.token <= lock.lastToken();
			return Optional.of(lock.remaining()).filter((time) -> matches(lock.state(), lock.instance(), hasToken));
		}
		return lock.shares()
			.stream()
			.filter((share) -> matches(share.state(), share.instance(),
					this.subject == Subject.READ_LOCK || share.token() == this.token))
			.map(StoredShare::remaining)
			.max(Duration::compareTo);
	}

	private boolean matches(State state, @Nullable String holder, boolean hasToken) {
		return (state == State.HELD && hasToken && this.instance.equals(holder))
				|| (state == State.COOLING && this.subject == Subject.KEPT_PERIOD);
	}

	/**
	 * Fails unless the remaining time is sufficient.
	 * @param now a time after the store's reply, so that a pause cannot cause a failure
	 */
	void verify(Duration remaining, long now, Object found) {
		if (this.until - now > remaining.toNanos() + TOLERANCE) {
			throw new AssertionError("The %s of %s with token %d was promised for %d ms, but the store has %d ms: %s"
				.formatted(this.subject, this.instance, this.token, Duration.ofNanos(this.until - now).toMillis(),
						remaining.toMillis(), found));
		}
	}

	/** What a promise is about. */
	enum Subject {

		/** An exclusive lock or a permit. */
		LOCK,

		/** A read lock, which may have another token in the store after a downgrade. */
		READ_LOCK,

		/** A key that stays locked after its release. */
		KEPT_PERIOD

	}

}
