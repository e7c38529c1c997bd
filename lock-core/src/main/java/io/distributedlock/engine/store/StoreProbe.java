package io.distributedlock.engine.store;

import java.time.Duration;

import io.distributedlock.LockKey;
import io.distributedlock.engine.time.Timers;
import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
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
			if (reply instanceof AcquireReply.Granted) {
				answers.answering(sentAt);
				abandon(command);
			}
			else if (reply != null) {
				// The record of an earlier probe could not be removed. This reply does
				// not show that locks can be acquired, and waiting for the record to
				// expire would delay the recovery.
				this.key = newKey();
			}
			else if (this.calls.failure(thrown) instanceof StorePausedException paused) {
				answers.failed(paused, sentAt);
			}
			else {
				answers.classify(this.calls.failure(thrown));
				answers.probeFailed(sentAt);
				if (this.calls.failure(thrown).mayHaveExecuted()) {
					abandon(command);
				}
			}
			schedule();
		});
	}

	// If this command fails, the record expires after its ttl.
	private void abandon(AcquireCommand command) {
		this.calls.abandon(false, new AbandonCommand(command.key(), command.attempt(), this.timeout));
	}

	private static LockKey newKey() {
		return LockKey.of("distributed-lock-probe", AttemptId.random().toString());
	}

}
