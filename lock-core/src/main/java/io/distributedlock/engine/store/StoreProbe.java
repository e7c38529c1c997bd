package io.distributedlock.engine.store;

import java.time.Duration;

import io.distributedlock.LockKey;
import io.distributedlock.engine.time.Timers;
import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.BacklogException;
import io.distributedlock.spi.internal.StorePausedException;

/**
 * Finds out when a store is back. Callers cannot be relied on for that: a load balancer
 * sends none to an instance that says it is down.
 * <p>
 * It takes a lock of its own, since a server that is full or read-only still answers
 * reads. One probe is under way at a time, and none while the store answers.
 */
public final class StoreProbe {

	private volatile LockKey key = newKey();

	private final StoreCalls calls;

	private final Timers timers;

	private final Duration interval;

	private final Duration ttl;

	private final Duration timeout;

	public StoreProbe(StoreCalls calls, Timers timers, Duration interval, Duration ttl, Duration timeout) {
		this.calls = calls;
		this.timers = timers;
		this.interval = interval;
		this.ttl = ttl;
		this.timeout = timeout;
	}

	/** Looks after each interval from now on, until the timers are closed. */
	public void schedule() {
		this.timers.schedule(this::probe, this.interval.toNanos());
	}

	private void probe() {
		StoreAnswers answers = this.calls.answers();
		if (!answers.needsProbe()) {
			schedule();
			return;
		}
		long sentAt = answers.now();
		AttemptId attempt = AttemptId.random();
		AcquireCommand command = new AcquireCommand(this.key, attempt, this.ttl, 1, false, this.timeout);
		this.calls.call(() -> this.calls.store().acquire(command)).whenComplete((reply, thrown) -> {
			switch (reply) {
				case AcquireReply.Granted _ -> {
					answers.answering(sentAt);
					abandon(command);
				}
				// The record of an earlier probe could not be removed. This reply does
				// not show that locks can be acquired, and waiting for the record to
				// expire would delay the recovery.
				case AcquireReply.Refused _ -> this.key = newKey();
				case null -> failed(command, this.calls.failure(thrown), sentAt);
			}
			schedule();
		});
	}

	private void failed(AcquireCommand command, StoreException failure, long sentAt) {
		StoreAnswers answers = this.calls.answers();
		if (failure instanceof StorePausedException) {
			answers.failed(failure, sentAt);
			return;
		}
		if (!(failure instanceof BacklogException)) {
			answers.classify(failure);
			answers.probeFailed(sentAt);
		}
		if (failure.mayHaveExecuted()) {
			abandon(command);
		}
	}

	// If this command fails, the record expires after its ttl.
	private void abandon(AcquireCommand command) {
		this.calls.abandon(false, new AbandonCommand(command.key(), command.attempt(), this.timeout));
	}

	private static LockKey newKey() {
		return LockKey.of("distributed-lock-probe", AttemptId.random().toString());
	}

}
