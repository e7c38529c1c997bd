package io.distributedlock.spring.aop;

import java.lang.reflect.Method;

import io.distributedlock.spring.InvalidDistributedLockException;
import io.distributedlock.spring.aop.LockOperationSource.LockedClass;
import io.distributedlock.spring.method.LockOperation;

import org.springframework.aop.support.StaticMethodMatcherPointcut;

/**
 * Matches the methods that have a {@link LockOperation}.
 */
final class DistributedLockPointcut extends StaticMethodMatcherPointcut {

	private final LockOperationSource source;

	private volatile boolean deferErrors;

	DistributedLockPointcut(LockOperationSource source) {
		this.source = source;
		setClassFilter(this::needsProxy);
	}

	/**
	 * Sets whether a bean with an invalid annotation may be created, because the startup
	 * audit is going to report it together with all other problems.
	 */
	void setDeferErrors(boolean deferErrors) {
		this.deferErrors = deferErrors;
	}

	private boolean needsProxy(Class<?> type) {
		LockedClass locked = this.source.inspect(type);
		return (this.deferErrors && locked.hasErrors()) ? LockOperationSource.canBeProxied(type)
				: !this.source.findAll(type).isEmpty();
	}

	@Override
	public boolean matches(Method method, Class<?> targetClass) {
		try {
			return this.source.find(method, targetClass) != null;
		}
		catch (InvalidDistributedLockException ex) {
			// The interceptor throws it, so that the method never runs without its lock.
			return true;
		}
	}

	@Override
	public String toString() {
		return "@DistributedLock";
	}

}
