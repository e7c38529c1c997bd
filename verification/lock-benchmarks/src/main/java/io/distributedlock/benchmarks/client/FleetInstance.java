package io.distributedlock.benchmarks.client;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

import io.distributedlock.benchmarks.plan.Contender.Client;
import io.distributedlock.benchmarks.plan.FleetLock;
import io.distributedlock.benchmarks.plan.Group;
import io.distributedlock.benchmarks.plan.Library;

import org.springframework.integration.support.locks.LockRegistry;

/**
 * One instance of a fleet, with its own client or pool. It is thread-safe, and lives as
 * long as its JVM.
 */
public interface FleetInstance {

	/** The default wait time of this library. */
	Duration WAIT_TIME = Duration.ofSeconds(3);

	/** The wait time if calls arrive at a fixed rate. */
	Duration RUSH_WAIT_TIME = Duration.ofMillis(200);

	/**
	 * Acquires a lock, runs the critical section, and releases the lock.
	 * @return {@code false} if the lock was not acquired within the wait time
	 */
	boolean tryRun(String key, FleetLock kind, Duration waitTime, Runnable section) throws InterruptedException;

	/**
	 * Acquires several locks in the given order within one wait time, runs the critical
	 * section, and releases the locks.
	 * @return {@code false} if a lock was not acquired within the wait time
	 */
	default boolean tryRunAll(List<String> keys, FleetLock kind, Duration waitTime, Runnable section)
			throws InterruptedException {
		if (keys.size() == 1) {
			return tryRun(keys.get(0), kind, waitTime, section);
		}
		long deadline = System.nanoTime() + waitTime.toNanos();
		AtomicBoolean ran = new AtomicBoolean();
		tryRun(keys.get(0), kind, waitTime, () -> {
			try {
				Duration left = Duration.ofNanos(Math.max(0, deadline - System.nanoTime()));
				ran.set(tryRunAll(keys.subList(1, keys.size()), kind, left, section));
			}
			catch (InterruptedException ex) {
				Thread.currentThread().interrupt();
			}
		});
		return ran.get();
	}

	/**
	 * Connects a new instance to a server on the loopback interface.
	 */
	static FleetInstance connect(Group group, Library library, int port, String prefix) {
		Endpoint endpoint = new Endpoint(group, Client.LETTUCE, port, prefix, Endpoint.FLEET_JDBC_CONNECTIONS);
		return switch (library) {
			case OURS, RELEASE -> new OurClient(library, endpoint);
			case REDISSON -> RedissonLocks.forFleet(endpoint);
			case CURATOR -> CuratorLocks.forFleet(endpoint);
			case NATIVE -> new DatabaseLocks(endpoint);
			case SPRING_INTEGRATION -> {
				LockRegistry<?> registry = PeerClients.registry(endpoint);
				yield (key, kind, waitTime, section) -> PeerClients.tryRun(registry.obtain(key), waitTime, section);
			}
			default -> throw new IllegalArgumentException(library + " does not take part in a fleet");
		};
	}

}
