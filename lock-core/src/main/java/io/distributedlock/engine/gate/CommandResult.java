package io.distributedlock.engine.gate;

import java.util.Objects;

import io.distributedlock.engine.settings.Profile;
import io.distributedlock.engine.store.StoreCleanup;
import io.distributedlock.engine.time.Clock;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.StoreException;
import org.jspecify.annotations.Nullable;

/**
 * A finished store command, with the rules for a late or missing reply.
 *
 * @param <R> the type of the reply
 * @param sentAt the engine's time before the command was sent
 * @param ttl the requested ttl in nanoseconds; for a release, that of the next holder
 * @param reply the reply, or null if the command failed
 * @param failure the failure, or null if the store replied
 */
public record CommandResult<R>(long sentAt, long ttl, @Nullable R reply, @Nullable StoreException failure) {

	/** Returns until when a holder may rely on a ttl (rule E5). */
	static long deadline(long sentAt, long ttl) {
		// Clock.plus treats a negative duration as an overflow.
		return Clock.plus(sentAt, Math.max(0, ttl - Profile.drift(ttl)));
	}

	public long deadline() {
		return deadline(this.sentAt, this.ttl);
	}

	/** Returns whether a granted lock must be abandoned instead of used (rule E5). */
	public boolean isTooLate(long now) {
		return now >= deadline();
	}

	StoreException requireFailure() {
		return Objects.requireNonNull(this.failure, "failure");
	}

	/**
	 * Schedules the cleanup if this release has failed (rule E13).
	 * @param share the read lock that an unconfirmed downgrade may have created
	 * @param keptUntil until when the key must remain locked, or 0
	 */
	void cleanUpRelease(Grant ended, @Nullable AttemptId share, long keptUntil, Effects effects) {
		if (this.failure == null) {
			return;
		}
		KeyGate gate = ended.gate;
		StoreCleanup cleanup = gate.gates.cleanup();
		effects.then(() -> {
			long expiry = Clock.plus((keptUntil != 0) ? gate.now() : this.sentAt, ended.longestTtl);
			if (keptUntil != 0) {
				cleanup.keepLater(gate.key, gate.isShared(), ended.attempt(), keptUntil, expiry)
					.thenAccept((recorded) -> {
						if (gate instanceof Gate exclusive) {
							exclusive.releaseRepeated(keptUntil, recorded);
						}
					});
			}
			else if (share != null) {
				cleanup.abandonEitherLater(gate.key, ended.attempt(), share, expiry);
			}
			else {
				gate.abandonLater(ended.attempt(), gate.now(), expiry);
			}
		});
	}

}
