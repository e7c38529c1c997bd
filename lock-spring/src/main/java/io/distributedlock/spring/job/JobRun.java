package io.distributedlock.spring.job;

import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.LockTemplate;
import io.distributedlock.hook.CancellableMinHold;
import io.distributedlock.job.Claim;
import io.distributedlock.job.IntervalClaim;
import io.distributedlock.job.JobNames;
import io.distributedlock.job.JobRetry;
import io.distributedlock.job.TriggerClaim;
import io.distributedlock.spring.held.HeldLocks;
import io.distributedlock.spring.job.Firing.Due;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The attempt of this instance to run one trigger of a job. It is confined to the thread
 * of the call.
 */
final class JobRun {

	private static final Logger logger = LoggerFactory.getLogger(JobRun.class);

	private final TriggeredCall call;

	private final Job job;

	private final Due due;

	private final List<LockRequest> requests;

	private final List<LockKey> keys;

	private final Supplier<HeldLocks> acquisition;

	private final JobRetry retry;

	private @Nullable Claim claim;

	private boolean started;

	JobRun(TriggeredCall call, List<LockRequest> requests, Supplier<HeldLocks> acquisition, BooleanSupplier stopped) {
		this.call = call;
		this.job = call.job();
		this.due = call.firing().due();
		this.requests = requests;
		this.keys = requests.stream().map(LockRequest::key).toList();
		this.acquisition = acquisition;
		this.retry = new JobRetry(requests, this.job.outageLimit(this.due.interval()),
				() -> stopped.getAsBoolean() || call.jobs().isClosing());
	}

	/**
	 * Returns null if the trigger is skipped.
	 */
	@Nullable HeldLocks acquire(LockTemplate locks) {
		try {
			if (!this.job.runsOnOneInstance()) {
				return start(this.retry.acquire(this.acquisition, this.job.turnLimit(this.due.interval())));
			}
			boolean retried = this.call.started().contains(this.keys);
			return retried ? start(this.retry.acquire(this.acquisition)) : claimAndAcquire(locks);
		}
		catch (RuntimeException ex) {
			boolean busy = ex instanceof LockNotAcquiredException rejection && JobRetry.isContention(rejection);
			this.job.record(this.due.time(), busy ? JobOutcome.SKIPPED_AS_BUSY : JobOutcome.FAILED);
			throw ex;
		}
	}

	private @Nullable HeldLocks claimAndAcquire(LockTemplate locks) {
		// A scheduler still fires during a shutdown, and then interrupts the run.
		if (this.call.jobs().isClosing()) {
			logSkip(Level.INFO, "this instance is shutting down");
			return null;
		}
		this.job.requireOnlyObject(this.call.target(), this.keys, this.call.firing());
		Claim claim = createClaim(locks);
		this.claim = claim;
		Claim.Result result;
		try {
			result = claim.claim();
		}
		catch (LockStoreException ex) {
			return start(acquireLocally(ex));
		}
		if (result != Claim.Result.CLAIMED) {
			skip(result);
			return null;
		}
		HeldLocks held = this.retry.acquire(this.acquisition);
		claim.start();
		held.onLost((_) -> claim.abandon());
		return start(held);
	}

	private Claim createClaim(LockTemplate locks) {
		JobNames names = this.call.jobs().namesOf(this.job, this.due.expression());
		Duration waitTime = this.job.waitForPreviousRun();
		return switch (this.call.firing()) {
			case Firing.Cron _ -> new TriggerClaim(locks, this.requests, this.retry, names, this.due.time(),
					this.due.interval(), waitTime);
			case Firing.Interval interval ->
				new IntervalClaim(locks, this.requests, this.retry, names, interval.tick(), waitTime);
		};
	}

	// Without a marker, only a job that is configured for local locks may run.
	private HeldLocks acquireLocally(LockStoreException outage) {
		if (this.job.isLocalDuringOutage()) {
			HeldLocks held = this.acquisition.get();
			if (held.leases().stream().anyMatch(Lease::isDegraded)) {
				return held;
			}
			held.leases().forEach(CancellableMinHold::cancel);
			held.release();
		}
		throw outage;
	}

	private void skip(Claim.Result result) {
		switch (result) {
			case TAKEN -> skip(JobOutcome.RAN_ELSEWHERE, Level.DEBUG, "another instance runs it");
			case PENDING -> skip(JobOutcome.SKIPPED_AS_BUSY, Level.INFO,
					"another instance has claimed it and has not acquired the lock yet");
			case OVERLAPPING -> skip(JobOutcome.SKIPPED_AS_BUSY, Level.WARN,
					"the previous run still holds the lock '" + this.keys.getFirst().toDisplayString() + "'");
			case COVERED -> logSkip(Level.DEBUG, "this instance has already run it in this interval");
			case CLAIMED -> throw new IllegalArgumentException("A claimed trigger is not skipped");
		}
	}

	private void skip(JobOutcome outcome, Level level, String reason) {
		this.job.record(this.due.time(), outcome);
		logSkip(level, reason);
	}

	private void logSkip(Level level, String reason) {
		logger.atLevel(level).log("Skipped {} at {}, because {}", this.job.location(), this.due.time(), reason);
	}

	private HeldLocks start(HeldLocks held) {
		this.started = true;
		this.job.record(this.due.time(), JobOutcome.RAN_HERE);
		if (this.call.started().add(this.keys)) {
			// A fixed rate or delay is often far too short for a log line per run.
			boolean notable = this.job.runsOnOneInstance() && this.call.firing() instanceof Firing.Cron;
			logger.atLevel(notable ? Level.INFO : Level.DEBUG)
				.log("Running {} for the trigger of {}", this.job.location(), this.due.time());
		}
		return held;
	}

	void end(boolean failed) {
		if (this.started && failed) {
			this.job.record(this.due.time(), JobOutcome.FAILED);
		}
		if (this.claim != null) {
			this.claim.close();
		}
	}

}
