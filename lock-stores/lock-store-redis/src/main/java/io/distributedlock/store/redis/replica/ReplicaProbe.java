package io.distributedlock.store.redis.replica;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import org.jspecify.annotations.Nullable;

import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.client.RedisTransport;

/**
 * Finds out whether enough replicas have what a script has written.
 */
public final class ReplicaProbe implements RedisTransport.ReplicatedAnswer {

	private final ReplicaRule rule;

	private final String address;

	private final long deadline;

	private final CompletableFuture<@Nullable StoreException> outcome = new CompletableFuture<>();

	public ReplicaProbe(ReplicaRule rule, String address, long deadline) {
		this.rule = rule;
		this.address = address;
		this.deadline = deadline;
	}

	/**
	 * Returns what becomes null if enough replicas have it, the exception that a grant
	 * would end with if not, and fails if that cannot be found out.
	 */
	public CompletableFuture<@Nullable StoreException> outcome() {
		return this.outcome;
	}

	@Override
	public boolean wanted() {
		return !this.outcome.isDone();
	}

	@Override
	public int demanded() {
		return this.rule.replicas();
	}

	@Override
	public long waitUntil() {
		return ReplicaRule.waitUntil(deadline());
	}

	@Override
	public Duration patience() {
		return this.rule.timeout();
	}

	@Override
	public long deadline() {
		return this.deadline;
	}

	@Override
	public void script(@Nullable List<byte[]> answer, @Nullable Throwable error) {
		if (error != null) {
			this.outcome.completeExceptionally(error);
		}
	}

	@Override
	public void replicas(int acknowledged) {
		this.outcome.complete((acknowledged < demanded()) ? this.rule.tooFew(acknowledged, this.address) : null);
	}

	@Override
	public void unknown(Throwable error) {
		this.outcome.completeExceptionally(error);
	}

}
