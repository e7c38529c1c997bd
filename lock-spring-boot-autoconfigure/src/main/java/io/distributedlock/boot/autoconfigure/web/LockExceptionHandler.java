package io.distributedlock.boot.autoconfigure.web;

import java.util.Locale;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

import io.distributedlock.LockException;

import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestControllerAdvice;

/**
 * Handles the lock exceptions that the application does not handle. This advice has the
 * lowest precedence, and is registered after the application's.
 */
@RestControllerAdvice
class LockExceptionHandler {

	private final LockProblemDetails problems;

	LockExceptionHandler(LockProblemDetails problems) {
		this.problems = problems;
	}

	@ExceptionHandler(LockException.class)
	ResponseEntity<ProblemDetail> handle(Throwable thrown, Locale locale) throws Throwable {
		if (unwrap(thrown) instanceof LockException exception) {
			return this.problems.toResponse(exception, locale);
		}
		// Spring also matches causes, but the application has translated this exception.
		throw thrown;
	}

	private static Throwable unwrap(Throwable thrown) {
		boolean wrapper = thrown instanceof CompletionException || thrown instanceof ExecutionException;
		return (wrapper && thrown.getCause() != null) ? unwrap(thrown.getCause()) : thrown;
	}

}
