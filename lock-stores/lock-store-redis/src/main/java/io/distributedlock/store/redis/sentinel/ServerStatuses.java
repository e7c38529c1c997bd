package io.distributedlock.store.redis.sentinel;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

import io.distributedlock.store.redis.sentinel.ServerStatus.Role;

import org.springframework.data.redis.connection.RedisNode;

/**
 * The latest status of each server about which the Sentinels disagree. Not thread-safe.
 */
final class ServerStatuses {

	/** A restart or a few timeouts must not move the locks. */
	static final Duration FAILURE_PERIOD = Duration.ofSeconds(5);

	private final Map<RedisNode, Observation> observations = new HashMap<>();

	void put(RedisNode server, ServerStatus status, long now) {
		Observation last = this.observations.get(server);
		long failingSince = now;
		if (last != null && last.status().role() != Role.PRIMARY && status.role() != Role.PRIMARY) {
			failingSince = last.failingSince();
		}
		this.observations.put(server, new Observation(status, failingSince, now));
	}

	void retain(Set<RedisNode> servers) {
		this.observations.keySet().retainAll(servers);
	}

	/** A server may have recovered while it was not queried. */
	void discardOutdated(long now) {
		this.observations.values().removeIf((last) -> now - last.at() >= FAILURE_PERIOD.toNanos());
	}

	boolean containsAll(Set<RedisNode> servers) {
		return this.observations.keySet().containsAll(servers);
	}

	/** Returns a value that is equal for all names of one server. */
	Object identity(RedisNode server) {
		Observation last = this.observations.get(server);
		String id = (last != null) ? last.status().id() : null;
		return (id != null) ? id : server;
	}

	boolean areSame(RedisNode server, RedisNode other) {
		return server.equals(other) || identity(server).equals(identity(other));
	}

	boolean isWorking(RedisNode server) {
		return hasRole(server, Role.PRIMARY);
	}

	/**
	 * Returns whether a server has been unreachable or a replica for the whole period.
	 */
	boolean hasFailed(RedisNode server) {
		Observation last = this.observations.get(server);
		return last != null && last.at() - last.failingSince() >= FAILURE_PERIOD.toNanos();
	}

	boolean isDemoted(RedisNode server) {
		return hasRole(server, Role.REPLICA) && hasFailed(server);
	}

	private boolean hasRole(RedisNode server, Role role) {
		Observation last = this.observations.get(server);
		return last != null && last.status().role() == role;
	}

	/** For a working primary, both times are equal. */
	private record Observation(ServerStatus status, long failingSince, long at) {
	}

}
