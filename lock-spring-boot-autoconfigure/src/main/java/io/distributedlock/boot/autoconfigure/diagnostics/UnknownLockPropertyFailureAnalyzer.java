package io.distributedlock.boot.autoconfigure.diagnostics;

import io.distributedlock.boot.autoconfigure.spelling.UnknownLockPropertyException;

import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/**
 * Says which properties of locks there are not, and what was probably meant.
 */
final class UnknownLockPropertyFailureAnalyzer extends AbstractFailureAnalyzer<UnknownLockPropertyException> {

	@Override
	protected FailureAnalysis analyze(Throwable rootFailure, UnknownLockPropertyException cause) {
		return new FailureAnalysis(String.join(System.lineSeparator(), cause.problems()),
				"Correct the names, or remove the properties. Unknown properties have no"
						+ " effect, so the locks would not behave as configured.",
				cause);
	}

}
