package io.distributedlock.spring.job;

import io.distributedlock.spring.RunOn;
import io.distributedlock.spring.method.LockOperation;

/**
 * One valid annotation, applied to one method.
 *
 * @param operation the operation of this annotation alone
 * @param onMethod whether the annotation is on a method rather than on a type
 * @param explicitWaitTime whether the annotation or the lock's properties set the wait
 * time
 * @param explicitMinHold whether they set {@code minHold} for a scheduled method
 * @param declaresWait whether the annotation of a scheduled method sets a wait time above
 * zero
 * @param runOn the attribute of that name
 */
public record MethodLock(LockOperation operation, boolean onMethod, boolean explicitWaitTime, boolean explicitMinHold,
		boolean declaresWait, RunOn runOn) {
}
