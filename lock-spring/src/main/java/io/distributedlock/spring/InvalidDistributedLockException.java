package io.distributedlock.spring;

import java.lang.reflect.Method;
import java.util.Collection;

import io.distributedlock.spring.audit.Finding;
import io.distributedlock.spring.method.LockOperation;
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

	InvalidDistributedLockException(Method method, Class<?> targetClass, String problem, String action) {
		this(method, targetClass, problem, action, null);
	}

	InvalidDistributedLockException(Method method, Class<?> targetClass, String problem, String action,
			@Nullable Throwable cause) {
		this(LockOperation.describe(method, targetClass), problem, action, cause);
	}

	/**
	 * Creates one exception for all findings of the audit.
	 */
	static InvalidDistributedLockException of(Collection<Finding> findings) {
		Finding first = findings.iterator().next();
		if (findings.size() == 1 && first.fatal()) {
			return new InvalidDistributedLockException(first.location(), first.problem(), first.action(),
					first.cause());
		}
		String problems = "the startup audit found the following."
				+ Finding.list(findings, (finding) -> (finding.fatal() ? "" : "(warning) ") + finding.problem());
		String actions = "Apply these remedies." + Finding.list(findings, Finding::action);
		if (findings.stream().noneMatch(Finding::fatal)) {
			actions += "%nTo start anyway, set distributed-lock.audit.fail-on-warning=false.".formatted();
		}
		return new InvalidDistributedLockException(Finding.locations(findings), problems + System.lineSeparator(),
				actions, null);
	}

	Finding toFinding() {
		return new Finding(this.location, this.problem, this.action, true, (getCause() != null) ? getCause() : this);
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
