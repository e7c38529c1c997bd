package io.distributedlock.store.redis.client;

import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

import org.jspecify.annotations.Nullable;

/**
 * The address that each host name of a store had last (rule R18). The name of a stopped
 * container does not resolve, and the JVM repeats that failure for longer than the pause
 * after a restart. The monitor guards the map.
 */
public final class LastAddresses {

	/** The names of a Cluster's nodes can change, so the oldest are discarded. */
	static final int CAPACITY = 1024;

	private final SequencedMap<String, InetAddress> addresses = new LinkedHashMap<>();

	synchronized void resolved(String host, InetAddress address) {
		this.addresses.putLast(host, address);
		if (this.addresses.size() > CAPACITY) {
			this.addresses.pollFirstEntry();
		}
	}

	synchronized @Nullable InetAddress of(String host) {
		return this.addresses.get(host);
	}

}
