package io.distributedlock.spring;

import org.jspecify.annotations.Nullable;

/**
 * A {@link DistributedLock @DistributedLock} that cannot work as it is written. Thrown
 * when the application starts, or when a bean is created later.
 */
public class InvalidDistributedLockException extends IllegalStateException {

	private static final long serialVersionUID = 1L;

	private final String location;

	private final String problem;

	private final String action;

	/**
	 * Makes the exception.
	 * @param location the method or class that carries the annotation
	 * @param problem what is wrong
	 * @param action what to type instead
	 * @param cause why, or null
	 */
	public InvalidDistributedLockException(String location, String problem, String action, @Nullable Throwable cause) {
		super("@DistributedLock on " + location + ": " + problem + " " + action, cause);
		this.location = location;
		this.problem = problem;
		this.action = action;
	}

	/**
	 * Returns where the annotation is.
	 * @return the method or class
	 */
	public String location() {
		return this.location;
	}

	/**
	 * Returns what is wrong.
	 * @return a sentence
	 */
	public String problem() {
		return this.problem;
	}

	/**
	 * Returns what to do about it.
	 * @return a sentence
	 */
	public String action() {
		return this.action;
	}

}
