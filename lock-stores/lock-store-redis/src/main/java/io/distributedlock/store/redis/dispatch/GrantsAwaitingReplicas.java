package io.distributedlock.store.redis.dispatch;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

import org.jspecify.annotations.Nullable;

import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.DeadlineWatch;
import io.distributedlock.store.redis.client.RedisTransport;
import io.distributedlock.store.redis.primary.Primaries;
import io.distributedlock.store.redis.replica.ReplicaRule;

/**
 * The answers of one call that count only when replicas have them (rule R9): what makes
 * or prolongs a grant. All others are delivered as soon as the script has answered.
 * <p>
 * If too few replicas have a grant, its caller is told that its outcome is unknown. The
 * store does not take it back by itself: the engine either asks again with the same
 * attempt, and then the grant is found and sent on to the replicas once more, or it gives
 * up and abandons the attempt. A store that abandoned on its own could take from a later
 * try of the same attempt what that has got.
 */
final class GrantsAwaitingReplicas implements RedisTransport.ReplicatedAnswer {

	private final Call call;

	private final Primaries primaries;

	private final int demanded;

	private final long usefulUntil;

	private final Scripted scripted;

	private final Runnable end;

	private final AtomicReference<@Nullable List<Runnable>> grants = new AtomicReference<>();

	private final List<Operation<?>> granted = new ArrayList<>();

	/**
	 * Makes it.
	 * @param call the call
	 * @param primaries decides whether a grant counts
	 * @param demanded how many replicas are demanded
	 * @param scripted takes what the script says, and defers grants to this object
	 * @param end ends the call
	 */
	GrantsAwaitingReplicas(Call call, Primaries primaries, int demanded, Scripted scripted, Runnable end) {
		this.call = call;
		this.primaries = primaries;
		this.demanded = demanded;
		this.usefulUntil = call.usefulUntil();
		this.scripted = scripted;
		this.end = end;
	}

	@Override
	public boolean wanted() {
		return this.call.isOpen();
	}

	@Override
	public int demanded() {
		return this.demanded;
	}

	@Override
	public long waitUntil() {
		ReplicaRule rule = this.primaries.replication().rule();
		return rule.waitUntil(rule.isStrict() ? deadline() : this.usefulUntil);
	}

	/**
	 * By default, no grant is lost to a replica. WAIT can exceed its timeout by 100 ms,
	 * which is more than a command with a short ttl has left.
	 */
	void stopWaitingIfDue(long now) {
		long margin = Math.max(4 * DeadlineWatch.TICK, (this.usefulUntil - this.call.sentAt()) / 10);
		if (this.usefulUntil - now < margin && this.grants.get() != null
				&& !this.primaries.replication().rule().isStrict()) {
			replicas(this.demanded - 1);
		}
	}

	@Override
	public Duration patience() {
		return this.primaries.replication().rule().timeout();
	}

	@Override
	public long deadline() {
		return this.call.lastDeadline();
	}

	@Override
	public void script(@Nullable List<byte[]> answer, @Nullable Throwable error) {
		List<Runnable> deferred = new ArrayList<>();
		this.scripted.answered(answer, error, (operation, delivery) -> {
			this.granted.add(operation);
			deferred.add(delivery);
		});
		if (answer != null && deferred.isEmpty()) {
			this.end.run();
		}
		this.grants.set(deferred.isEmpty() ? null : deferred);
	}

	@Override
	public void replicas(int acknowledged) {
		decide((acknowledged < this.demanded)
				? this.primaries.replication().timedOut(this.primaries.of(this.call.bucket()), acknowledged) : null);
	}

	@Override
	public void unknown(Throwable error) {
		decide(this.primaries.replication().failed(error));
	}

	private void decide(@Nullable StoreException failure) {
		List<Runnable> deferred = this.grants.getAndSet(null);
		if (deferred == null) {
			return;
		}
		try {
			if (failure == null) {
				deferred.forEach(Runnable::run);
			}
			else {
				this.granted.forEach((operation) -> operation.unacknowledged(failure));
			}
		}
		finally {
			this.end.run();
		}
	}

	/**
	 * Takes what the script says.
	 */
	interface Scripted {

		void answered(@Nullable List<byte[]> answer, @Nullable Throwable error, Deferral deferral);

	}

	/**
	 * Takes the deliveries that have to wait for replicas.
	 */
	interface Deferral {

		void defer(Operation<?> operation, Runnable delivery);

	}

}
