package io.distributedlock.boot.autoconfigure.endpoint;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

import io.distributedlock.LockInspector;
import io.distributedlock.LockInspector.HeldLock;
import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockInspector.WaitedLock;
import io.distributedlock.LockKey;
import io.distributedlock.LockStoreException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Selects, for one request, the store of a lock: the first one with the strongest
 * {@link Match}.
 */
final class LockSearch {

	private static final Logger logger = LoggerFactory.getLogger(LocksEndpoint.class);

	private static final Set<StoredLock.State> HELD_STATES = Set.of(StoredLock.State.HELD, StoredLock.State.SHARED);

	private final LockInspector inspector;

	private final @Nullable Long token;

	private final List<HeldLock> held;

	private final List<WaitedLock> waiting;

	private final List<String> unavailable = new ArrayList<>();

	/**
	 * Creates a search.
	 * @param token the fencing token of a force release, or null for a query
	 */
	LockSearch(LockInspector inspector, @Nullable Long token) {
		this.inspector = inspector;
		this.token = token;
		this.held = inspector.held();
		this.waiting = inspector.waiting();
	}

	/**
	 * Finds the lock.
	 * @throws IllegalArgumentException if there is no such store
	 */
	Found find(LockKey requested, @Nullable String store) {
		// The key of a local caller also has the parts that a hashed id omits.
		LockKey key = Stream.concat(this.held.stream().map(HeldLock::key), this.waiting.stream().map(WaitedLock::key))
			.filter(requested::equals)
			.findFirst()
			.orElse(requested);
		List<String> stores = stores(store);
		return (stores.size() == 1) ? new Found(key, stores.getFirst(), true) : strongest(key, stores);
	}

	private Found strongest(LockKey key, List<String> stores) {
		String best = null;
		Match strongest = Match.NONE;
		Match sufficient = (this.token != null) ? Match.TOKEN : Match.HELD;
		for (String store : localFirst(stores, key)) {
			Match match = match(key, store);
			if (match.compareTo(sufficient) >= 0) {
				return new Found(key, store, true);
			}
			if (match.compareTo(strongest) > 0) {
				strongest = match;
				best = store;
			}
		}
		boolean certain = this.unavailable.isEmpty();
		return new Found(key, (best != null) ? best : (certain ? stores : this.unavailable).getFirst(), certain);
	}

	private List<String> stores(@Nullable String store) {
		if (this.inspector instanceof UnavailableInspector) {
			return List.of((store != null) ? store : "default");
		}
		List<String> stores = this.inspector.stores();
		if (store != null && !stores.contains(store)) {
			throw new IllegalArgumentException(
					"There is no store '" + store + "'. Use one of " + stores + ", or omit the 'store' parameter.");
		}
		return (store != null) ? List.of(store) : stores;
	}

	private List<String> localFirst(List<String> stores, LockKey key) {
		return Stream.concat(stores.stream().filter((store) -> localMatch(key, store) != Match.NONE), stores.stream())
			.distinct()
			.toList();
	}

	private Match match(LockKey key, String store) {
		Match local = localMatch(key, store);
		if (local == Match.TOKEN || (local == Match.HELD && this.token == null)) {
			return local;
		}
		try {
			Match stored = this.inspector.find(key, store).map(this::storedMatch).orElse(Match.NONE);
			return (stored.compareTo(local) > 0) ? stored : local;
		}
		catch (LockStoreException ex) {
			this.unavailable.add(store);
		}
		catch (IllegalArgumentException ex) {
			logger.debug("Store '{}' does not support queries for individual locks", store, ex);
		}
		return local;
	}

	private Match localMatch(LockKey key, String store) {
		List<HeldLock> leases = this.held.stream()
			.filter((lock) -> lock.key().equals(key) && lock.store().equals(store))
			.toList();
		if (leases.stream().anyMatch((lock) -> hasToken(lock.fencingToken(), lock.fencingToken()))) {
			return Match.TOKEN;
		}
		boolean awaited = this.waiting.stream()
			.anyMatch((lock) -> lock.key().equals(key) && lock.store().equals(store));
		// A waiting caller is evidence enough for a query, but not for a release.
		return (!leases.isEmpty() || (awaited && this.token == null)) ? Match.HELD
				: (awaited ? Match.IN_USE : Match.NONE);
	}

	private Match storedMatch(StoredLock lock) {
		if (HELD_STATES.contains(lock.state())) {
			boolean hasToken = hasToken(lock.firstToken(), lock.lastToken())
					|| lock.shares().stream().anyMatch((share) -> hasToken(share.token(), share.token()));
			return hasToken ? Match.TOKEN : Match.HELD;
		}
		return (lock.state() != StoredLock.State.FREE || !lock.queue().isEmpty()) ? Match.IN_USE : Match.NONE;
	}

	private boolean hasToken(long first, long last) {
		return this.token != null && this.token >= first && this.token <= last;
	}

	/**
	 * How strongly a lock matches the request, weakest first.
	 */
	private enum Match {

		NONE, IN_USE, HELD, TOKEN

	}

	/**
	 * The selected lock.
	 *
	 * @param key its key
	 * @param store the name of its store
	 * @param certain false if a store was unavailable that may have a stronger match
	 */
	record Found(LockKey key, String store, boolean certain) {
	}

}
