package io.distributedlock.spring.job;

import java.time.Duration;
import java.time.LocalDateTime;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.LockMode;
import io.distributedlock.spring.audit.Finding;
import io.distributedlock.spring.audit.MethodLock;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.spring.method.MethodStyle;
import io.distributedlock.text.Printable;

import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.scheduling.support.CronExpression;

/**
 * Decides which cron jobs run once per trigger, and rejects those whose attributes would
 * repeat or skip a run.
 */
public final class JobChecks {

	private static final Pattern CONSTANT = Pattern
		.compile("('[^']*+'|(#root\\.)?(methodName|method|targetClass)(\\.name|\\.simpleName)?|[\\d\\s+,{}()])*+");

	/** No daily interval is shorter, so shorter periods need no look at the calendar. */
	private static final Duration HALF_A_DAY = Duration.ofHours(12);

	private JobChecks() {
	}

	public static List<Finding> check(List<MethodLock> locks, ConfigurableBeanFactory beans) {
		return jobs(locks, beans).flatMap((job) -> check(job).stream()).toList();
	}

	/**
	 * Returns the jobs whose cron triggers run on one instance.
	 */
	public static Stream<Job> oncePerTrigger(List<MethodLock> locks, ConfigurableBeanFactory beans) {
		return jobs(locks, beans).filter((job) -> job.isPlain() && job.isBlocking());
	}

	private static Stream<Job> jobs(List<MethodLock> locks, ConfigurableBeanFactory beans) {
		return locks.stream()
			.filter((lock) -> lock.operation().scheduled())
			.collect(Collectors.groupingBy((lock) -> lock.operation().method()))
			.entrySet()
			.stream()
			.map((method) -> new Job(method.getValue(), CronSchedule.of(method.getKey(), beans)))
			.filter((job) -> !job.schedules().isEmpty());
	}

	private static Optional<Finding> check(Job job) {
		if (job.isPlain() && !job.isBlocking()) {
			return Optional.of(asynchronousJob(job));
		}
		return job.locks()
			.stream()
			.flatMap((lock) -> skippedDay(job, lock.operation()).or(() -> longWait(job, lock)).stream())
			.findFirst();
	}

	private static Finding asynchronousJob(Job job) {
		LockOperation lock = job.operations().get(0);
		// Another job can delay a trigger, so the period is long, but within maxHold.
		Duration minHold = Stream
			.concat(job.schedules().stream().flatMap((schedule) -> intervals(schedule.cron().toString())),
					Stream.of(Objects.requireNonNull(lock.settings().maxHold())))
			.min(Comparator.naturalOrder())
			.orElseThrow()
			.multipliedBy(9)
			.dividedBy(10);
		return Finding.error(lock.location(),
				"every instance would run each cron trigger, because only a synchronous method can run once per trigger.",
				"Make the method synchronous, or set waitTime = \"0s\", minHold = \"" + format(minHold)
						+ "\", onFailure = OnFailure.SKIP. If every instance should run the job, set only waitTime = \"3s\".");
	}

	private static Optional<Finding> skippedDay(Job job, LockOperation lock) {
		Duration period = period(lock);
		if (period.compareTo(HALF_A_DAY) < 0 || !hasConstantKey(lock)) {
			return Optional.empty();
		}
		return job.schedules()
			.stream()
			.flatMap(CronSchedule::dailyIntervals)
			.min(Comparator.naturalOrder())
			.filter((interval) -> period.compareTo(interval) >= 0)
			.map((interval) -> Finding.error(lock.location(),
					describePeriod(lock) + " and has the same key for every run, so it would skip the run that is due "
							+ format(interval) + " later.",
					"Set " + attribute(lock) + " = \"" + format(interval.dividedBy(2)) + "\"." + alternative(job)));
	}

	private static boolean hasConstantKey(LockOperation lock) {
		return Stream.concat(lock.key().stream(), lock.lockAll().stream())
			.map((part) -> part.analysis().source())
			.allMatch((source) -> source != null && CONSTANT.matcher(source).matches());
	}

	private static Optional<Finding> longWait(Job job, MethodLock lock) {
		// A call uses the shortest wait time of its locks.
		Duration waitTime = job.operations()
			.stream()
			.map((each) -> Objects.requireNonNull(each.settings().waitTime()))
			.min(Comparator.naturalOrder())
			.orElseThrow();
		LockOperation operation = lock.operation();
		if (job.hasExplicitWaitTime() || !hasOwnPeriod(lock) || waitTime.compareTo(period(operation)) < 0) {
			return Optional.empty();
		}
		return Optional.of(Finding.error(operation.location(),
				describePeriod(operation) + ", but inherits a waitTime of " + format(waitTime)
						+ ", so another instance would wait for the end of that period and repeat the run.",
				"Set waitTime = \"0s\", onFailure = OnFailure.SKIP." + alternative(job)));
	}

	private static String alternative(Job job) {
		return job.isBlocking()
				? " Alternatively, remove waitTime, minHold and keepFor, and the job runs once per trigger." : "";
	}

	private static boolean hasOwnPeriod(MethodLock lock) {
		return lock.operation().keeps() || (lock.explicitMinHold() && !minHold(lock.operation()).isZero());
	}

	private static String describePeriod(LockOperation lock) {
		return "the lock '" + Printable.of(lock.name()) + "' stays locked for " + format(period(lock)) + " ("
				+ attribute(lock) + ")";
	}

	private static String attribute(LockOperation lock) {
		return period(lock).equals(minHold(lock)) ? "minHold" : "keepFor";
	}

	private static Duration period(LockOperation lock) {
		Duration kept = Objects.requireNonNullElse(lock.settings().keepFor(), Duration.ZERO);
		return (kept.compareTo(minHold(lock)) > 0) ? kept : minHold(lock);
	}

	private static Duration minHold(LockOperation lock) {
		return Objects.requireNonNullElse(lock.settings().minHold(), Duration.ZERO);
	}

	private static String format(Duration time) {
		if (time.toMillisPart() != 0) {
			return time.toMillis() + "ms";
		}
		if (time.toSecondsPart() != 0) {
			return time.toSeconds() + "s";
		}
		return (time.toMinutesPart() != 0) ? time.toMinutes() + "m" : time.toHours() + "h";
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

	/**
	 * A locked method with a cron schedule.
	 *
	 * @param locks its annotations
	 * @param schedules its cron schedules
	 */
	public record Job(List<MethodLock> locks, List<CronSchedule> schedules) {

		public List<LockOperation> operations() {
			return this.locks.stream().map(MethodLock::operation).toList();
		}

		private boolean hasExplicitWaitTime() {
			return this.locks.stream().anyMatch(MethodLock::explicitWaitTime);
		}

		private boolean isBlocking() {
			return this.locks.get(0).operation().style() == MethodStyle.BLOCKING;
		}

		// Read locks and semaphores are meant to admit several instances.
		private boolean isPlain() {
			return !hasExplicitWaitTime() && this.locks.stream().noneMatch(JobChecks::hasOwnPeriod) && operations()
				.stream()
				.anyMatch((lock) -> lock.mode() == LockMode.WRITE && Objects.equals(lock.settings().permits(), 1));
		}

	}

}
