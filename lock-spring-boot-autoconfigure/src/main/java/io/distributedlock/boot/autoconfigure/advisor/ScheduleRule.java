package io.distributedlock.boot.autoconfigure.advisor;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

import io.distributedlock.boot.autoconfigure.properties.Times;
import io.distributedlock.boot.autoconfigure.spelling.LockNames;
import io.distributedlock.spring.aop.DefaultDistributedLockAdvisor;
import io.distributedlock.spring.audit.JobChecks;
import io.distributedlock.spring.method.LockOperation;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.scheduling.config.CronTask;
import org.springframework.scheduling.config.FixedDelayTask;
import org.springframework.scheduling.config.IntervalTask;
import org.springframework.scheduling.config.ScheduledTask;
import org.springframework.scheduling.config.ScheduledTaskHolder;
import org.springframework.scheduling.config.Task;

/**
 * Holds the min-hold of scheduled methods against their schedule.
 */
final class ScheduleRule {

	private ScheduleRule() {
	}

	static void check(BeanFactory beans, Findings findings) {
		List<LockOperation> locks = beans.getBeanProvider(DefaultDistributedLockAdvisor.class)
			.stream()
			.flatMap((advisor) -> advisor.declaredLocks().stream())
			.toList();
		List<Task> tasks = beans.getBeanProvider(ScheduledTaskHolder.class)
			.stream()
			.flatMap((holder) -> holder.getScheduledTasks().stream())
			.map(ScheduledTask::getTask)
			.toList();
		for (LockOperation lock : locks) {
			Duration minHold = Objects.requireNonNullElse(lock.settings().minHold(), Duration.ZERO);
			// A task hides its method, but for the name that Actuator shows too.
			tasks.stream()
				.filter((task) -> lock.location().replace('$', '.').startsWith(task.toString().replace('$', '.') + "("))
				// A fixed delay begins after the run, so an equal minHold has elapsed by
				// then.
				.flatMap((task) -> gaps(task).filter((gap) -> minHold.compareTo(gap) > 0
						|| (minHold.equals(gap) && !(task instanceof FixedDelayTask))))
				.min(Comparator.naturalOrder())
				.ifPresent((gap) -> findings.add(Rule.MIN_HOLD_ABOVE_SCHEDULE, lock.name(),
						lock.location() + " is scheduled every " + Times.text(gap) + ", but its min-hold is "
								+ Times.text(minHold) + ".",
						"Set " + LockNames.property(lock.name(),
								"min-hold=" + Times.text(gap.multipliedBy(9).dividedBy(10))) + "."));
		}
	}

	private static Stream<Duration> gaps(Task task) {
		if (task instanceof CronTask cron) {
			return JobChecks.intervals(cron.getExpression());
		}
		return (task instanceof IntervalTask interval) ? Stream.of(interval.getIntervalDuration()) : Stream.empty();
	}

}
