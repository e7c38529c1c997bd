package io.distributedlock.store.redis.primary;

/**
 * Counts the replicas of one primary that an acquisition waits for by default. A replica
 * counts from the moment it is online until it misses a timeout, and again when it has
 * acknowledged a probe.
 * <p>
 * All transitions hold the monitor, and keep {@code awaited} between 0 and
 * {@code online}. An outdated reply can only cause one more timeout or one more probe.
 */
final class OnlineReplicas {

	private volatile int online;

	private volatile int awaited;

	private volatile int most;

	synchronized void reported(int replicas) {
		this.awaited = Math.min(replicas, this.awaited + Math.max(0, replicas - this.online));
		this.online = replicas;
		this.most = Math.max(this.most, replicas);
	}

	synchronized void timedOut(int acknowledged) {
		this.awaited = Math.min(this.awaited, acknowledged);
	}

	synchronized void probed(int acknowledged) {
		this.awaited = Math.max(this.awaited, Math.min(this.online, acknowledged));
	}

	int online() {
		return this.online;
	}

	int awaited() {
		return this.awaited;
	}

	/**
	 * Returns whether fewer replicas acknowledge than the primary has had.
	 * @param knownElsewhere the number of replicas that the Sentinels know
	 */
	boolean hasLostReplicas(int knownElsewhere) {
		return this.awaited < Math.max(this.most, knownElsewhere);
	}

}
