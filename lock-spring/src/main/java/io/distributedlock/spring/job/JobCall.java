package io.distributedlock.spring.job;

import java.lang.reflect.Array;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.job.JobRetry;
import io.distributedlock.spring.held.HeldLocks;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;

/**
 * The part of the lock interceptor that is specific to a method with {@code @Scheduled}.
 * An object serves one call, which the scheduler or the application has made.
 */
public final class JobCall {

	private final @Nullable TriggeredCall triggered;

	private final BooleanSupplier stopped;

	private @Nullable JobRun run;

	/**
	 * Begins a call.
	 * @param invocation the call
	 * @param stopped whether the application is stopping
	 */
	public JobCall(MethodInvocation invocation, BooleanSupplier stopped) {
		this.triggered = TriggeredCall.of(invocation);
		this.stopped = stopped;
	}

	/**
	 * Acquires the locks of the method, unless its trigger must be skipped.
	 * @param locks acquires the markers of the trigger
	 * @param requests the locks of the call
	 * @param acquisition acquires those locks
	 * @return the locks, or null if the call is skipped
	 */
	public @Nullable HeldLocks acquire(LockTemplate locks, List<LockRequest> requests,
			Supplier<HeldLocks> acquisition) {
		if (this.triggered == null) {
			return new JobRetry(requests, Duration.ZERO, this.stopped).acquire(acquisition);
		}
		this.run = new JobRun(this.triggered, requests, acquisition, this.stopped);
		return this.run.acquire(locks);
	}

	/**
	 * Ends the call after its locks have been released.
	 * @param failed whether the call throws an exception
	 */
	public void end(boolean failed) {
		if (this.run != null) {
			this.run.end(failed);
		}
		else if (failed && this.triggered != null) {
			// The call has failed before its claim, for example in a key expression.
			this.triggered.job().record(this.triggered.firing().due().time(), JobOutcome.FAILED);
		}
	}

	/**
	 * Returns the result of a skipped call. The scheduler ignores it, but the proxy
	 * rejects null for a primitive type.
	 */
	public static @Nullable Object skippedResult(Method method) {
		Class<?> type = method.getReturnType();
		return (type.isPrimitive() && type != void.class) ? Array.get(Array.newInstance(type, 1), 0) : null;
	}

}
