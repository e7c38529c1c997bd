package io.distributedlock.store.redis.protocol;

import java.util.ArrayList;
import java.util.List;

/**
 * How a server wants to be asked. Scripts do the same in every dialect; only the layout
 * of the keys is a matter on which all instances have to agree, and follows from what the
 * server is.
 *
 * @param layout how keys are named
 * @param declaresKeys whether scripts may only use keys that they are given: a script
 * that is not told a key that it seldom needs is quicker
 * @param clock how scripts learn the time
 */
public record RedisDialect(KeyLayout layout, boolean declaresKeys, ScriptClock clock) {

	/**
	 * Returns what Redis and Valkey understand without any restriction.
	 */
	public static RedisDialect common(KeyLayout layout) {
		return new RedisDialect(layout, false, ScriptClock.TIME);
	}

	public RedisDialect onShards() {
		return new RedisDialect(this.layout.onShards(), this.declaresKeys, this.clock);
	}

	public RedisDialect declaringKeys() {
		return new RedisDialect(this.layout, true, this.clock);
	}

	public RedisDialect with(ScriptClock other) {
		return new RedisDialect(this.layout, this.declaresKeys, other);
	}

	/**
	 * Says what the server does not permit, and what is done about it.
	 */
	public String reasons() {
		List<String> reasons = new ArrayList<>();
		if (this.layout.isCluster()) {
			reasons.add("the server has several shards, so the keys of a lock contain the hash tag of its bucket");
		}
		if (this.declaresKeys) {
			reasons.add("scripts declare every key that they may use");
		}
		switch (this.clock) {
			case REPLICATED -> reasons.add("scripts enable effects replication");
			case KEY -> reasons.add(
					"scripts may not run TIME, so they read the time from the key " + Ascii.text(this.layout.clock(0)));
			case TIME -> {
			}
		}
		return String.join("; ", reasons);
	}

	public ScriptText text(LockScript script) {
		return script.text(this.clock);
	}

	/**
	 * Adds the keys of a lock that most scripts need.
	 */
	public void addKeys(String id, List<byte[]> keys) {
		keys.add(this.layout.record(id));
		keys.add(this.layout.queue(id));
		keys.add(this.layout.entries(id));
		if (this.declaresKeys) {
			keys.add(this.layout.shares(id));
			keys.add(this.layout.owners(id));
		}
	}

	/**
	 * Adds the keys of one operation of the lease script: where it may, it finds all but
	 * the record itself, if it needs them.
	 */
	public void addLeaseKeys(String id, List<byte[]> keys) {
		if (this.layout.isCluster() || this.declaresKeys) {
			addKeys(id, keys);
		}
		else {
			keys.add(this.layout.record(id));
		}
	}

	/**
	 * Adds the keys that hold a lock. Redis rejects the script if it has only some of
	 * them during the migration of a slot.
	 * @param shared whether the lock is a read lock or a permit
	 */
	public void addRecordKeys(String id, boolean shared, List<byte[]> keys) {
		keys.add(this.layout.record(id));
		if (shared || this.declaresKeys) {
			keys.add(this.layout.shares(id));
			keys.add(this.layout.owners(id));
		}
	}

	/**
	 * Adds what {@code copies.lua} needs. In a Cluster, a renewal declares no further
	 * keys, so that it succeeds while its slot migrates.
	 */
	public void addCopies(LockScript script, int bucket, String instanceId, List<byte[]> keys, List<byte[]> arguments) {
		if (this.declaresKeys || !this.layout.isCluster() || !(script.renews() || script == LockScript.CHECK)) {
			keys.add(this.layout.ofBucket(bucket, "copies"));
			keys.add(this.layout.ofBucket(bucket, "expiries"));
		}
		arguments.add(this.layout.ofBucket(bucket, " " + instanceId));
	}

	/**
	 * Adds what a script needs besides the keys that it knows of.
	 */
	public void complete(LockScript script, int bucket, List<byte[]> keys) {
		if (text(script).needsClockKey()) {
			keys.add(this.layout.clock(bucket));
		}
	}

}
