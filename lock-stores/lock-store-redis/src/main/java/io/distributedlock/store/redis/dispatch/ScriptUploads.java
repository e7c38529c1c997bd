package io.distributedlock.store.redis.dispatch;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.protocol.ScriptText;

/**
 * Selects the call that sends the source of a script to a server that lacks it. After a
 * restart, all calls in flight fail with {@code NOSCRIPT}. A source has up to 23 KB, so
 * sending it with each of them could delay the restoration of locks beyond the pause
 * (rule R18).
 * <p>
 * A race between threads only changes how often a source is sent.
 */
final class ScriptUploads {

	/** The time of the latest upload of each text. */
	private final Map<ScriptText, Long> uploads = new ConcurrentHashMap<>();

	/**
	 * Returns whether a call that has failed with {@code NOSCRIPT} must send the source,
	 * because no other call has done so since it began. A restoration always sends it,
	 * because it may have no time for a third attempt.
	 */
	boolean claim(ScriptText text, long sentAt, long now) {
		Long latest = this.uploads.get(text);
		if (latest != null && latest - sentAt >= 0 && text.script() != LockScript.RECOVER) {
			return false;
		}
		this.uploads.put(text, now);
		return true;
	}

}
