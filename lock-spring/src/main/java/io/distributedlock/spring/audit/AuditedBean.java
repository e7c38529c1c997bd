package io.distributedlock.spring.audit;

import java.lang.reflect.Method;
import java.util.List;
import java.util.stream.Stream;

import io.distributedlock.spring.aop.DefaultDistributedLockAdvisor;
import io.distributedlock.spring.job.MethodLock;
import io.distributedlock.spring.method.LockOperation;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/**
 * A bean whose class has lock annotations.
 *
 * @param name the name of the bean
 * @param type its class or, if there is no instance, its declared type
 * @param definition its definition, or null for the product of a factory bean and for an
 * instance that was registered directly
 * @param instance the object that callers use, or null if none has been created
 * @param proxied whether the instance is a proxy with the lock advisor
 * @param locks the valid annotations
 * @param hasInvalidAnnotations whether other annotations are already reported as invalid
 * @param injectedEarly whether a circular reference received it while it was being
 * created
 * @param unfinished whether a check must not create beans, which may depend on this one
 * @param advisor the lock advisor
 * @param factory the bean factory
 */
public record AuditedBean(String name, Class<?> type, @Nullable BeanDefinition definition, @Nullable Object instance,
		boolean proxied, List<MethodLock> locks, boolean hasInvalidAnnotations, boolean injectedEarly,
		boolean unfinished, DefaultDistributedLockAdvisor advisor, ConfigurableListableBeanFactory factory) {

	Stream<LockOperation> operations() {
		return this.locks.stream().map(MethodLock::operation);
	}

	boolean isIntercepted(Method method) {
		return this.advisor.getPointcut().getMethodMatcher().matches(method, this.type);
	}

}
