package io.distributedlock.spring.job;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.ScheduledFuture;

import org.jspecify.annotations.Nullable;

import org.springframework.scheduling.SchedulingAwareRunnable;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.Trigger;
import org.springframework.scheduling.support.CronTrigger;

/**
 * Wraps the tasks of locked cron jobs, and passes all other tasks on unchanged. It is not
 * a bean, so the schedulers of the application keep their types.
 *
 * @param delegate the scheduler that Spring or the application has chosen
 * @param jobs the jobs to wrap
 */
record JobScheduler(TaskScheduler delegate, Jobs jobs) implements TaskScheduler {

	@Override
	public @Nullable ScheduledFuture<?> schedule(Runnable task, Trigger trigger) {
		if (trigger instanceof CronTrigger cron && this.jobs.hasTask(task.toString())) {
			RecordingTrigger recording = new RecordingTrigger(cron);
			return this.delegate.schedule(new TriggeredTask(task, recording, this.jobs), recording);
		}
		return this.delegate.schedule(task, trigger);
	}

	@Override
	public Clock getClock() {
		return this.delegate.getClock();
	}

	@Override
	public ScheduledFuture<?> schedule(Runnable task, Instant startTime) {
		return this.delegate.schedule(task, startTime);
	}

	@Override
	public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, Instant startTime, Duration period) {
		return this.delegate.scheduleAtFixedRate(task, startTime, period);
	}

	@Override
	public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, Duration period) {
		return this.delegate.scheduleAtFixedRate(task, period);
	}

	@Override
	public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, Instant startTime, Duration delay) {
		return this.delegate.scheduleWithFixedDelay(task, startTime, delay);
	}

	@Override
	public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, Duration delay) {
		return this.delegate.scheduleWithFixedDelay(task, delay);
	}

	private record TriggeredTask(Runnable task, RecordingTrigger trigger,
			Jobs jobs) implements SchedulingAwareRunnable {

		@Override
		public void run() {
			TriggeredCall.fire(this.task, this.trigger, this.jobs);
		}

		@Override
		public boolean isLongLived() {
			return this.task instanceof SchedulingAwareRunnable aware && aware.isLongLived();
		}

		@Override
		public @Nullable String getQualifier() {
			return (this.task instanceof SchedulingAwareRunnable aware) ? aware.getQualifier() : null;
		}

		@Override
		public String toString() {
			return this.task.toString();
		}

	}

}
