package io.distributedlock.spring.transaction;

import java.lang.reflect.Method;
import java.util.Map;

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

	static final String FACTORY = "org.springframework.data.mongodb.MongoDatabaseFactory";

	static final String SESSION = "com.mongodb.client.ClientSession";

	private static final @Nullable Class<?> FACTORY_TYPE = find(FACTORY);

	private static final @Nullable Class<?> SESSION_TYPE = find(SESSION);

	private MongoSnapshot() {
	}

	/** Returns whether a MongoDB transaction of the thread has executed a command. */
	static boolean isTaken() {
		if (FACTORY_TYPE == null || SESSION_TYPE == null) {
			return false;
		}
		for (Map.Entry<Object, Object> resource : TransactionSynchronizationManager.getResourceMap().entrySet()) {
			Object session = FACTORY_TYPE.isInstance(resource.getKey())
					? PrivateField.MONGO_SESSION.read(resource.getValue()) : null;
			if (session != null && hasExecutedCommand(SESSION_TYPE, session)) {
				return true;
			}
		}
		return false;
	}

	private static boolean hasExecutedCommand(Class<?> type, Object session) {
		Method active = ClassUtils.getMethod(type, "hasActiveTransaction");
		Method operationTime = ClassUtils.getMethod(type, "getOperationTime");
		return Boolean.TRUE.equals(ReflectionUtils.invokeMethod(active, session))
				&& ReflectionUtils.invokeMethod(operationTime, session) != null;
	}

	private static @Nullable Class<?> find(String type) {
		ClassLoader loader = MongoSnapshot.class.getClassLoader();
		return ClassUtils.isPresent(type, loader) ? ClassUtils.resolveClassName(type, loader) : null;
	}

}
