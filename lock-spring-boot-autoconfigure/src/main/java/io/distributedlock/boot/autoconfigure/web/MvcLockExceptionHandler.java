package io.distributedlock.boot.autoconfigure.web;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

import io.distributedlock.LockException;
import io.swagger.v3.oas.annotations.Hidden;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestControllerAdvice;
import org.springframework.web.servlet.HandlerExceptionResolver;
import org.springframework.web.servlet.HandlerMapping;
import org.springframework.web.servlet.ModelAndView;
import org.springframework.web.servlet.handler.HandlerExceptionResolverComposite;
import org.springframework.web.servlet.mvc.method.annotation.ExceptionHandlerExceptionResolver;
import org.springframework.web.servlet.mvc.support.DefaultHandlerExceptionResolver;

/**
 * Handles the lock exceptions that a Spring MVC application does not handle. This advice
 * has the lowest precedence, and is registered after the application's.
 */
// The springdoc version of Knife4j fails on Spring 6.2 for advice that is not hidden.
@Hidden
@RestControllerAdvice
class MvcLockExceptionHandler {

	private final LockProblemDetails problems;

	private final ObjectProvider<HandlerExceptionResolver> resolvers;

	MvcLockExceptionHandler(LockProblemDetails problems, ObjectProvider<HandlerExceptionResolver> resolvers) {
		this.problems = problems;
		this.resolvers = resolvers;
	}

	@ExceptionHandler(LockException.class)
	Object handle(Exception thrown, HttpServletRequest request, HttpServletResponse response, Locale locale)
			throws Exception {
		Object handler = request.getAttribute(HandlerMapping.BEST_MATCHING_HANDLER_ATTRIBUTE);
		for (HandlerExceptionResolver resolver : laterResolvers()) {
			ModelAndView resolved = resolver.resolveException(request, response, handler, thrown);
			if (resolved != null) {
				return resolved;
			}
		}
		LockException exception = LockFailures.find(thrown);
		if (exception == null) {
			throw thrown;
		}
		return this.problems.toResponse(exception, locale);
	}

	/**
	 * Returns the resolvers that would receive the exception without this advice.
	 * Spring's default resolver is omitted, because it mistakes a reset connection of the
	 * store for a disconnected client.
	 */
	private List<HandlerExceptionResolver> laterResolvers() {
		return this.resolvers.orderedStream()
			.flatMap(MvcLockExceptionHandler::flatten)
			.dropWhile((resolver) -> !(resolver instanceof ExceptionHandlerExceptionResolver))
			.filter((resolver) -> !(resolver instanceof ExceptionHandlerExceptionResolver))
			.filter((resolver) -> resolver.getClass() != DefaultHandlerExceptionResolver.class)
			.toList();
	}

	private static Stream<HandlerExceptionResolver> flatten(HandlerExceptionResolver resolver) {
		return (resolver instanceof HandlerExceptionResolverComposite composite)
				? composite.getExceptionResolvers().stream() : Stream.of(resolver);
	}

}
