package io.distributedlock.spring.job;

import java.time.Duration;
import java.time.Instant;

import io.distributedlock.job.Intervals;

/**
 * One call of a task by the scheduler.
 */
sealed interface Firing {

	/**
	 * Returns the trigger that a run would serve if it started now.
	 */
	Due due();

	/**
	 * A call for a cron expression.
	 *
	 * @param trigger the trigger of the task
	 * @param planned the time for which the call was planned
	 */
	record Cron(RecordingTrigger trigger, Instant planned) implements Firing {

		@Override
		public Due due() {
			Instant time = this.trigger.latest(this.planned);
			return new Due(this.trigger.getExpression(), time, Duration.between(time, this.trigger.after(time)));
		}

	}

	/**
	 * A call for a fixed rate or delay.
	 *
	 * @param tick its position among the intervals
	 * @param due its time and interval
	 */
	record Interval(Intervals.Tick tick, Due due) implements Firing {
	}

	/**
	 * A trigger of a schedule.
	 *
	 * @param expression identifies the schedule
	 * @param time the time of the trigger
	 * @param interval the time until the next trigger
	 */
	record Due(String expression, Instant time, Duration interval) {
	}

}
