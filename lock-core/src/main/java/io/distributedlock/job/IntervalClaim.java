package io.distributedlock.job;

import java.time.Duration;
import java.util.List;

import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;

/**
 * The claim of one interval of a job with a fixed rate or delay. The marker is held
 * during the run, and then kept until the instance that ran is due again. No other
 * instance can start a run in that time. If the instance does not return, the marker
 * expires, and the next tick of any instance acquires it.
 */
public final class IntervalClaim implements Claim {

	private final Markers markers;

	private final JobNames names;

	private final Intervals.Tick tick;

	private final Duration waitTime;

	private boolean started;

	/**
	 * Creates a claim that holds nothing yet.
	 * @param locks acquires the markers
	 * @param requests the locks of the job
	 * @param retry repeats the acquisitions
	 * @param names the names of the job
	 * @param tick the call by the scheduler
	 * @param waitTime how long to wait for the end of this instance's previous run
	 */
	public IntervalClaim(LockTemplate locks, List<LockRequest> requests, JobRetry retry, JobNames names,
			Intervals.Tick tick, Duration waitTime) {
		this.markers = new Markers(locks, requests, retry);
		this.names = names;
		this.tick = tick;
		this.waitTime = waitTime;
	}

	@Override
	public Result claim() {
		if (this.tick.isCovered()) {
			return Result.COVERED;
		}
		boolean overlaps = this.tick.overlaps();
		Duration waitTime = overlaps ? this.waitTime : Duration.ZERO;
		Duration ownMarker = this.tick.ownMarkerRemaining();
		// With the length in the name, a long interval cannot block a shorter successor.
		String ofClass = this.tick.length() + " " + this.names.ofClass();
		for (String name : List.of(ofClass, this.names.ofApplication())) {
			if (!this.markers.acquireForRun(name, this.tick.length(), waitTime, Duration.ZERO, ownMarker)) {
				return overlaps ? Result.OVERLAPPING : Result.TAKEN;
			}
		}
		return Result.CLAIMED;
	}

	@Override
	public void start() {
		this.started = true;
		this.tick.start();
	}

	@Override
	public void abandon() {
		this.markers.abandon();
	}

	@Override
	public void close() {
		if (this.started) {
			this.markers.keepFor(this.tick.end());
		}
		else {
			this.markers.cancel();
		}
	}

}
