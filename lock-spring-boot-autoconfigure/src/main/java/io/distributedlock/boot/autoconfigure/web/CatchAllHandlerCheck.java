package io.distributedlock.boot.autoconfigure.web;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

import io.distributedlock.DeadlockDetectedException;
import io.distributedlock.LockException;
import io.distributedlock.LockLostException;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockStoreException;
import io.distributedlock.spring.audit.Application;
import io.distributedlock.spring.audit.Finding;
import io.distributedlock.spring.audit.StartupCheck;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.context.ApplicationContext;
import org.springframework.web.method.ControllerAdviceBean;
import org.springframework.web.method.annotation.ExceptionHandlerMethodResolver;

/**
 * Logs at startup if a handler of the application for all exceptions takes precedence
 * over the responses of {@link LockProblemDetails}.
 */
class CatchAllHandlerCheck implements StartupCheck {

	private static final Logger logger = LoggerFactory.getLogger(CatchAllHandlerCheck.class);

	private static final List<Class<? extends LockException>> EXCEPTIONS = List.of(LockNotAcquiredException.class,
			DeadlockDetectedException.class, LockStoreException.class, LockLostException.class);

	private final ApplicationContext context;

	CatchAllHandlerCheck(ApplicationContext context) {
		this.context = context;
	}

	@Override
	public Stream<Finding> check(Application application) {
		// The advice is sorted by precedence, and the first matching handler applies.
		List<Class<? extends LockException>> unhandled = new ArrayList<>(EXCEPTIONS);
		for (ControllerAdviceBean advice : ControllerAdviceBean.findAnnotatedBeans(this.context)) {
			Class<?> type = advice.getBeanType();
			if (type != null) {
				check(type, unhandled);
			}
		}
		return Stream.empty();
	}

	private void check(Class<?> advice, List<Class<? extends LockException>> unhandled) {
		ExceptionHandlerMethodResolver handlers = new ExceptionHandlerMethodResolver(advice);
		Method catchAll = handlers.resolveMethodByExceptionType(RuntimeException.class);
		unhandled.removeIf((type) -> !Objects.equals(handlers.resolveMethodByExceptionType(type), catchAll));
		if (catchAll != null && !unhandled.isEmpty()) {
			logger.info("{}.{} also handles lock exceptions, so they do not receive the built-in HTTP responses."
					+ " To use those responses, inject LockProblemDetails into that class as 'problems', and add this method:"
					+ " @ExceptionHandler(LockException.class) ResponseEntity<ProblemDetail> handleLock(LockException ex, Locale locale)"
					+ " { return problems.toResponse(ex, locale); }", advice.getName(), catchAll.getName());
		}
	}

}
