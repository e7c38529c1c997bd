package io.distributedlock.boot.autoconfigure.web;

import java.time.Duration;
import java.util.Locale;

import io.distributedlock.DeadlockDetectedException;
import io.distributedlock.LockException;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockStoreException;
import io.distributedlock.boot.autoconfigure.monitoring.LogLimit;
import io.distributedlock.spi.Ticker;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.context.MessageSource;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;

/**
 * Converts lock exceptions to {@link ProblemDetail} responses. A response never contains
 * the exception's message, which names keys, hosts and holders.
 * <p>
 * The bean exists unless {@code distributed-lock.problem-details.enabled} is false. An
 * exception handler of the application may delegate to it.
 */
public final class LockProblemDetails {

	private static final Logger logger = LoggerFactory.getLogger(LockProblemDetails.class);

	private final LockProblemDetailsProperties properties;

	private final MessageSource messages;

	private final LogLimit warnings = new LogLimit(20, Duration.ofSeconds(30), Ticker.SYSTEM);

	LockProblemDetails(LockProblemDetailsProperties properties, MessageSource messages) {
		this.properties = properties;
		this.messages = messages;
	}

	/**
	 * Returns the response for an exception. Also logs the exception, because Spring does
	 * not log one that has been handled.
	 * @param exception the exception
	 * @param locale the locale of the request
	 * @return the response
	 */
	public ResponseEntity<ProblemDetail> toResponse(LockException exception, Locale locale) {
		if (exception instanceof LockNotAcquiredException rejection) {
			logger.debug("{}", rejection.getMessage());
			return switch (rejection.reason()) {
				case BUSY, TIMED_OUT -> contention(rejection, locale);
				case PREDICTED_TIMEOUT, SHUTTING_DOWN, INTERRUPTED -> unavailable(locale);
			};
		}
		if (exception instanceof DeadlockDetectedException || exception instanceof LockStoreException) {
			long skipped = this.warnings.tryPass();
			if (skipped >= 0) {
				logger.warn("A request failed: {}{}", exception.getMessage(), LogLimit.more(skipped));
			}
			return (exception instanceof LockStoreException) ? unavailable(locale) : contention(null, locale);
		}
		logger.error("A request failed and may have been processed in part", exception);
		return ResponseEntity
			.of(problem(this.properties.lostStatus(), detail("lost",
					"The request may have been processed in part. Check its result before you repeat it.", locale)))
			.build();
	}

	private ResponseEntity<ProblemDetail> contention(@Nullable LockNotAcquiredException rejection, Locale locale) {
		String userMessage = (rejection != null) ? rejection.userMessage(locale) : null;
		String detail = (userMessage != null) ? userMessage
				: detail("contention", "The request conflicts with a current or earlier request.", locale);
		ProblemDetail problem = problem(this.properties.contentionStatus(), detail);
		problem.setProperty("earlierCallCompleted", rejection != null && rejection.earlierCallCompleted());
		boolean invitesRetry = problem.getStatus() == 429 || problem.getStatus() == 503;
		return invitesRetry ? withRetryAfter(problem) : ResponseEntity.of(problem).build();
	}

	private ResponseEntity<ProblemDetail> unavailable(Locale locale) {
		return withRetryAfter(problem(this.properties.unavailableStatus(),
				detail("unavailable", "The service is temporarily unavailable. Try again later.", locale)));
	}

	private ResponseEntity<ProblemDetail> withRetryAfter(ProblemDetail problem) {
		Duration retryAfter = this.properties.retryAfter();
		return ResponseEntity.of(problem)
			.header(HttpHeaders.RETRY_AFTER,
					Long.toString(retryAfter.getSeconds() + Integer.signum(retryAfter.getNano())))
			.build();
	}

	private @Nullable String detail(String kind, String defaultText, Locale locale) {
		return this.messages.getMessage(LockProblemDetailsProperties.PREFIX + "." + kind, null, defaultText, locale);
	}

	private static ProblemDetail problem(int status, @Nullable String detail) {
		return ProblemDetail.forStatusAndDetail(HttpStatusCode.valueOf(status), detail);
	}

}
