package io.distributedlock.spi;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

import io.distributedlock.LockInspector.StoreServer;
import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockKey;
import org.jspecify.annotations.Nullable;

/**
 * A store that can tell what it knows of one lock, and end a grant by force.
 */
public interface InspectableLockStore extends LockStore {

	/**
	 * Tells what the store knows of one lock, without changing it.
	 * @param key which lock
	 * @param timeout after this time without an answer the command fails
	 * @return what the store knows, empty if it knows nothing
	 */
	CompletionStage<Optional<StoredLock>> inspect(LockKey key, Duration timeout);

	/**
	 * Ends the grant that has the given token, signals its holder, and passes the lock
	 * on.
	 * @param key which lock
	 * @param token any fencing token of the grant
	 * @param timeout after this time without an answer the command fails
	 * @return whether there was such a grant
	 */
	CompletionStage<Boolean> forceRelease(LockKey key, long token, Duration timeout);

	/**
	 * Asks the servers about themselves, if they are of a kind that can forget locks.
	 * Unlike the commands, this blocks.
	 * @param key the lock whose server is meant, or null for all servers
	 * @return what they say; by default nothing
	 * @throws StoreException if one gives no usable answer
	 */
	default List<StoreServer> servers(@Nullable LockKey key) {
		return List.of();
	}

	/**
	 * Tells when a grant was made, if tokens and the ends of grants both follow the
	 * server's clock.
	 * @param token first fencing token of the grant
	 * @return the time by that clock; by default nothing
	 */
	default Optional<Instant> grantedAt(long token) {
		return Optional.empty();
	}

}
