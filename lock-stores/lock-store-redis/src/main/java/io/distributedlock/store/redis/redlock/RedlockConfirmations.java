package io.distributedlock.store.redis.redlock;

import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.redis.recovery.CommitConfirmations;

/**
 * Confirms a lock for a commit if a majority of the servers does (rule R20). A rival
 * would need one of these servers, and each of them either has the record or pauses.
 *
 * @param context the servers, and the ids under which they know the attempts
 */
record RedlockConfirmations(RedlockContext context) {

	boolean isConfirmed(AttemptId attempt) {
		AttemptId id = this.context.attempts().current(attempt);
		long now = System.nanoTime();
		return servers().filter((server) -> server.isConfirmed(id, now)).count() >= this.context.nodes().quorum();
	}

	/**
	 * Queries each server, and completes as soon as a majority has confirmed the lock.
	 */
	CompletableFuture<?> request(AttemptId attempt) {
		AttemptId id = this.context.attempts().current(attempt);
		CompletableFuture<Boolean> result = new CompletableFuture<>();
		CompletableFuture<?>[] replies = servers().map((server) -> server.request(id, System.nanoTime()).thenRun(() -> {
			if (isConfirmed(attempt)) {
				result.complete(true);
			}
		})).toArray(CompletableFuture<?>[]::new);
		CompletableFuture.allOf(replies).handle((_, _) -> result.complete(false));
		return result;
	}

	private Stream<CommitConfirmations> servers() {
		return this.context.nodes().all().stream().flatMap((node) -> node.commits().stream());
	}

}
