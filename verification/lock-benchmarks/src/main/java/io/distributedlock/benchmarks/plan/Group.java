package io.distributedlock.benchmarks.plan;

import java.util.Locale;

/**
 * Scenarios that share a server and the JVMs of their contenders.
 */
public enum Group {

	/** The programmatic API of each library on Redis. */
	REDIS(2),

	/** An annotated method in a Spring Boot application on Redis. */
	ANNOTATION(2),

	/** The programmatic API on PostgreSQL. */
	POSTGRES(16),

	/** The programmatic API on etcd. */
	ETCD(16),

	/** The programmatic API on ZooKeeper. */
	ZOOKEEPER(16);

	private final int warmUpThreads;

	Group(int warmUpThreads) {
		this.warmUpThreads = warmUpThreads;
	}

	/**
	 * Returns the load that warms up a new JVM. Many threads would take the processors
	 * from the compiler, but a server that writes to disk needs many threads to reach the
	 * compiler's thresholds.
	 */
	public Load warmUp() {
		return new Load(Load.Kind.NEW_KEYS, this.warmUpThreads, 0);
	}

	/**
	 * Returns the name on the command line.
	 */
	public String id() {
		return name().toLowerCase(Locale.ROOT);
	}

}
