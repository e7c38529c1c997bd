package io.distributedlock.boot.autoconfigure.redlock;

import java.util.HashSet;
import java.util.List;

import io.distributedlock.boot.autoconfigure.diagnostics.LockStoreSetupException;
import io.distributedlock.boot.autoconfigure.server.RedisAddress;

/**
 * Parses and checks the addresses of the nodes.
 */
final class RedlockNode {

	private static final int LEAST = 3;

	private RedlockNode() {
	}

	/**
	 * Checks whether servers can be nodes of Redlock.
	 * @param texts where the nodes are
	 * @throws LockStoreSetupException if there are too few, or if one is named twice
	 */
	static void check(List<String> texts) {
		List<String> addresses = texts.stream().map(RedlockNode::parse).map(RedisAddress::hostAndPort).toList();
		if (addresses.size() < LEAST) {
			throw new LockStoreSetupException(
					"distributed-lock.redlock.nodes has only " + addresses.size() + " of the " + LEAST
							+ " required nodes.",
					"Specify three or five independent Redis servers."
							+ " To use a single server, remove the nodes and configure spring.data.redis.* instead.");
		}
		if (new HashSet<>(addresses).size() < addresses.size()) {
			throw new LockStoreSetupException(
					"distributed-lock.redlock.nodes lists a server twice, which would count its vote twice: "
							+ addresses + ".",
					"List each server once.");
		}
	}

	static RedisAddress parse(String text) {
		RedisAddress address = RedisAddress.parse(text);
		if (address == null) {
			// Does not repeat the value: it may hold a password.
			throw new IllegalArgumentException("distributed-lock.redlock.nodes contains an invalid entry."
					+ " Use host:port, or redis://host:port/database (rediss:// for TLS). Set the credentials in"
					+ " distributed-lock.redlock.username and distributed-lock.redlock.password.");
		}
		return address;
	}

}
