package io.distributedlock.spring.job;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.spring.RunOn;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.spring.method.MethodStyle;

import org.springframework.beans.factory.config.ConfigurableBeanFactory;

/**
 * A locked method with a schedule, and the rule that decides which instances run it.
 *
 * @param locks its annotations
 * @param schedules its schedules that are enabled
 */
public record ScheduledMethod(List<MethodLock> locks, List<Schedule> schedules) {

	public static Stream<ScheduledMethod> in(List<MethodLock> locks, ConfigurableBeanFactory beans) {
		return locks.stream()
			.filter((lock) -> lock.operation().scheduled())
			.collect(Collectors.groupingBy((lock) -> lock.operation().method()))
			.entrySet()
			.stream()
			.map((method) -> new ScheduledMethod(method.getValue(), Schedule.of(method.getKey(), beans)))
			.filter((method) -> !method.schedules().isEmpty());
	}

	public Rule rule() {
		List<RunOn> declared = declaredRunOn();
		if (!declared.isEmpty()) {
			return declared.contains(RunOn.ONE_INSTANCE) ? Rule.ONE_INSTANCE : Rule.EVERY_INSTANCE;
		}
		// Read locks and semaphores are meant to admit several instances.
		if (!repeats() || exclusiveLocks().findAny().isEmpty()
				|| this.locks.stream().anyMatch(ScheduledMethod::hasOwnPeriod)) {
			return Rule.LOCK_ONLY;
		}
		boolean waits = this.locks.stream().anyMatch(MethodLock::declaresWait);
		return (waits || hasInterval()) ? Rule.AMBIGUOUS : Rule.ONE_INSTANCE;
	}

	/**
	 * Returns whether the scheduler must pass its triggers to the lock.
	 */
	boolean needsTriggers() {
		return isBlocking() && repeats() && (rule() == Rule.ONE_INSTANCE || rule() == Rule.EVERY_INSTANCE);
	}

	public List<RunOn> declaredRunOn() {
		return this.locks.stream().map(MethodLock::runOn).filter((each) -> each != RunOn.DEFAULT).distinct().toList();
	}

	List<LockOperation> operations() {
		return this.locks.stream().map(MethodLock::operation).toList();
	}

	public String location() {
		return operations().getFirst().location();
	}

	public boolean repeats() {
		return !this.schedules.stream().allMatch(Schedule.OneTime.class::isInstance);
	}

	public boolean hasOneTimeSchedule() {
		return this.schedules.stream().anyMatch(Schedule.OneTime.class::isInstance);
	}

	public boolean hasEqualIntervals() {
		List<Schedule> intervals = this.schedules.stream().filter(Schedule.Interval.class::isInstance).toList();
		return Set.copyOf(intervals).size() < intervals.size();
	}

	public boolean hasInterval() {
		return this.schedules.stream().anyMatch(Schedule.Interval.class::isInstance);
	}

	public Stream<CronSchedule> cronSchedules() {
		return this.schedules.stream().filter(CronSchedule.class::isInstance).map(CronSchedule.class::cast);
	}

	public boolean isBlocking() {
		return operations().getFirst().style() == MethodStyle.BLOCKING;
	}

	public boolean hasExplicitWaitTime() {
		return this.locks.stream().anyMatch(MethodLock::explicitWaitTime);
	}

	/**
	 * Returns the shortest wait time of the locks, which applies to a call.
	 */
	public Duration waitTime() {
		return operations().stream()
			.map((lock) -> Objects.requireNonNull(lock.settings().waitTime()))
			.min(Comparator.naturalOrder())
			.orElseThrow();
	}

	public Duration maxHold() {
		return Objects.requireNonNull(operations().getFirst().settings().maxHold());
	}

	public Stream<LockOperation> exclusiveLocks() {
		return operations().stream().filter(LockOperation::isExclusive);
	}

	public static boolean hasOwnPeriod(MethodLock lock) {
		return lock.operation().keeps() || (lock.explicitMinHold() && !minHold(lock.operation()).isZero());
	}

	public static Duration minHold(LockOperation lock) {
		return Objects.requireNonNullElse(lock.settings().minHold(), Duration.ZERO);
	}

	public enum Rule {

		/** One instance runs each trigger or interval. */
		ONE_INSTANCE,

		/** The instances run each trigger in turn. */
		EVERY_INSTANCE,

		/** Every instance calls the method, and only its locks decide. */
		LOCK_ONLY,

		/** The attributes do not reveal the intent, so startup fails. */
		AMBIGUOUS

	}

}
