package io.distributedlock.spring.transaction;

import java.lang.reflect.Method;

import org.jspecify.annotations.Nullable;

import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The snapshot of a MongoDB transaction, which its first command takes. Spring Data opens
 * a session for each transaction, and a session has no operation time until it receives a
 * reply. The holder of that session is not public.
 */
final class MongoSnapshot {

	private static final @Nullable Method SESSION = find("org.springframework.data.mongodb.MongoResourceHolder",
			"getSession");

	private static final @Nullable Method OPERATION_TIME = find("com.mongodb.session.ClientSession",
			"getOperationTime");

	private static final @Nullable Method ACTIVE = find("com.mongodb.client.ClientSession", "hasActiveTransaction");

	private MongoSnapshot() {
	}

	/** Returns whether a MongoDB transaction of the thread has executed a command. */
	static boolean isTaken() {
		for (Object resource : TransactionSynchronizationManager.getResourceMap().values()) {
			Object session = invoke(SESSION, resource);
			if (Boolean.TRUE.equals(invoke(ACTIVE, session)) && invoke(OPERATION_TIME, session) != null) {
				return true;
			}
		}
		return false;
	}

	private static @Nullable Object invoke(@Nullable Method method, @Nullable Object target) {
		return (method != null && method.getDeclaringClass().isInstance(target))
				? ReflectionUtils.invokeMethod(method, target) : null;
	}

	private static @Nullable Method find(String type, String name) {
		ClassLoader loader = MongoSnapshot.class.getClassLoader();
		// Applications with the reactive driver lack the types that the holder refers to.
		if (!ClassUtils.isPresent("com.mongodb.client.ClientSession", loader) || !ClassUtils.isPresent(type, loader)) {
			return null;
		}
		Method method = ReflectionUtils.findMethod(ClassUtils.resolveClassName(type, loader), name);
		if (method != null) {
			ReflectionUtils.makeAccessible(method);
		}
		return method;
	}

}
