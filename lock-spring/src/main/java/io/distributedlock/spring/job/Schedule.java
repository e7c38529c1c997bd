package io.distributedlock.spring.job;

import java.lang.reflect.Method;
import java.time.Duration;
import java.time.ZoneId;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;

import io.distributedlock.LockSettings;

import org.springframework.beans.BeansException;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.format.annotation.DurationFormat;
import org.springframework.format.datetime.standard.DurationFormatterUtils;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.support.CronExpression;
import org.springframework.util.StringUtils;
import org.springframework.util.StringValueResolver;

/**
 * The resolved attributes of one {@code @Scheduled}.
 */
public sealed interface Schedule permits CronSchedule, Schedule.Interval, Schedule.OneTime {

	/**
	 * Returns the text that identifies the schedule in the key of a marker.
	 */
	String expression();

	/**
	 * Returns the schedules of a method, without those that are disabled or invalid. Like
	 * Spring, it ignores the annotations of an overridden method.
	 */
	static List<Schedule> of(Method method, ConfigurableBeanFactory beans) {
		StringValueResolver values = new EmbeddedValueResolver(beans);
		UnaryOperator<String> resolver = (text) -> Objects.toString(values.resolveStringValue(text), "");
		return AnnotatedElementUtils.getMergedRepeatableAnnotations(method, Scheduled.class)
			.stream()
			.flatMap((scheduled) -> resolve(scheduled, resolver).stream())
			.toList();
	}

	private static Optional<Schedule> resolve(Scheduled scheduled, UnaryOperator<String> resolver) {
		try {
			String cron = resolver.apply(scheduled.cron());
			if (cron.isEmpty()) {
				return Optional.of(withoutCron(scheduled, resolver));
			}
			String zone = resolver.apply(scheduled.zone());
			return Optional.of(new CronSchedule(CronExpression.parse(cron),
					zone.isBlank() ? ZoneId.systemDefault() : StringUtils.parseTimeZoneString(zone).toZoneId()));
		}
		catch (IllegalArgumentException | BeansException ex) {
			// Spring reports an invalid schedule itself.
			return Optional.empty();
		}
	}

	private static Schedule withoutCron(Scheduled scheduled, UnaryOperator<String> resolver) {
		DurationFormat.Unit unit = DurationFormat.Unit.fromChronoUnit(scheduled.timeUnit().toChronoUnit());
		long number = Math.max(scheduled.fixedRate(), scheduled.fixedDelay());
		if (number >= 0) {
			return ofInterval(Duration.of(number, unit.asChronoUnit()));
		}
		// Spring accepts only one of the two.
		String text = resolver.apply(scheduled.fixedRateString()) + resolver.apply(scheduled.fixedDelayString());
		return text.isEmpty() ? new OneTime() : ofInterval(DurationFormatterUtils.detectAndParse(text, unit));
	}

	/**
	 * Returns the schedule of a fixed rate or delay. Applications use an endless one,
	 * such as {@code Long.MAX_VALUE}, to run a task once.
	 */
	static Schedule ofInterval(Duration length) {
		return (length.compareTo(LockSettings.MAX_DURATION) > 0) ? new OneTime() : new Interval(length);
	}

	/**
	 * A fixed rate or delay.
	 *
	 * @param length the rate or the delay
	 */
	record Interval(Duration length) implements Schedule {

		@Override
		public String expression() {
			return "every " + this.length;
		}

	}

	/**
	 * A schedule that fires only once.
	 */
	record OneTime() implements Schedule {

		@Override
		public String expression() {
			return "once";
		}

	}

}
