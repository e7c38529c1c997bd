package io.distributedlock.spring.audit;

import java.time.Duration;
import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TimeZone;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.LockMode;
import io.distributedlock.LockSettings;
import io.distributedlock.spring.method.DurationText;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.text.Printable;

import org.springframework.beans.BeansException;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.support.CronExpression;
import org.springframework.util.StringValueResolver;

/**
 * Finds scheduled methods that every instance runs in turn.
 */
public final class ScheduledJobs {

	private ScheduledJobs() {
	}

	public static List<Finding> check(List<MethodLock> locks, ConfigurableBeanFactory beans) {
		List<Finding> findings = new ArrayList<>();
		for (List<MethodLock> job : locks.stream()
			.collect(Collectors.groupingBy((lock) -> lock.operation().method()))
			.values()) {
			if (job.stream().allMatch(ScheduledJobs::isPlain)) {
				warn(job.get(0).operation(), job.stream().anyMatch(MethodLock::explicitWaitTime),
						new EmbeddedValueResolver(beans), findings);
			}
		}
		return findings;
	}

	private static boolean isPlain(MethodLock lock) {
		LockSettings settings = lock.operation().settings();
		return lock.operation().scheduled() && (!lock.explicitWaitTime() || Duration.ZERO.equals(settings.waitTime()))
				&& !lock.operation().keeps() && Duration.ZERO.equals(settings.minHold())
				&& lock.operation().mode() == LockMode.WRITE && Objects.equals(settings.permits(), 1);
	}

	// A poller with a fixed rate or delay may omit the wait only to prevent overlaps.
	private static void warn(LockOperation job, boolean onlyCron, StringValueResolver values, List<Finding> findings) {
		Set<Scheduled> schedules = AnnotatedElementUtils.findMergedRepeatableAnnotations(job.method(), Scheduled.class);
		long minHold = schedules.stream()
			.flatMap((schedule) -> intervals(schedule, onlyCron, values))
			.mapToLong((interval) -> interval.toMillis() * 9 / 10)
			.min()
			.orElse(0);
		if (minHold > 0) {
			String text = (minHold % 1000 == 0) ? minHold / 1000 + "s" : minHold + "ms";
			findings.add(Finding.warning(job.location(),
					"the method is scheduled on every instance, and the lock '" + Printable.of(job.name())
							+ "' only makes the instances run it in turn.",
					("To run it on one instance, set these attributes of @DistributedLock: waitTime = \"0s\", minHold = \"%s\"%s, onFailure = OnFailure.SKIP.%s%s"
							+ " If every instance should run it, set only a waitTime above zero, such as \"3s\", which silences this warning.")
						.formatted(text,
								(minHold > Objects.requireNonNull(job.settings().maxHold()).toMillis())
										? ", maxHold = \"" + text + "\"" : "",
								(job.returnType().isPrimitive() && job.returnType() != void.class)
										? " Also change the return type to void." : "",
								(schedules.size() == 1 && job.key().isEmpty() && !job.locksSeveral())
										? dateAdvice(schedules.iterator().next(), values) : "")));
		}
	}

	private static String dateAdvice(Scheduled schedule, StringValueResolver values) {
		try {
			String zone = Objects.toString(values.resolveStringValue(schedule.zone()), "");
			return intervals(Objects.toString(values.resolveStringValue(schedule.cron()), ""))
				.anyMatch((interval) -> interval.toDays() == 0)
						? ""
						: " An instance that is delayed for longer repeats the run. Unless other methods share this lock,"
								+ " prevent that by replacing minHold with key = \"T(java.time.LocalDate).now("
								+ (zone.isEmpty() ? ""
										: "T(java.time.ZoneId).of('" + TimeZone.getTimeZone(zone).toZoneId() + "')")
								+ ")\", keepFor = \"36h\".";
		}
		catch (IllegalArgumentException | BeansException ex) {
			// The schedule has no cron expression, or its zone cannot be resolved.
			return "";
		}
	}

	private static Stream<Duration> intervals(Scheduled schedule, boolean onlyCron, StringValueResolver values) {
		try {
			String cron = Objects.toString(values.resolveStringValue(schedule.cron()), "");
			String text = Objects
				.toString(values.resolveStringValue(schedule.fixedRateString() + schedule.fixedDelayString()), "");
			long amount = text.matches("\\d+") ? Long.parseLong(text)
					: Math.max(schedule.fixedRate(), schedule.fixedDelay());
			if (!cron.isEmpty()) {
				// Another job can delay a trigger. One hour is the default maxHold.
				return Stream.concat(intervals(cron), Stream.of(Duration.ofHours(1)));
			}
			return onlyCron ? Stream.empty() : Stream
				.of((amount >= 0) ? Duration.of(amount, schedule.timeUnit().toChronoUnit()) : DurationText.parse(text));
		}
		catch (IllegalArgumentException | BeansException ex) {
			// The schedule is disabled, does not repeat, or cannot be resolved.
			return Stream.empty();
		}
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
