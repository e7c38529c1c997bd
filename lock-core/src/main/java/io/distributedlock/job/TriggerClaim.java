package io.distributedlock.job;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;

/**
 * The claim of one cron trigger. The markers of the trigger last beyond the next trigger,
 * so a late instance finds them. A further marker is held during the run, which
 * distinguishes a run that outlasts its interval from another holder of the job's locks.
 */
public final class TriggerClaim implements Claim {

	/** How long a marker outlasts the next trigger, for instances with a slow clock. */
	private static final Duration CLOCK_DIFFERENCE = Duration.ofMinutes(5);

	/** How long an instance waits to learn whether another one starts the run. */
	private static final Duration DECISION_LIMIT = Duration.ofSeconds(1);

	/**
	 * If the clocks differ by more than the interval, two triggers can fire at the same
	 * moment. A short run of one must not displace the other.
	 */
	private static final Duration SHORT_RUN = Duration.ofMillis(500);

	private final Markers ofTrigger;

	private final Markers ofRun;

	private final JobNames names;

	private final long second;

	private final Duration interval;

	private final Duration waitTime;

	/**
	 * Creates a claim that holds nothing yet.
	 * @param locks acquires the markers
	 * @param requests the locks of the job
	 * @param retry repeats the acquisitions
	 * @param names the names of the job
	 * @param trigger the time for which the run was planned
	 * @param interval the time from that trigger to the next
	 * @param waitTime how long to wait for the end of the previous run
	 */
	public TriggerClaim(LockTemplate locks, List<LockRequest> requests, JobRetry retry, JobNames names, Instant trigger,
			Duration interval, Duration waitTime) {
		this.ofTrigger = new Markers(locks, requests, retry);
		this.ofRun = new Markers(locks, requests, retry);
		this.names = names;
		this.second = trigger.getEpochSecond();
		this.interval = interval;
		this.waitTime = waitTime;
	}

	@Override
	public Result claim() {
		Result result = claim(this.names.ofClass());
		if (result == Result.CLAIMED) {
			result = claimMethodName();
		}
		if (result == Result.CLAIMED) {
			result = claim(this.names.ofApplication());
		}
		if (result != Result.CLAIMED) {
			return result;
		}
		boolean idle = this.ofRun.acquireForRun(this.names.ofClass(), Duration.ZERO, this.waitTime, SHORT_RUN,
				Duration.ZERO);
		return idle ? Result.CLAIMED : Result.OVERLAPPING;
	}

	// An instance of c8f33586 does not claim the name of the class, so the name of the
	// method must exclude it. Jobs of different classes must not exclude each other, so
	// only the first of them claims that name.
	private Result claimMethodName() {
		String name = this.names.ofMethod();
		boolean first = claim("first " + name, Duration.ZERO) == Result.CLAIMED;
		return first ? claim(name) : Result.CLAIMED;
	}

	private Result claim(String name) {
		return claim(name, Durations.min(DECISION_LIMIT, this.interval.dividedBy(2)));
	}

	private Result claim(String name, Duration decisionLimit) {
		return this.ofTrigger.acquireForTrigger(name, this.second, this.interval.plus(CLOCK_DIFFERENCE), decisionLimit);
	}

	@Override
	public void start() {
		this.ofTrigger.keep();
	}

	@Override
	public void abandon() {
		this.ofRun.abandon();
	}

	@Override
	public void close() {
		this.ofRun.cancel();
		this.ofTrigger.cancel();
	}

}
