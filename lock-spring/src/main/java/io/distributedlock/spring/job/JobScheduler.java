package io.distributedlock.spring.job;

import java.lang.reflect.Method;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.ScheduledFuture;
import java.util.function.Function;
import java.util.function.Supplier;

import io.distributedlock.job.Intervals;
import org.jspecify.annotations.Nullable;

import org.springframework.scheduling.SchedulingAwareRunnable;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.Trigger;
import org.springframework.scheduling.support.CronTrigger;
import org.springframework.scheduling.support.ScheduledMethodRunnable;

/**
 * Wraps the tasks of locked jobs, and passes all other tasks on unchanged. It is not a
 * bean, so the schedulers of the application keep their types.
 *
 * @param delegate the scheduler that Spring or the application has chosen
 * @param jobs the jobs to wrap
 */
record JobScheduler(TaskScheduler delegate, Jobs jobs) implements TaskScheduler {

	@Override
	public @Nullable ScheduledFuture<?> schedule(Runnable task, Trigger trigger) {
		Method method = this.jobs.methodOf(task);
		if (method == null || !(trigger instanceof CronTrigger cron)) {
			return this.delegate.schedule(task, trigger);
		}
		RecordingTrigger recording = new RecordingTrigger(cron);
		Supplier<Firing> firings = () -> new Firing.Cron(recording, recording.start());
		return this.delegate.schedule(new TriggeredTask(task, method, firings, this.jobs), recording);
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
		return schedule(task, new Intervals(period, true), startTime,
				(wrapped) -> this.delegate.scheduleAtFixedRate(wrapped, startTime, period));
	}

	@Override
	public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, Duration period) {
		return schedule(task, new Intervals(period, true), getClock().instant(),
				(wrapped) -> this.delegate.scheduleAtFixedRate(wrapped, period));
	}

	@Override
	public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, Instant startTime, Duration delay) {
		return schedule(task, new Intervals(delay, false), startTime,
				(wrapped) -> this.delegate.scheduleWithFixedDelay(wrapped, startTime, delay));
	}

	@Override
	public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, Duration delay) {
		return schedule(task, new Intervals(delay, false), getClock().instant(),
				(wrapped) -> this.delegate.scheduleWithFixedDelay(wrapped, delay));
	}

	private ScheduledFuture<?> schedule(Runnable task, Intervals intervals, Instant startTime,
			Function<Runnable, ScheduledFuture<?>> scheduling) {
		Method method = this.jobs.methodOf(task);
		if (method == null || Schedule.ofInterval(intervals.length()) instanceof Schedule.OneTime) {
			return scheduling.apply(task);
		}
		ScheduledFuture<?> future = scheduling.apply(new TriggeredTask(task, method, () -> fire(intervals), this.jobs));
		intervals.scheduled(Duration.between(getClock().instant(), startTime));
		return future;
	}

	private Firing fire(Intervals intervals) {
		String expression = new Schedule.Interval(intervals.length()).expression();
		Instant time = getClock().instant().truncatedTo(ChronoUnit.MILLIS);
		return new Firing.Interval(intervals.tick(), new Firing.Due(expression, time, intervals.length()));
	}

	/**
	 * Monitoring agents read the name of a job from the superclass.
	 */
	private static final class TriggeredTask extends ScheduledMethodRunnable {

		private final Runnable task;

		private final Supplier<Firing> firings;

		private final Jobs jobs;

		TriggeredTask(Runnable task, Method method, Supplier<Firing> firings, Jobs jobs) {
			super(task, method);
			this.task = task;
			this.firings = firings;
			this.jobs = jobs;
		}

		@Override
		public void run() {
			TriggeredCall.fire(this.task, this.firings.get(), this.jobs);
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
