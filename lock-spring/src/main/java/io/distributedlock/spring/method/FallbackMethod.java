package io.distributedlock.spring.method;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;

import io.distributedlock.LockException;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * One fallback method, and how it is called.
 *
 * @param method the method
 * @param takesArguments whether it receives the arguments of the locked method
 * @param takesException whether it receives the exception after them
 * @param silent whether it neither receives the exception nor returns a result
 * @param bean provides the bean that has the method, or null if the locked bean has it
 */
record FallbackMethod(Method method, boolean takesArguments, boolean takesException, boolean silent,
		@Nullable Supplier<Object> bean) {

	FallbackMethod {
		ReflectionUtils.makeAccessible(method);
	}

	@Nullable Object invoke(@Nullable Object target, @Nullable Object[] arguments, LockException exception) throws Throwable {
		// The last argument of a suspend function is its continuation.
		boolean suspending = ReturnTypes.isSuspending(this.method);
		int declared = arguments.length - (suspending ? 1 : 0);
		List<@Nullable Object> values = new ArrayList<@Nullable Object>(Arrays.<@Nullable Object>asList(arguments));
		if (this.takesException) {
			values.add(declared, exception);
		}
		if (!this.takesArguments) {
			values.subList(0, declared).clear();
		}
		Object receiver = target;
		Method invocable = this.method;
		if (this.bean != null) {
			receiver = this.bean.get();
			// A JDK proxy exposes only the methods of its interfaces.
			invocable = this.method.getDeclaringClass().isInstance(receiver) ? this.method
					: ClassUtils.getInterfaceMethodIfPossible(this.method, null);
			if (!invocable.getDeclaringClass().isInstance(receiver)) {
				receiver = Objects.requireNonNullElse(AopProxyUtils.getSingletonTarget(receiver), receiver);
			}
		}
		return suspending ? SuspendFunctions.invoke(invocable, receiver, values.toArray())
				: AopUtils.invokeJoinpointUsingReflection(receiver, invocable, values.toArray());
	}

}
