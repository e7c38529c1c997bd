package io.distributedlock.boot.autoconfigure.incident;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

import io.distributedlock.LockInspector;
import io.distributedlock.LockInspector.StoreServer;
import io.distributedlock.LockListener;
import io.distributedlock.LockStoreException;
import io.distributedlock.boot.autoconfigure.monitoring.Background;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the servers of the stores said of themselves in the last hour, once a minute.
 * Their counters only tell that something happened at some time; that it happened now
 * takes an earlier reading.
 */
public final class ServerHistory implements LockListener, AutoCloseable {

	private static final Logger logger = LoggerFactory.getLogger(ServerHistory.class);

	private static final int READINGS = 60;

	/** By store, oldest first. Only the one thread writes. */
	private final Map<String, List<Reading>> readings = new ConcurrentHashMap<>();

	private final Background background = new Background("servers");

	ServerHistory() {
	}

	@Override
	public void onStart(LockInspector inspector) {
		this.background.every(Duration.ofMinutes(1),
				() -> inspector.stores().forEach((store) -> read(inspector, store)));
	}

	private void read(LockInspector inspector, String store) {
		try {
			List<StoreServer> servers = inspector.servers(store, null);
			List<Reading> known = this.readings.computeIfAbsent(store, (name) -> new CopyOnWriteArrayList<>());
			known.add(new Reading(System.nanoTime(), servers));
			if (known.size() > READINGS) {
				known.remove(0);
			}
		}
		catch (LockStoreException ex) {
			logger.debug("Failed to query the servers of store '{}'. Retrying in one minute.", store, ex);
		}
	}

	/**
	 * Returns the latest reading of some age, or else the oldest that there is.
	 */
	public Optional<Reading> before(String store, Duration age) {
		return this.readings.getOrDefault(store, List.of())
			.stream()
			.reduce((older, newer) -> (newer.age().compareTo(age) >= 0) ? newer : older);
	}

	@Override
	public void close() {
		this.background.close();
	}

	/**
	 * What the servers of one store said at one moment.
	 *
	 * @param takenAt by {@link System#nanoTime()}
	 * @param servers their answers
	 */
	public record Reading(long takenAt, List<StoreServer> servers) {

		public Duration age() {
			return Duration.ofNanos(System.nanoTime() - this.takenAt);
		}

		/** Only a Redis Cluster reports several servers. */
		boolean isOfCluster() {
			return this.servers.size() > 1;
		}

		/** Returns what the same run of a server said then. */
		public Optional<StoreServer> of(StoreServer now) {
			return this.servers.stream().filter((then) -> then.id().equals(now.id())).findFirst();
		}

		/** Tells whether a server was started after this reading. */
		public boolean precedesStartOf(StoreServer now) {
			// Uptime is the difference of two times in whole seconds.
			return of(now).isEmpty() && now.uptime().compareTo(age().plusSeconds(1)) <= 0;
		}

	}

}
