package io.distributedlock.store.redis.dispatch;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import io.distributedlock.store.redis.client.RedisTransport;
import io.distributedlock.store.redis.primary.Primaries;
import io.distributedlock.store.redis.primary.Primary;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.protocol.ScriptText;
import org.jspecify.annotations.Nullable;

/**
 * Selects the call that sends the source of a script to a server that lacks it. After a
 * restart, all calls in flight fail with {@code NOSCRIPT}. A source has up to 23 KB, so
 * sending it with each of them could delay the restoration of locks beyond the pause
 * (rule R18).
 * <p>
 * A race between threads only changes how often a source is sent.
 */
final class ScriptUploads {

	private final Map<ScriptText, Upload> latest = new ConcurrentHashMap<>();

	private final Primaries primaries;

	private final RedisTransport transport;

	ScriptUploads(Primaries primaries, RedisTransport transport) {
		this.primaries = primaries;
		this.transport = transport;
	}

	/**
	 * Returns whether a call that has failed with {@code NOSCRIPT} must send the source,
	 * because no other call has sent it to that server since this one began. A
	 * restoration always sends it, because it may have no time for a third attempt.
	 */
	boolean claim(ScriptText text, int bucket, long sentAt, long now) {
		Primary primary = this.primaries.of(bucket);
		Upload upload = this.latest.get(text);
		boolean uploaded = upload != null && upload.time() - sentAt >= 0 && isSameServer(upload.primary(), primary);
		if (uploaded && text.script() != LockScript.RECOVER) {
			return false;
		}
		this.latest.put(text, new Upload(primary, now));
		return true;
	}

	private boolean isSameServer(@Nullable Primary first, @Nullable Primary second) {
		return !this.transport.cluster() || (first != null && first == second);
	}

	private record Upload(@Nullable Primary primary, long time) {
	}

}
