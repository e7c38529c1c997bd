package io.distributedlock.spring.audit;

import io.distributedlock.spring.InvalidDistributedLockException;
import io.distributedlock.spring.expression.InvalidExpression;
import io.distributedlock.spring.lint.KeyNotes;
import org.jspecify.annotations.Nullable;

/**
 * A mistake that the startup audit reports.
 *
 * @param location the affected class, method or part of the setup
 * @param problem what is wrong
 * @param action the remedy
 * @param kind what the finding concerns, and whether it fails startup
 * @param cause the exception that revealed it, if any
 */
public record Finding(String location, String problem, String action, Kind kind, @Nullable Throwable cause) {

	public static Finding error(String location, String problem, String action) {
		return new Finding(location, problem, action, Kind.ANNOTATION, null);
	}

	public static Finding warning(String location, String problem, String action) {
		return new Finding(location, problem, action, Kind.WARNING, null);
	}

	public static Finding setup(String location, String problem, String action) {
		return new Finding(location, problem, action, Kind.SETUP, null);
	}

	/**
	 * Describes an annotation that cannot be parsed.
	 */
	public static Finding of(InvalidDistributedLockException ex) {
		return (ex.getCause() instanceof InvalidExpression invalid)
				? error(ex.location(), ex.problem(), KeyNotes.remedy(invalid)) : new Finding(ex.location(),
						ex.problem(), ex.action(), Kind.ANNOTATION, (ex.getCause() != null) ? ex.getCause() : ex);
	}

	public boolean fatal() {
		return this.kind != Kind.WARNING;
	}

	/**
	 * Where the mistake is, and whether it fails startup.
	 */
	public enum Kind {

		/** A probable mistake in an annotation. */
		WARNING,

		/** A definite mistake in an annotation. */
		ANNOTATION,

		/** A mistake in the setup. */
		SETUP

	}

}
