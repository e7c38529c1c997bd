package io.distributedlock.store.redis.replica;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import org.jspecify.annotations.Nullable;

import io.distributedlock.store.redis.client.RedisTransport;

/**
 * Finds out how many replicas have what a script has written.
 *
 * @param demanded the number of replicas to wait for
 * @param patience how long they may take
 * @param deadline the {@link System#nanoTime()} at which the probe times out
 * @param acknowledged receives the number, or the reason why it is unknown
 */
public record ReplicaProbe(int demanded, Duration patience, long deadline,
		CompletableFuture<Integer> acknowledged) implements RedisTransport.ReplicatedAnswer {

	public ReplicaProbe(int demanded, Duration patience, long deadline) {
		this(demanded, patience, deadline, new CompletableFuture<>());
	}

	@Override
	public boolean wanted() {
		return !this.acknowledged.isDone();
	}

	@Override
	public long waitUntil() {
		return ReplicaRule.lastMoment(this.deadline);
	}

	@Override
	public void script(@Nullable List<byte[]> answer, @Nullable Throwable error) {
		if (error != null) {
			unknown(error);
		}
	}

	@Override
	public void replicas(int number) {
		this.acknowledged.complete(number);
	}

	@Override
	public void unknown(Throwable error) {
		this.acknowledged.completeExceptionally(error);
	}

}
