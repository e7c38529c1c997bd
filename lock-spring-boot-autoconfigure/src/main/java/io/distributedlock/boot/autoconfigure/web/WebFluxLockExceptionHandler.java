package io.distributedlock.boot.autoconfigure.web;

import java.util.List;
import java.util.Locale;

import io.distributedlock.LockException;
import io.swagger.v3.oas.annotations.Hidden;
import reactor.core.publisher.Mono;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestControllerAdvice;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebExceptionHandler;

/**
 * Handles the lock exceptions that a WebFlux application does not handle. This advice has
 * the lowest precedence, and is registered after the application's.
 */
// The springdoc version of Knife4j fails on Spring 6.2 for advice that is not hidden.
@Hidden
@RestControllerAdvice
class WebFluxLockExceptionHandler {

	private final LockProblemDetails problems;

	private final ObjectProvider<WebExceptionHandler> handlers;

	WebFluxLockExceptionHandler(LockProblemDetails problems, ObjectProvider<WebExceptionHandler> handlers) {
		this.problems = problems;
		this.handlers = handlers;
	}

	@ExceptionHandler(LockException.class)
	Mono<ResponseEntity<ProblemDetail>> handle(Throwable thrown, ServerWebExchange exchange, Locale locale) {
		LockException exception = LockFailures.find(thrown);
		if (exception == null) {
			return Mono.error(thrown);
		}
		Mono<Void> handling = Mono.error(thrown);
		for (WebExceptionHandler handler : applicationHandlers()) {
			handling = handling.onErrorResume(thrown::equals, (unhandled) -> handler.handle(exchange, unhandled));
		}
		return handling.then(Mono.<ResponseEntity<ProblemDetail>>empty())
			.onErrorResume(thrown::equals, (unhandled) -> Mono.just(this.problems.toResponse(exception, locale)));
	}

	/**
	 * Returns the handlers that precede Spring Boot's, which responds to every exception.
	 * Its package depends on the version of Spring Boot.
	 */
	private List<WebExceptionHandler> applicationHandlers() {
		return this.handlers.orderedStream()
			.takeWhile((handler) -> !handler.getClass().getName().startsWith("org.springframework.boot."))
			.toList();
	}

}
