package io.distributedlock.spring.audit;

import java.lang.reflect.Method;
import java.util.List;
import java.util.function.Predicate;

import io.distributedlock.spring.method.LockOperation;

import org.springframework.context.event.EventListener;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;

/**
 * Checks a bean whose proxy was injected while the bean was being created. Spring then
 * passes the object behind the proxy to the post-processors that register jobs and
 * message listeners.
 */
public final class EarlyProxies {

	private static final String MESSAGE_MAPPING = "org.springframework.messaging.handler.annotation.MessageMapping";

	private EarlyProxies() {
	}

	/**
	 * Finds the locked methods that Spring would call without the proxy.
	 * @param beanName the name of the bean
	 * @param locks the annotations of its class
	 * @param scheduled selects the methods that the scheduler calls
	 */
	public static List<Finding> check(String beanName, List<MethodLock> locks, Predicate<Method> scheduled) {
		return locks.stream()
			.map(MethodLock::operation)
			.filter((operation) -> scheduled.test(operation.method()) || isMessageListener(operation.method()))
			.map((operation) -> finding(beanName, operation))
			.toList();
	}

	// Event listeners and the methods of controllers, which have @MessageMapping itself,
	// obtain their bean by its name, and thus the proxy.
	private static boolean isMessageListener(Method method) {
		MergedAnnotations annotations = MergedAnnotations.from(method, SearchStrategy.TYPE_HIERARCHY);
		if (annotations.isPresent(EventListener.class)) {
			return false;
		}
		return annotations.stream().map((annotation) -> annotation.getType()).anyMatch((type) -> {
			boolean handlesMessages = MergedAnnotations.from(type).isDirectlyPresent(MESSAGE_MAPPING);
			boolean ofSpring = type.getName().startsWith("org.springframework.");
			return (handlesMessages && ofSpring) || type.getSimpleName().endsWith("Listener");
		});
	}

	private static Finding finding(String beanName, LockOperation operation) {
		return Finding.error(operation.location(),
				"the bean '" + beanName + "' is part of a circular reference, so Spring would call this method"
						+ " without its proxy, and without the lock.",
				"Add @Lazy to each field or parameter of the cycle that injects '" + beanName
						+ "', or move the method to a bean that is not part of the cycle.");
	}

}
