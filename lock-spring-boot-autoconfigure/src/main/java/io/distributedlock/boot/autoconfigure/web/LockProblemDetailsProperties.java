package io.distributedlock.boot.autoconfigure.web;

import java.time.Duration;
import java.time.temporal.ChronoUnit;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.convert.DurationUnit;

/**
 * Properties of the HTTP responses for lock exceptions.
 *
 * @param enabled Whether to convert lock exceptions that the application does not handle
 * to ProblemDetail responses.
 * @param contentionStatus HTTP status for contention, a duplicate request or a deadlock.
 * @param unavailableStatus HTTP status for an outage of the store, load shedding or
 * shutdown.
 * @param lostStatus HTTP status for a lock that was lost while the method ran.
 * @param retryAfter Value of the Retry-After header for an outage, load shedding or
 * shutdown, and for contention with status 429 or 503. Rounded up to seconds.
 */
@ConfigurationProperties(LockProblemDetailsProperties.PREFIX)
record LockProblemDetailsProperties(@DefaultValue("true") boolean enabled, @DefaultValue("409") int contentionStatus,
		@DefaultValue("503") int unavailableStatus, @DefaultValue("500") int lostStatus,
		@DefaultValue("5s") @DurationUnit(ChronoUnit.SECONDS) Duration retryAfter) {

	static final String PREFIX = "distributed-lock.problem-details";

	LockProblemDetailsProperties {
		checkStatus("contention-status", contentionStatus);
		checkStatus("unavailable-status", unavailableStatus);
		checkStatus("lost-status", lostStatus);
		if (retryAfter.isNegative()) {
			throw new IllegalArgumentException(PREFIX + ".retry-after is negative. Set it to a duration such as 5s.");
		}
	}

	private static void checkStatus(String property, int status) {
		if (status < 400 || status > 599) {
			throw new IllegalArgumentException(PREFIX + "." + property + " is " + status
					+ ", which is not an error status. Set it to a value from 400 to 599.");
		}
	}

}
