package io.distributedlock.store.redis.sentinel;

import org.jspecify.annotations.Nullable;

/**
 * The result of a query of a server that a Sentinel names.
 *
 * @param role its role
 * @param id identifies the server under all its names; null if unknown
 */
record ServerStatus(Role role, @Nullable String id) {

	static final ServerStatus UNREACHABLE = new ServerStatus(Role.UNREACHABLE, null);

	enum Role {

		PRIMARY, REPLICA, UNREACHABLE

	}

}
