package io.distributedlock.spring.job;

import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import org.springframework.scheduling.support.CronExpression;

/**
 * The resolved attributes of one {@code @Scheduled(cron = ...)}.
 *
 * @param cron the expression
 * @param zone the time zone of the expression
 */
public record CronSchedule(CronExpression cron, ZoneId zone) implements Schedule {

	/** A shorter pause between two days belongs to a schedule that runs all day. */
	private static final Duration DAILY_PAUSE = Duration.ofHours(12);

	/** Covers both changes of daylight saving time. */
	private static final int DAYS_TO_CHECK = 366;

	@Override
	public String expression() {
		return this.cron.toString();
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
