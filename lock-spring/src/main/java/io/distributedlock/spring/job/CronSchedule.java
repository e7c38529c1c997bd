package io.distributedlock.spring.job;

import java.lang.reflect.Method;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import org.springframework.beans.BeansException;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.support.CronExpression;
import org.springframework.util.StringUtils;
import org.springframework.util.StringValueResolver;

/**
 * The resolved attributes of one {@code @Scheduled(cron = ...)}.
 *
 * @param cron the expression
 * @param zone the time zone of the expression
 */
public record CronSchedule(CronExpression cron, ZoneId zone) {

	/** A shorter pause between two days belongs to a schedule that runs all day. */
	private static final Duration DAILY_PAUSE = Duration.ofHours(12);

	/** Covers both changes of daylight saving time. */
	private static final int DAYS_TO_CHECK = 366;

	/**
	 * Returns the cron schedules of a method, without those that are disabled or invalid.
	 */
	public static List<CronSchedule> of(Method method, ConfigurableBeanFactory beans) {
		StringValueResolver values = new EmbeddedValueResolver(beans);
		return AnnotatedElementUtils.findMergedRepeatableAnnotations(method, Scheduled.class)
			.stream()
			.flatMap((scheduled) -> resolve(scheduled, values).stream())
			.toList();
	}

	private static Optional<CronSchedule> resolve(Scheduled scheduled, StringValueResolver values) {
		try {
			String cron = Objects.toString(values.resolveStringValue(scheduled.cron()), "");
			String zone = Objects.toString(values.resolveStringValue(scheduled.zone()), "");
			return Optional.of(new CronSchedule(CronExpression.parse(cron),
					zone.isBlank() ? ZoneId.systemDefault() : StringUtils.parseTimeZoneString(zone).toZoneId()));
		}
		catch (IllegalArgumentException | BeansException ex) {
			// Spring reports an invalid schedule itself.
			return Optional.empty();
		}
	}

	/**
	 * Returns the intervals that begin with the first trigger of a day and end with that
	 * of a later day. Further triggers of a day are retries. Days that are not separated
	 * by a long pause have no such interval.
	 */
	public Stream<Duration> dailyIntervals() {
		Stream.Builder<Duration> intervals = Stream.builder();
		LocalDate today = LocalDate.now(this.zone);
		ZonedDateTime first = firstAfter(today);
		while (first != null && first.toLocalDate().isBefore(today.plusDays(DAYS_TO_CHECK))) {
			ZonedDateTime next = firstAfter(first.toLocalDate());
			if (next != null && next.equals(this.cron.next(next.minus(DAILY_PAUSE)))) {
				intervals.add(Duration.between(first, next));
			}
			first = next;
		}
		return intervals.build();
	}

	private @Nullable ZonedDateTime firstAfter(LocalDate day) {
		return this.cron.next(day.plusDays(1).atStartOfDay(this.zone).minusSeconds(1));
	}

}
