package io.distributedlock.engine.deadlock;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.engine.deadlock.LongWaits.LockName;

/**
 * What stores have said lately of locks that are waited for, so that those who wait for
 * the same lock need not all ask who has it.
 * <p>
 * An answer is of use to a wait only if the store was asked after the wait had begun:
 * whoever is in its way for good had the lock by then. That makes sure that the wait that
 * closes a cycle sees the holder with its first probe. All others ask again anyway.
 * <p>
 * Not safe for use by many threads.
 */
final class StoredLockCache {

	/** For how long an answer is shared; less than the pause between two probes. */
	private static final long FRESH = 25_000_000;

	private final Map<LockName, Look> latest = new HashMap<>();

	/**
	 * Looks at the lock that a wait is for, or returns what another wait has seen.
	 * @param now the time of the scheduler, because a custom ticker may stand still
	 * @param ask asks the store
	 */
	CompletionStage<Optional<StoredLock>> at(LongWait wait, long now,
			Supplier<CompletionStage<Optional<StoredLock>>> ask) {
		LockName name = new LockName(wait.gates.name(), wait.keyId());
		Look known = this.latest.get(name);
		if (known != null && now - known.at < FRESH && known.askedAt > wait.waiter.enteredAt()
				&& !known.answer.isCompletedExceptionally()) {
			return known.answer;
		}
		this.latest.values().removeIf((look) -> now - look.at >= FRESH);
		long askedAt = wait.gate.now();
		CompletableFuture<Optional<StoredLock>> answer = new CompletableFuture<>();
		this.latest.put(name, new Look(now, askedAt, answer));
		ask.get().whenComplete((found, thrown) -> {
			if (found != null) {
				answer.complete(found);
			}
			else {
				answer.completeExceptionally(
						(thrown != null) ? thrown : new IllegalStateException("The store returned no result"));
			}
		});
		return answer;
	}

	/**
	 * @param at when, by the scheduler's clock
	 * @param askedAt when, by the engine's clock
	 * @param answer what the store says
	 */
	private record Look(long at, long askedAt, CompletableFuture<Optional<StoredLock>> answer) {
	}

}
