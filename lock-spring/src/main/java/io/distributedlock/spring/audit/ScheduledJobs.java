package io.distributedlock.spring.audit;

import java.time.Duration;
import java.time.LocalDateTime;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.LockMode;
import io.distributedlock.LockSettings;
import io.distributedlock.spring.method.DurationText;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.text.Printable;
import org.slf4j.LoggerFactory;

import org.springframework.beans.BeansException;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.support.CronExpression;
import org.springframework.util.StringValueResolver;

/**
 * Warns about scheduled methods that every instance runs in turn. This is not a
 * {@link Finding}, which could fail the startup of an existing application.
 */
public final class ScheduledJobs {

	private ScheduledJobs() {
	}

	public static void check(List<MethodLock> locks, ConfigurableBeanFactory beans) {
		for (List<MethodLock> job : locks.stream()
			.collect(Collectors.groupingBy((lock) -> lock.operation().method()))
			.values()) {
			if (job.stream().allMatch(ScheduledJobs::isPlain)) {
				warn(job.get(0).operation(), new EmbeddedValueResolver(beans));
			}
		}
	}

	private static boolean isPlain(MethodLock lock) {
		LockSettings settings = lock.operation().settings();
		return lock.operation().scheduled() && !lock.explicitWaitTime() && !lock.operation().keeps()
				&& Duration.ZERO.equals(settings.minHold()) && lock.operation().mode() == LockMode.WRITE
				&& Objects.equals(settings.permits(), 1);
	}

	private static void warn(LockOperation job, StringValueResolver values) {
		long minHold = AnnotatedElementUtils.findMergedRepeatableAnnotations(job.method(), Scheduled.class)
			.stream()
			.flatMap((schedule) -> intervals(schedule, values))
			.mapToLong((interval) -> interval.toMillis() * 9 / 10)
			.min()
			.orElse(0);
		if (minHold > 0) {
			String text = (minHold % 1000 == 0) ? minHold / 1000 + "s" : minHold + "ms";
			LoggerFactory.getLogger(ScheduledJobs.class)
				.warn("{} is scheduled on every instance, and the lock '{}' only makes the instances run it in turn."
						+ " To run it on one instance, set these attributes of @DistributedLock: waitTime = \"0s\", minHold = \"{}\"{}, onFailure = OnFailure.SKIP.{}"
						+ " If every instance should run it, set only waitTime, for example to \"3s\", which silences this warning.",
						job.location(), Printable.of(job.name()), text,
						(minHold > Objects.requireNonNull(job.settings().maxHold()).toMillis())
								? ", maxHold = \"" + text + "\"" : "",
						(job.returnType().isPrimitive() && job.returnType() != void.class)
								? " Also change the return type to void." : "");
		}
	}

	private static Stream<Duration> intervals(Scheduled schedule, StringValueResolver values) {
		try {
			String cron = Objects.toString(values.resolveStringValue(schedule.cron()), "");
			String text = Objects
				.toString(values.resolveStringValue(schedule.fixedRateString() + schedule.fixedDelayString()), "");
			long amount = text.matches("\\d+") ? Long.parseLong(text)
					: Math.max(schedule.fixedRate(), schedule.fixedDelay());
			// Cron triggers fire together on all instances, so a short period is
			// sufficient.
			return !cron.isEmpty() ? Stream.concat(intervals(cron), Stream.of(Duration.ofMinutes(1))) : Stream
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
