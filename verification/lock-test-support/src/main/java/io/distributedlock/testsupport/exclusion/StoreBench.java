package io.distributedlock.testsupport.exclusion;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

import io.distributedlock.LockKey;
import io.distributedlock.spi.InspectableLockStore;
import io.distributedlock.spi.SharedLockStore;
import io.distributedlock.spi.SignallingLockStore;
import io.distributedlock.spi.StoreException;
import io.distributedlock.testsupport.AbstractStoreFixture;
import io.distributedlock.testsupport.TestTimes;
import org.assertj.core.api.Assertions;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;

/**
 * The instances of a store, and the access to its server that {@link ExclusionRules}
 * needs. Each test has new instances and a new namespace.
 *
 * @param <S> the type of the store
 */
public abstract class StoreBench<S extends SharedLockStore & SignallingLockStore> {

	/** The ttl of locks, reservations and queue entries. */
	protected static final Duration TTL = TestTimes.TTL;

	private final Map<String, S> instances = new HashMap<>();

	private int keys;

	/** Creates a store. */
	protected abstract S connect(String instance);

	/** Lets the given object delay a write. */
	protected abstract void intercept(DelayedWrite write);

	/** Removes the holders of a lock, as a forced release does, but notifies nobody. */
	protected abstract void removeSilently(LockKey key);

	/** Returns when the last request of a command that has just ended was under way. */
	protected abstract long lastRequestAt(Command command);

	/** Returns when the store of a holder will remove the lock. */
	protected abstract long deadline(Caller holder);

	/** Returns how long the server keeps a lock after the last contact with its store. */
	protected abstract Duration retention(Caller holder);

	/** Closing takes longer than most tests, and no test depends on it. */
	@AfterEach
	protected void closeInstances() {
		this.instances.values().forEach((store) -> new Thread(store::close, "close-store").start());
	}

	protected final S instance(String name) {
		return this.instances.computeIfAbsent(name, (absent) -> new AbstractStoreFixture<>(connect(name)) {
		}.store());
	}

	/** Returns a new key. No id is a prefix of another one. */
	protected final LockKey newKey() {
		return LockKey.of("stock", 1000 + this.keys++);
	}

	protected final Caller caller(String instance, LockKey key, Kind kind) {
		return new Caller(instance(instance), key, kind, TTL);
	}

	/** Returns a key that is new, or that the instance "one" has already used. */
	protected final LockKey newKey(boolean used) {
		LockKey key = newKey();
		if (used) {
			caller("one", key, Kind.EXCLUSIVE).acquired().released();
		}
		return key;
	}

	/**
	 * Sends a command, and runs an action before one of its writes reaches the server.
	 * @return the reply, or nothing if the command has no such write
	 */
	protected final <T> Optional<CompletableFuture<T>> race(LockKey key, int earlierWrites,
			Supplier<CompletableFuture<T>> command, Runnable action) {
		DelayedWrite write = new DelayedWrite(key, earlierWrites);
		intercept(write);
		CompletableFuture<T> reply = command.get();
		try {
			if (!write.awaitWrite(reply)) {
				return Optional.empty();
			}
			action.run();
			return Optional.of(reply);
		}
		finally {
			write.deliver();
		}
	}

	/** Runs an action before the first write of a command, which must have one. */
	protected final boolean succeedsAfter(Caller caller, Command command, Runnable action) {
		return AbstractStoreFixture.get(race(caller.key(), 0, () -> caller.send(command), action).orElseThrow());
	}

	protected final CompletableFuture<Boolean> forceRelease(LockKey key, long token) {
		return ((InspectableLockStore) instance("three")).forceRelease(key, token, Caller.TIMEOUT)
			.toCompletableFuture();
	}

	protected final boolean isFree(LockKey key) {
		return caller("two", key, Kind.EXCLUSIVE).succeeds(Command.ACQUIRE);
	}

	protected final void assertHolds(Caller holder) {
		Assertions.assertThat(holder.succeeds(Command.RENEW)).as("renewal of %s", holder).isTrue();
	}

	protected final void assertSucceeds(Caller caller, Command command) {
		Assertions.assertThat(caller.succeeds(command)).as("%s of %s", command, caller).isTrue();
	}

	protected final void assertRejected(Caller caller, Command... commands) {
		for (Command command : commands) {
			Assertions.assertThat(caller.succeeds(command)).as("%s of %s", command, caller).isFalse();
		}
	}

	/** A store may also report a lost lock as a failure. */
	protected static boolean isConfirmed(CompletableFuture<Boolean> reply) {
		try {
			return AbstractStoreFixture.get(reply);
		}
		catch (StoreException ex) {
			return false;
		}
	}

	protected static void awaitCondition(Callable<Boolean> condition) {
		Awaitility.await()
			.pollInSameThread()
			.pollDelay(Duration.ZERO)
			.pollInterval(Duration.ofMillis(5))
			.atMost(Caller.TIMEOUT)
			.until(condition);
	}

}
