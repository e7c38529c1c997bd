package io.distributedlock.compatibility;

import java.util.List;

import io.distributedlock.LockMode;
import io.distributedlock.LockRequest;

/**
 * How a lock is held, and on which keys.
 */
enum Kind {

	PLAIN("plain"), FAIR("fair"), READ("shared"), WRITE("shared"), PERMIT("permits");

	static final int PERMITS = 3;

	static final int KEYS = 2;

	private final String name;

	Kind(String name) {
		this.name = name;
	}

	LockRequest request(int key) {
		LockRequest request = LockRequest.of(this.name, key);
		return switch (this) {
			case PLAIN, WRITE -> request;
			case FAIR -> request.withFair(true);
			case READ -> request.withMode(LockMode.READ);
			case PERMIT -> request.withPermits(PERMITS);
		};
	}

	/**
	 * Tells whether a key may be held so beside those that hold it already.
	 */
	boolean goesWith(List<Hold> others) {
		return switch (this) {
			case PLAIN, FAIR, WRITE -> others.isEmpty();
			case READ -> others.stream().allMatch((other) -> other.kind() == READ);
			case PERMIT -> others.size() < PERMITS;
		};
	}

}
