package io.distributedlock.store.redis.primary;

import java.time.Duration;
import java.util.List;
import java.util.Set;

import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.protocol.RedisDialect;
import io.distributedlock.store.redis.protocol.ScriptText;
import org.jspecify.annotations.Nullable;

/**
 * Adapts each script call to what is known of its primary (rules R18 and R19).
 */
public final class ScriptArguments {

	/** Limits the trust after a slot has moved, if scripts cannot identify the node. */
	private static final long BUCKET_TRUST = Duration.ofSeconds(10).toNanos();

	private final Primaries primaries;

	private final String instanceId;

	ScriptArguments(Primaries primaries, String instanceId) {
		this.primaries = primaries;
		this.instanceId = instanceId;
	}

	/**
	 * Returns the view for a call that can create a holder, or null if none is needed.
	 * @param mustVerify whether a recent verification is not sufficient
	 */
	public @Nullable View view(int bucket, long now, boolean mustVerify) {
		if (!this.primaries.areIdentifiable()) {
			return null;
		}
		Primaries.Bucket current = this.primaries.bucket(bucket);
		if (current == null) {
			return new View(null, Ascii.bytes("0 " + knowledge()), true);
		}
		Primary primary = current.primary();
		View trusted = (!mustVerify && now - current.verifiedAt() < BUCKET_TRUST) ? primary.trusted(now) : null;
		return (trusted != null) ? trusted
				: new View(primary, Ascii.bytes("0" + primary.view() + ' ' + knowledge()), true);
	}

	private String knowledge() {
		Set<Primary> known = this.primaries.known();
		StringBuilder text = new StringBuilder((this.primaries.isStarting() || known.isEmpty()) ? "s" : "r");
		known.forEach((primary) -> text.append(primary.id()).append('=').append(primary.pauseEnd()).append(','));
		return text.toString();
	}

	/**
	 * Adds the keys and arguments that the server requires, and selects the text.
	 */
	public ScriptText complete(LockScript script, int bucket, @Nullable View view, List<byte[]> keys,
			List<byte[]> arguments) {
		RedisDialect dialect = this.primaries.dialect();
		dialect.complete(script, bucket, keys);
		if (view != null || script == LockScript.RECOVER) {
			keys.add(dialect.layout().server(bucket));
			arguments.add((view != null) ? view.argument() : Ascii.bytes(knowledge()));
		}
		boolean copies = this.primaries.eviction().keepsCopies();
		if (copies) {
			dialect.addCopies(script, bucket, this.instanceId, keys, arguments);
		}
		return script.text(dialect.clock(), view != null, copies);
	}

}
