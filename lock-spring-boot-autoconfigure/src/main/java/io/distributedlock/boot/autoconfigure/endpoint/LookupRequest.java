package io.distributedlock.boot.autoconfigure.endpoint;

import io.distributedlock.LockKey;

/**
 * The lookup on the incident page. A link sends an id, and the form sends a name and a
 * key as they were typed. A missing value is empty.
 *
 * @param id the id of the lock
 * @param name the lock name
 * @param key the key, with one part on each line, or the hash of a long key
 */
record LookupRequest(String id, String name, String key) {

	static final LookupRequest NONE = new LookupRequest("", "", "");

	/**
	 * Returns the requested key.
	 * @throws IllegalArgumentException if no lock can have this key
	 */
	LockKey toKey() {
		if (!this.id.isEmpty()) {
			return RequestedKeys.ofId(this.id);
		}
		return RequestedKeys.isHash(this.key.strip()) ? RequestedKeys.ofHash(this.name, this.key.strip())
				: LockKey.of(this.name, this.key.lines().filter((part) -> !part.isBlank()).toArray());
	}

}
