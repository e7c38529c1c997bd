package io.distributedlock.boot.autoconfigure.spelling;

import java.util.List;

import io.distributedlock.boot.autoconfigure.diagnostics.AbstractLockStoreSetupException;

/**
 * The configuration has properties of locks that there are not, most likely misspelt.
 */
public final class UnknownLockPropertyException extends AbstractLockStoreSetupException {

	private static final long serialVersionUID = 1L;

	private final transient List<String> problems;

	/**
	 * Makes the exception.
	 * @param problems a sentence about each property
	 */
	UnknownLockPropertyException(List<String> problems) {
		super(String.join(" ", problems), null);
		this.problems = problems;
	}

	@Override
	protected String description() {
		return String.join(System.lineSeparator(), this.problems);
	}

	@Override
	protected String action() {
		return "Correct the names, or remove the properties. Unknown properties have no"
				+ " effect, so the locks would not behave as configured.";
	}

}
