package io.distributedlock.boot.autoconfigure.triggers;

import java.util.List;

import io.distributedlock.boot.autoconfigure.triggers.JobInstance.Recorder;
import io.distributedlock.spring.DistributedLock;
import io.distributedlock.spring.RunOn;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;

import org.springframework.scheduling.annotation.Scheduled;

/**
 * The jobs of {@link IntervalDrill}. Those that hang hold their locks when their JVM is
 * killed.
 */
final class IntervalJobs {

	static final List<String> NAMES = List.of("rate", "delay", "hanging-rate", "hanging-delay");

	static final long MILLIS = 200;

	static final long TTL_SECONDS = 5;

	private static final String TTL = TTL_SECONDS + "s";

	/** ShedLock's manual sets this slightly below the interval. */
	private static final String AT_LEAST = "180ms";

	private IntervalJobs() {
	}

	static class Locked {

		private final Recorder recorder;

		Locked(Recorder recorder) {
			this.recorder = recorder;
		}

		@Scheduled(fixedRate = MILLIS)
		@DistributedLock(ttl = TTL, runOn = RunOn.ONE_INSTANCE)
		public void rate() throws InterruptedException {
			this.recorder.runInterval("rate");
		}

		@Scheduled(fixedDelay = MILLIS)
		@DistributedLock(ttl = TTL, runOn = RunOn.ONE_INSTANCE)
		public void delay() throws InterruptedException {
			this.recorder.runInterval("delay");
		}

		@Scheduled(fixedRate = MILLIS)
		@DistributedLock(ttl = TTL, runOn = RunOn.ONE_INSTANCE)
		public void hangingRate() throws InterruptedException {
			this.recorder.runInterval("hanging-rate");
		}

		@Scheduled(fixedDelay = MILLIS)
		@DistributedLock(ttl = TTL, runOn = RunOn.ONE_INSTANCE)
		public void hangingDelay() throws InterruptedException {
			this.recorder.runInterval("hanging-delay");
		}

	}

	static class ShedLocked {

		private final Recorder recorder;

		ShedLocked(Recorder recorder) {
			this.recorder = recorder;
		}

		@Scheduled(fixedRate = MILLIS)
		@SchedulerLock(name = "rate", lockAtLeastFor = AT_LEAST, lockAtMostFor = TTL)
		public void rate() throws InterruptedException {
			this.recorder.runInterval("rate");
		}

		@Scheduled(fixedDelay = MILLIS)
		@SchedulerLock(name = "delay", lockAtLeastFor = AT_LEAST, lockAtMostFor = TTL)
		public void delay() throws InterruptedException {
			this.recorder.runInterval("delay");
		}

		@Scheduled(fixedRate = MILLIS)
		@SchedulerLock(name = "hanging-rate", lockAtLeastFor = AT_LEAST, lockAtMostFor = TTL)
		public void hangingRate() throws InterruptedException {
			this.recorder.runInterval("hanging-rate");
		}

		@Scheduled(fixedDelay = MILLIS)
		@SchedulerLock(name = "hanging-delay", lockAtLeastFor = AT_LEAST, lockAtMostFor = TTL)
		public void hangingDelay() throws InterruptedException {
			this.recorder.runInterval("hanging-delay");
		}

	}

}
