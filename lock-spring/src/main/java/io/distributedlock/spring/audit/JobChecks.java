package io.distributedlock.spring.audit;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.time.Duration;
import java.time.LocalDateTime;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.spring.RunOn;
import io.distributedlock.spring.job.CronSchedule;
import io.distributedlock.spring.job.JobDetector;
import io.distributedlock.spring.job.MethodLock;
import io.distributedlock.spring.job.Schedule;
import io.distributedlock.spring.job.ScheduledMethod;
import io.distributedlock.spring.job.ScheduledMethod.Rule;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.text.Printable;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.scheduling.support.CronExpression;

/**
 * Rejects the jobs whose attributes are ambiguous, or would repeat or skip a run.
 */
public final class JobChecks {

	private static final Pattern CONSTANT = Pattern
		.compile("('[^']*+'|(#root\\.)?(methodName|method|targetClass)(\\.name|\\.simpleName)?|[\\d\\s+,{}()])*+");

	/** No daily interval is shorter, so shorter periods need no look at the calendar. */
	private static final Duration HALF_A_DAY = Duration.ofHours(12);

	private JobChecks() {
	}

	static Stream<Finding> check(AuditedBean bean) {
		Stream<Finding> ofJobs = ScheduledMethod.in(bean.locks(), bean.factory()).flatMap((job) -> check(job).stream());
		return Stream.concat(withoutSchedule(bean.locks()), ofJobs);
	}

	/**
	 * Returns whether Spring's scheduler calls a method.
	 */
	static boolean isScheduled(Method method, ConfigurableListableBeanFactory beans) {
		return JobDetector.isSchedulingEnabled(beans) && !Schedule.of(method, beans).isEmpty();
	}

	// The annotation of a class also covers its other methods. An abstract method can
	// receive its schedule in the class of the bean.
	private static Stream<Finding> withoutSchedule(List<MethodLock> locks) {
		boolean classHasJob = locks.stream().anyMatch((lock) -> !lock.onMethod() && lock.operation().scheduled());
		return locks.stream()
			.filter((lock) -> lock.runOn() != RunOn.DEFAULT && (lock.onMethod() || !classHasJob))
			.map(MethodLock::operation)
			.filter((lock) -> !lock.scheduled() && !Modifier.isAbstract(lock.method().getModifiers()))
			.map((lock) -> Finding.error(lock.location(), "runOn has no effect, because the method has no @Scheduled.",
					"Move @DistributedLock to the method that has @Scheduled, or remove runOn. To run the method once"
							+ " for a schedule that is declared elsewhere, replace runOn with waitTime = \"0s\","
							+ " onFailure = OnFailure.SKIP and a minHold slightly below the interval."));
	}

	private static Optional<Finding> check(ScheduledMethod job) {
		if (job.declaredRunOn().size() > 1) {
			return error(job, "its annotations have different values of runOn.", "Set runOn on only one of them.");
		}
		if (job.rule() == Rule.AMBIGUOUS) {
			return ambiguous(job);
		}
		if (job.rule() == Rule.ONE_INSTANCE && !job.repeats()) {
			return error(job, "a schedule that fires only once has no trigger that the instances share.",
					"Replace runOn with waitTime = \"0s\", onFailure = OnFailure.SKIP and a keepFor that covers"
							+ " the startup of all instances.");
		}
		if (job.declaredRunOn().contains(RunOn.ONE_INSTANCE) && job.hasOneTimeSchedule()) {
			return error(job, "one of its schedules fires only once, so every instance would run that one.",
					"Move that @Scheduled to a separate method with the same lock, and without runOn.");
		}
		if (job.rule() == Rule.ONE_INSTANCE && job.hasEqualIntervals()) {
			return error(job, "two of its schedules have the same interval, so one would skip the runs of the other.",
					"Replace them with one @Scheduled that has a shorter interval.");
		}
		if (job.rule() == Rule.ONE_INSTANCE && !job.isBlocking()) {
			return error(job,
					"every instance would run each trigger, because only a synchronous method can run once per trigger.",
					asynchronousRemedy(job));
		}
		return job.locks()
			.stream()
			.flatMap((lock) -> skippedDay(job, lock.operation()).or(() -> conflictingWait(job, lock)).stream())
			.findFirst()
			.or(() -> missingWait(job));
	}

	private static Optional<Finding> missingWait(ScheduledMethod job) {
		if (job.rule() != Rule.EVERY_INSTANCE || !excludesOthersWithoutWait(job)) {
			return Optional.empty();
		}
		return error(job, "with a waitTime of zero, an instance that finds the lock busy would not run the job.",
				"Remove the waitTime from the annotation and the lock's properties. To run the job once, set runOn = RunOn.ONE_INSTANCE instead.");
	}

	private static Optional<Finding> ambiguous(ScheduledMethod job) {
		String cause = job.hasInterval() ? "a fixedRate or fixedDelay" : "a waitTime above zero";
		String once = "To run the job once per " + (job.hasInterval() ? "interval" : "trigger")
				+ " across all instances, set runOn = RunOn.ONE_INSTANCE. ";
		return error(job, "with " + cause + ", it is ambiguous whether one instance or every instance runs the job.",
				job.isBlocking() ? once + everyInstanceRemedy(job) : asynchronousRemedy(job));
	}

	private static String asynchronousRemedy(ScheduledMethod job) {
		// Another job can delay a trigger, so the period is long, but within maxHold.
		Duration minHold = Stream
			.concat(job.schedules().stream().flatMap(JobChecks::intervals), Stream.of(job.maxHold()))
			.min(Comparator.naturalOrder())
			.orElseThrow()
			.multipliedBy(9)
			.dividedBy(10);
		return "To run the job once, make the method synchronous and set runOn = RunOn.ONE_INSTANCE, or set"
				+ " waitTime = \"0s\", minHold = \"" + format(minHold)
				+ "\", onFailure = OnFailure.SKIP without runOn. " + everyInstanceRemedy(job);
	}

	private static String everyInstanceRemedy(ScheduledMethod job) {
		return "To run it on every instance in turn, set runOn = RunOn.EVERY_INSTANCE"
				+ (excludesOthersWithoutWait(job) ? " and remove the waitTime." : ".");
	}

	private static boolean excludesOthersWithoutWait(ScheduledMethod job) {
		return job.hasExplicitWaitTime() && job.waitTime().isZero()
				&& job.exclusiveLocks().anyMatch(JobChecks::hasConstantKey);
	}

	private static Optional<Finding> skippedDay(ScheduledMethod job, LockOperation lock) {
		Duration period = period(lock);
		if (period.compareTo(HALF_A_DAY) < 0 || !hasConstantKey(lock)) {
			return Optional.empty();
		}
		return job.cronSchedules()
			.flatMap(CronSchedule::dailyIntervals)
			.min(Comparator.naturalOrder())
			.filter((interval) -> period.compareTo(interval) >= 0)
			.flatMap((interval) -> error(job,
					describePeriod(lock) + " and has the same key for every run, so it would skip the run that is due "
							+ format(interval) + " later.",
					"Set " + attribute(lock) + " = \"" + format(interval.dividedBy(2)) + "\"." + alternative(job)));
	}

	private static boolean hasConstantKey(LockOperation lock) {
		return Stream.concat(lock.key().stream(), lock.lockAll().stream())
			.map((part) -> part.analysis().source())
			.allMatch((source) -> source != null && CONSTANT.matcher(source).matches());
	}

	private static Optional<Finding> conflictingWait(ScheduledMethod job, MethodLock lock) {
		if (!ScheduledMethod.hasOwnPeriod(lock)) {
			return Optional.empty();
		}
		LockOperation operation = lock.operation();
		boolean outlastsPeriod = job.waitTime().compareTo(period(operation)) >= 0;
		if (job.rule() == Rule.LOCK_ONLY && job.cronSchedules().findAny().isPresent() && !job.hasExplicitWaitTime()
				&& outlastsPeriod) {
			return error(job,
					describePeriod(operation) + ", but inherits a waitTime of " + format(job.waitTime())
							+ ", so another instance would wait for the end of that period and repeat the run.",
					"Set waitTime = \"0s\", onFailure = OnFailure.SKIP." + alternative(job));
		}
		if (job.rule() == Rule.EVERY_INSTANCE && job.hasExplicitWaitTime() && !outlastsPeriod
				&& hasConstantKey(operation)) {
			return error(job,
					describePeriod(operation)
							+ ", which exceeds its waitTime, so not every instance would run the job.",
					"Remove " + attribute(operation) + " and the waitTime. To run the job once, remove runOn instead.");
		}
		return Optional.empty();
	}

	private static Optional<Finding> error(ScheduledMethod job, String problem, String action) {
		return Optional.of(Finding.error(job.location(), problem, action));
	}

	private static String alternative(ScheduledMethod job) {
		return (job.isBlocking() && job.rule() == Rule.LOCK_ONLY)
				? " Alternatively, replace minHold and keepFor with runOn = RunOn.ONE_INSTANCE." : "";
	}

	private static String describePeriod(LockOperation lock) {
		return "the lock '" + Printable.of(lock.name()) + "' stays locked for " + format(period(lock)) + " ("
				+ attribute(lock) + ")";
	}

	private static String attribute(LockOperation lock) {
		return period(lock).equals(ScheduledMethod.minHold(lock)) ? "minHold" : "keepFor";
	}

	static Duration period(LockOperation lock) {
		Duration kept = Objects.requireNonNullElse(lock.settings().keepFor(), Duration.ZERO);
		Duration minHold = ScheduledMethod.minHold(lock);
		return (kept.compareTo(minHold) > 0) ? kept : minHold;
	}

	static String format(Duration time) {
		if (time.toMillisPart() != 0) {
			return time.toMillis() + "ms";
		}
		if (time.toSecondsPart() != 0 || time.isZero()) {
			return time.toSeconds() + "s";
		}
		return (time.toMinutesPart() != 0) ? time.toMinutes() + "m" : time.toHours() + "h";
	}

	private static Stream<Duration> intervals(Schedule schedule) {
		return switch (schedule) {
			case CronSchedule cron -> intervals(cron.expression());
			case Schedule.Interval interval -> Stream.of(interval.length());
			case Schedule.OneTime _ -> Stream.empty();
		};
	}

	/** Returns the intervals between the next 100 runs, which may differ. */
	public static Stream<Duration> intervals(String cron) {
		CronExpression expression = CronExpression.parse(cron);
		List<LocalDateTime> runs = Stream
			.iterate(expression.next(LocalDateTime.now()), Objects::nonNull, expression::next)
			.limit(100)
			.toList();
		return IntStream.range(1, runs.size()).mapToObj((i) -> Duration.between(runs.get(i - 1), runs.get(i)));
	}

}
