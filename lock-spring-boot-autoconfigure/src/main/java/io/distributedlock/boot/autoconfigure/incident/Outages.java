package io.distributedlock.boot.autoconfigure.incident;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

import io.distributedlock.LockInspector;
import io.distributedlock.LockKey;
import io.distributedlock.LockStoreException;
import io.distributedlock.boot.autoconfigure.monitoring.Background;
import io.distributedlock.hook.StoreActivity;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.BusyPoolException;
import io.distributedlock.spi.internal.StorePausedException;
import org.jspecify.annotations.Nullable;

/**
 * Records the latest outages of each store. The engine only knows a current outage, and
 * only if a lock command has failed, so {@link #check} also queries the stores.
 * <p>
 * The monitor guards the lists, and is never held during a query.
 */
public final class Outages implements AutoCloseable {

	private static final int KEPT_PER_STORE = 3;

	private static final Duration INTERVAL = Duration.ofMillis(500);

	private static final LockKey PROBE = LockKey.of("distributed-lock-probe");

	private static final String UNKNOWN_ERROR = "The LockStoreException of a caller contains the error.";

	private final Background background = new Background("outages");

	/** By store, oldest first. Only the last one can be ongoing. */
	private final Map<String, List<Outage>> outages = new HashMap<>();

	/** Starts to record. A store is queried only to detect the end of its outage. */
	public void start(LockInspector inspector) {
		this.background.every(INTERVAL,
				() -> inspector.storeActivity()
					.stream()
					.filter((activity) -> activity.outage() != null || hasOngoingOutage(activity.store()))
					.forEach((activity) -> check(inspector, activity)));
	}

	/**
	 * Checks a store, and blocks for at most the command timeout.
	 * @return the ongoing outage, or null if the store is available
	 */
	public @Nullable Outage check(LockInspector inspector, StoreActivity activity) {
		String store = activity.store();
		Instant now = Instant.now();
		Duration known = activity.outage();
		String error = (known != null) ? Objects.requireNonNullElse(activity.lastError(), UNKNOWN_ERROR)
				: query(inspector, store);
		if (error == null) {
			available(store);
			return null;
		}
		return unavailable(store, (known != null) ? now.minus(known) : now, error);
	}

	/** Returns the error of an outage, or null if there is no evidence of one. */
	private static @Nullable String query(LockInspector inspector, String store) {
		try {
			inspector.find(PROBE, store);
			return null;
		}
		catch (LockStoreException ex) {
			return (ex.getCause() instanceof StoreException cause && isOutage(cause))
					? String.valueOf(cause.getMessage()) : null;
		}
		catch (IllegalArgumentException queriesNotSupported) {
			return null;
		}
	}

	private static boolean isOutage(StoreException failure) {
		return failure.isRetryable()
				&& !(failure instanceof BusyPoolException || failure instanceof StorePausedException);
	}

	private synchronized Outage unavailable(String store, Instant since, String error) {
		List<Outage> known = this.outages.computeIfAbsent(store, (name) -> new ArrayList<>());
		boolean continued = !known.isEmpty() && !known.getLast().endedBefore(since);
		Outage outage = new Outage(store, continued ? known.removeLast().start() : since, null, error);
		known.add(outage);
		if (known.size() > KEPT_PER_STORE) {
			known.removeFirst();
		}
		return outage;
	}

	private synchronized void available(String store) {
		this.outages.getOrDefault(store, new ArrayList<>())
			.replaceAll((outage) -> outage.isOngoing()
					? new Outage(store, outage.start(), Instant.now(), outage.error()) : outage);
	}

	private boolean hasOngoingOutage(String store) {
		return recent().stream().anyMatch((outage) -> outage.store().equals(store) && outage.isOngoing());
	}

	/** Returns the recorded outages, newest first. */
	public synchronized List<Outage> recent() {
		return this.outages.values()
			.stream()
			.flatMap(List::stream)
			.sorted(Comparator.comparing(Outage::start).reversed())
			.toList();
	}

	@Override
	public void close() {
		this.background.close();
	}

	/**
	 * A period in which this instance could not use a store.
	 *
	 * @param store the name of the store
	 * @param start when the first failed command was sent
	 * @param end when the store responded again, or null if the outage is ongoing
	 * @param error the latest error
	 */
	public record Outage(String store, Instant start, @Nullable Instant end, String error) {

		boolean isOngoing() {
			return this.end == null;
		}

		boolean endedBefore(Instant time) {
			return this.end != null && this.end.isBefore(time);
		}

	}

}
