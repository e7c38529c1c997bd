package io.distributedlock.benchmarks.plan;

import java.time.Duration;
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

	/** The programmatic API on MySQL. */
	MYSQL(16),

	/** The programmatic API on MariaDB. */
	MARIADB(16),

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
	 * from the compiler, but a network or a server that writes to disk needs many threads
	 * to reach the compiler's thresholds.
	 */
	public Load warmUp(Duration roundTrip) {
		return new Load(Load.Kind.NEW_KEYS, roundTrip.isZero() ? this.warmUpThreads : 16, 0);
	}

	/**
	 * Returns whether the server is a SQL database.
	 */
	public boolean isDatabase() {
		return this == POSTGRES || this == MYSQL || this == MARIADB;
	}

	/**
	 * Returns the URL of a database on the loopback interface.
	 */
	public String jdbcUrl(int port) {
		return switch (this) {
			case POSTGRES -> "jdbc:postgresql://127.0.0.1:" + port + "/postgres?user=postgres";
			case MYSQL -> "jdbc:mysql://127.0.0.1:" + port + "/locks?user=root&sslMode=DISABLED";
			case MARIADB -> "jdbc:mariadb://127.0.0.1:" + port + "/locks?user=root";
			default -> throw new IllegalStateException(id() + " is not a SQL database");
		};
	}

	/**
	 * Returns the name on the command line.
	 */
	public String id() {
		return name().toLowerCase(Locale.ROOT);
	}

}
