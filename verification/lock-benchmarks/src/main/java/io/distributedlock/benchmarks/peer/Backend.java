package io.distributedlock.benchmarks.peer;

/**
 * The kind of server that keeps a peer's locks.
 */
public enum Backend {

	/** Redis. */
	REDIS("Redis"),

	/** Redis with a replica. */
	REDIS_REPLICATED("Redis with a replica"),

	/** Five Redis servers that know nothing of each other. */
	REDIS_FIVE("Five Redis servers"),

	/** PostgreSQL. */
	POSTGRES("PostgreSQL"),

	/** etcd. */
	ETCD("etcd"),

	/** ZooKeeper. */
	ZOOKEEPER("ZooKeeper"),

	/** None: locks are in the memory of one JVM. */
	MEMORY("In memory");

	private final String title;

	Backend(String title) {
		this.title = title;
	}

	/**
	 * Returns what it is called in tables.
	 * @return the title
	 */
	public String title() {
		return this.title;
	}

}
