package io.distributedlock.spring.async;

import io.distributedlock.LockContext;
import io.distributedlock.LockOwner;
import io.distributedlock.hook.Internals;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;

/**
 * The leases that enclose the caller of an asynchronous locked method. The caller's
 * continuation, such as a {@code thenCompose} callback, runs on the thread that delivers
 * the result. Delivering it in this scope lets the continuation re-enter the same locks
 * as the caller.
 */
public final class CallerScope {

	/** The scope of a caller that is not nested in a locked call. */
	public static final CallerScope NONE = new CallerScope(null);

	private static final ThreadLocal<@Nullable LockOwner> CONTINUING = new ThreadLocal<>();

	private static final ThreadLocal<@Nullable LockOwner> WITHHELD = new ThreadLocal<>();

	private final @Nullable LockOwner caller;

	private CallerScope(@Nullable LockOwner caller) {
		this.caller = caller;
	}

	/**
	 * Captures the scope of the current thread.
	 */
	public static CallerScope capture() {
		LockOwner task = Internals.ACCESS.forTask(LockContext.owner());
		return (task == LockContext.owner() || task.enclosingLeases(null).isEmpty()) ? NONE : new CallerScope(task);
	}

	/**
	 * Runs a continuation of the caller on the current thread.
	 */
	public void run(Runnable continuation) {
		if (this.caller == null) {
			continuation.run();
			return;
		}
		LockContext.Scope scope = Internals.ACCESS.resume(this.caller);
		LockOwner previous = CONTINUING.get();
		CONTINUING.set(LockContext.owner());
		try {
			continuation.run();
		}
		finally {
			CONTINUING.set(previous);
			scope.close();
		}
	}

	/**
	 * Returns whether an owner is bound to the current thread to run a continuation.
	 */
	public static boolean isContinuing(LockOwner owner) {
		return CONTINUING.get() == owner;
	}

	/**
	 * Submits a task without propagating the caller's owner to it. The owner stays bound,
	 * so a task that the executor runs on the calling thread can still re-enter.
	 */
	public static @Nullable Object withholdOwner(MethodInvocation submission) throws Throwable {
		LockOwner previous = WITHHELD.get();
		WITHHELD.set(LockContext.boundOwner());
		try {
			return submission.proceed();
		}
		finally {
			WITHHELD.set(previous);
		}
	}

	/** An explicit owner is never withheld, because the application shares it. */
	public static boolean isWithheld(LockOwner owner) {
		return WITHHELD.get() == owner && Internals.ACCESS.forTask(owner) != owner;
	}

}
