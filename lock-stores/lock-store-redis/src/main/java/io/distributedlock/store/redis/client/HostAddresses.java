package io.distributedlock.store.redis.client;

import java.net.InetAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

import org.jspecify.annotations.Nullable;

/**
 * Decides from successive lookups whether a host name has moved (rule R16). Some names
 * rotate among several addresses, so a change to addresses that were seen recently must
 * last before it is followed. Not thread-safe.
 */
final class HostAddresses {

	static final Duration ROTATION_DELAY = Duration.ofSeconds(30);

	static final Duration MEMORY = Duration.ofMinutes(10);

	private final Map<InetAddress, Long> lastSeen = new HashMap<>();

	/** The addresses that the current connections may use. */
	private Set<InetAddress> connected = Set.of();

	/** The result of the latest successful lookup. */
	private Set<InetAddress> latest = Set.of();

	/** Since when one of those addresses is missing, or null. */
	private @Nullable Long missingSince;

	/** Whether an address that was not seen recently has appeared since then. */
	private boolean newAddress;

	/**
	 * Processes the result of a lookup.
	 * @param resolved the addresses, or none if the lookup has failed
	 * @param now the value of {@link System#nanoTime()}
	 * @return whether the connections should be replaced
	 */
	boolean hasMoved(Set<InetAddress> resolved, long now) {
		if (resolved.isEmpty()) {
			// New connections then use an address of the latest successful lookup.
			this.connected = this.connected.isEmpty() ? this.latest : this.connected;
			return false;
		}
		this.latest = resolved;
		this.lastSeen.values().removeIf((seen) -> now - seen > MEMORY.toNanos());
		boolean unknown = !this.lastSeen.keySet().containsAll(resolved);
		resolved.forEach((address) -> this.lastSeen.put(address, now));
		if (resolved.containsAll(this.connected)) {
			reset(resolved);
			return false;
		}
		long since = (this.missingSince != null) ? this.missingSince : now;
		this.missingSince = since;
		this.newAddress |= unknown;
		return this.newAddress || now - since >= ROTATION_DELAY.toNanos();
	}

	/** The connections were replaced, so the next lookup shows their addresses. */
	void reconnected() {
		reset(Set.of());
	}

	private void reset(Set<InetAddress> addresses) {
		this.connected = addresses;
		this.missingSince = null;
		this.newAddress = false;
	}

}
