package io.distributedlock.benchmarks.client;

import java.time.Duration;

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
	 * Connects a new instance to a server on the loopback interface.
	 */
	static FleetInstance connect(Group group, Library library, int port, String prefix) {
		Endpoint endpoint = new Endpoint(group, Client.LETTUCE, port, prefix, Endpoint.FLEET_JDBC_CONNECTIONS);
		return switch (library) {
			case OURS, RELEASE -> new OurClient(library, endpoint);
			case REDISSON -> RedissonLocks.forFleet(endpoint);
			case NATIVE -> new DatabaseLocks(endpoint);
			case SPRING_INTEGRATION -> {
				LockRegistry<?> registry = PeerClients.registry(endpoint);
				yield (key, kind, waitTime, section) -> PeerClients.tryRun(registry.obtain(key), waitTime, section);
			}
			default -> throw new IllegalArgumentException(library + " does not take part in a fleet");
		};
	}

}
