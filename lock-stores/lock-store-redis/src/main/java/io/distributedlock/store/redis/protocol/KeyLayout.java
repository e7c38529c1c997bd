package io.distributedlock.store.redis.protocol;

import java.util.Arrays;

/**
 * How locks are named in Redis. The type of a key comes before the user's part, so that
 * no lock can be named like the queue of another.
 * <p>
 * In a cluster, whether the client knows of it or a proxy stands before it, all keys of a
 * lock carry the tag of its bucket and so live on one node, with one token mark for each
 * bucket. Instances of all versions have to agree on this.
 */
public final class KeyLayout {

	/** Number of buckets of a cluster. */
	static final int BUCKETS = 1024;

	private final String prefix;

	private final boolean cluster;

	/** The mark of each bucket. Every acquisition sends it. */
	private final byte[][] marks;

	private final byte[][] servers;

	/**
	 * Makes the layout.
	 * @param prefix what all keys and channels begin with
	 * @param cluster whether keys are spread over a cluster
	 */
	public KeyLayout(String prefix, boolean cluster) {
		if (prefix.isEmpty() || !prefix.chars().allMatch((c) -> c > ' ' && c < 127 && "{}*?[]\\".indexOf(c) < 0)) {
			throw new IllegalArgumentException("The Redis key prefix '" + prefix
					+ "' is not valid. Use ASCII characters other than spaces and {}*?[]\\, such as \"lock:\".");
		}
		this.prefix = prefix;
		this.cluster = cluster;
		this.marks = new byte[buckets()][];
		Arrays.setAll(this.marks, (bucket) -> key(bucket, "mark", ""));
		this.servers = new byte[buckets()][];
		Arrays.setAll(this.servers, (bucket) -> key(bucket, "server", ""));
	}

	public boolean isCluster() {
		return this.cluster;
	}

	/**
	 * Returns the layout for servers that spread keys, with the same prefix.
	 */
	KeyLayout onShards() {
		return this.cluster ? this : other();
	}

	/**
	 * Returns the layout of those that take the server for the other kind.
	 */
	public KeyLayout other() {
		return new KeyLayout(this.prefix, !this.cluster);
	}

	/**
	 * Returns the bucket of a lock, 0 outside of a cluster.
	 */
	public int bucket(String id) {
		if (!this.cluster) {
			return 0;
		}
		int hash = id.hashCode();
		return (hash ^ (hash >>> 16) ^ (hash >>> 8)) & (BUCKETS - 1);
	}

	/**
	 * Returns how many buckets there are.
	 */
	public int buckets() {
		return this.cluster ? BUCKETS : 1;
	}

	public byte[] record(String id) {
		return key(bucket(id), "l:", id);
	}

	byte[] queue(String id) {
		return key(bucket(id), "q:", id);
	}

	byte[] entries(String id) {
		return key(bucket(id), "e:", id);
	}

	/**
	 * Returns where it is kept how long each share of a lock lasts.
	 */
	public byte[] shares(String id) {
		return key(bucket(id), "h:", id);
	}

	/**
	 * Returns where it is kept whose the shares of a lock are.
	 */
	public byte[] owners(String id) {
		return key(bucket(id), "o:", id);
	}

	/**
	 * Returns the key of the time at which a kept period of a lock was last cleared.
	 */
	public byte[] cleared(String id) {
		return key(bucket(id), "c:", id);
	}

	/**
	 * Returns the key of the highest fencing token. The array must not be modified.
	 */
	public byte[] mark(int bucket) {
		return this.marks[bucket];
	}

	/**
	 * Returns the key that identifies the primary. The array must not be modified.
	 */
	public byte[] server(int bucket) {
		return this.servers[bucket];
	}

	/**
	 * Returns a key that belongs to a bucket as a whole.
	 */
	byte[] ofBucket(int bucket, String name) {
		return key(bucket, name, "");
	}

	/**
	 * Returns the key by which scripts tell the time, where they cannot ask for it.
	 */
	byte[] clock(int bucket) {
		return key(bucket, "clock", "");
	}

	/**
	 * Names the marks, for messages.
	 */
	public String markName() {
		return this.cluster ? this.prefix + "{b...}:mark" : this.prefix + "mark";
	}

	/**
	 * Returns where, counted from 1, the id begins in {@link #record} of it.
	 */
	public byte[] idOffset(int bucket) {
		return Ascii.bytes(Integer.toString(key(bucket, "l:", "").length + 1));
	}

	/**
	 * Returns what the channels of all instances begin with.
	 */
	public String channels() {
		return this.prefix + "i:";
	}

	public byte[] channel(String instance) {
		return Ascii.bytes(channels() + instance);
	}

	private byte[] key(int bucket, String type, String id) {
		int tag = this.cluster ? "{b}:".length() + Ascii.digits(bucket) : 0;
		byte[] key = new byte[this.prefix.length() + tag + type.length() + id.length()];
		int at = Ascii.put(key, 0, this.prefix);
		if (this.cluster) {
			at = Ascii.put(key, Ascii.put(key, Ascii.put(key, at, "{b"), bucket), "}:");
		}
		Ascii.put(key, Ascii.put(key, at, type), id);
		return key;
	}

}
