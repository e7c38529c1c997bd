package io.distributedlock.boot.autoconfigure.web;

import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

import io.distributedlock.LockException;
import org.jspecify.annotations.Nullable;

import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.web.bind.annotation.ResponseStatus;

/**
 * Selects the exceptions that receive a built-in response.
 */
final class LockFailures {

	private LockFailures() {
	}

	/**
	 * Returns the lock exception of a failed request. Spring also matches causes, so the
	 * result is null if the application has translated the exception or assigned it a
	 * status.
	 */
	static @Nullable LockException find(Throwable thrown) {
		boolean wrapper = thrown instanceof CompletionException || thrown instanceof ExecutionException;
		if (wrapper && thrown.getCause() != null) {
			return find(thrown.getCause());
		}
		boolean hasStatus = AnnotatedElementUtils.hasAnnotation(thrown.getClass(), ResponseStatus.class);
		return (thrown instanceof LockException exception && !hasStatus) ? exception : null;
	}

}
