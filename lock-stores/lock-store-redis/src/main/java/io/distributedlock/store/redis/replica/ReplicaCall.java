package io.distributedlock.store.redis.replica;

import java.util.List;

import io.distributedlock.store.redis.client.RedisTransport;
import io.distributedlock.store.redis.protocol.ScriptText;

/**
 * A script call whose grants have to reach replicas.
 *
 * @param script which script
 * @param withSource whether to send its text
 * @param keys its keys
 * @param arguments its arguments
 * @param asking whether its slot is just arriving at the node that it goes to
 * @param redirects how often it has been redirected or repeated
 * @param answer takes what the script and the replicas say
 */
record ReplicaCall(ScriptText script, boolean withSource, List<byte[]> keys, List<byte[]> arguments, boolean asking,
		int redirects, RedisTransport.ReplicatedAnswer answer) {

	/**
	 * Tells whether it keeps grants alive. Such calls have connections of their own: they
	 * must not stand in line behind those that want grants, each of which may wait for
	 * replicas for as long as it is allowed to.
	 */
	boolean renews() {
		return this.script.script().renews();
	}

	byte[] key() {
		return this.keys.get(0);
	}

	ReplicaCall redirected(boolean ask) {
		return new ReplicaCall(this.script, this.withSource, this.keys, this.arguments, ask, this.redirects + 1,
				this.answer);
	}

}
