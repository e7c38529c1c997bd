package io.distributedlock.benchmarks.client;

import java.util.List;

import io.distributedlock.benchmarks.plan.Contender;
import io.distributedlock.benchmarks.plan.Group;

/**
 * The locks of one contender in one JVM. A client is thread-safe, and lives as long as
 * its JVM.
 */
public interface LockClient {

	/**
	 * Acquires a lock, runs the critical section, and releases the lock.
	 * @return {@code false} if the lock was held and the library cannot wait
	 */
	boolean run(String key, Runnable section) throws Exception;

	/**
	 * Runs the critical section as a job does, which does not wait for the lock, and
	 * keeps it for a minimum time.
	 * @return {@code false} if the lock was held
	 */
	default boolean runJob(String key, Runnable section) {
		throw new UnsupportedOperationException("This library has no minimum hold time");
	}

	/**
	 * Lets another instance hold locks until the JVM exits.
	 */
	default void holdElsewhere(List<String> keys) {
		throw new UnsupportedOperationException("This library takes no part in the scenarios of jobs");
	}

	/**
	 * Runs the critical section under a lock that is granted in the order of arrival.
	 */
	default void runFair(String key, Runnable section) {
		throw new UnsupportedOperationException("This library has no fair lock");
	}

	/**
	 * Runs the critical section under two locks, whose keys are in ascending order.
	 */
	default void runWithBoth(String first, String second, Runnable section) {
		throw new UnsupportedOperationException("This library cannot acquire two locks in one call");
	}

	/**
	 * Waits until the server has released a key, if the library releases in the
	 * background. The time is added to the turn.
	 */
	default void awaitRelease(String key) {
	}

	/**
	 * Removes data that the server would otherwise remove during the turn of another
	 * contender. The time is not added to the turn.
	 */
	default void cleanUp() throws Exception {
	}

	/**
	 * Connects a contender to a server on the loopback interface.
	 * @param prefix letters and digits that separate its keys from those of the others
	 */
	static LockClient connect(Group group, Contender contender, int port, String prefix) throws Exception {
		Endpoint endpoint = new Endpoint(group, contender.client(), port, prefix, Endpoint.JDBC_CONNECTIONS);
		if (group == Group.ANNOTATION) {
			return AnnotationClients.start(contender.library(), endpoint);
		}
		return switch (contender.library()) {
			case OURS, BACKGROUND, RELEASE -> new OurClient(contender.library(), endpoint);
			case REDISSON -> new RedissonLocks(endpoint);
			case SPRING_INTEGRATION -> PeerClients.springIntegration(endpoint);
			case SHEDLOCK -> PeerClients.shedLock(endpoint);
			case LOCK4J -> PeerClients.lock4j(endpoint);
			case JETCD -> new JetcdLocks(endpoint);
			case CURATOR -> new CuratorLocks(endpoint);
			case RAW -> RawClients.connect(endpoint);
			case NATIVE -> throw new IllegalArgumentException("The database's own lock takes part only in fleets");
		};
	}

}
