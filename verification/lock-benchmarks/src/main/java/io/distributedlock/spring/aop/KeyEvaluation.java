package io.distributedlock.spring.aop;

import java.lang.reflect.Method;
import java.util.Arrays;

import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.spring.transaction.OnActiveTransaction;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactory;

/**
 * The part of the interceptor that turns the arguments of a call into a request.
 */
public final class KeyEvaluation {

	private final LockOperation operation;

	private KeyEvaluation(LockOperation operation) {
		this.operation = operation;
	}

	/**
	 * Parses the annotation of a method.
	 * @param type the class
	 * @param methodName the annotated method
	 * @param beans the beans that the expression may call
	 * @return its evaluation
	 */
	public static KeyEvaluation of(Class<?> type, String methodName, BeanFactory beans) {
		AspectSettings settings = new AspectSettings(true, LockSettings.DEFAULTS, (name) -> LockSettings.NONE,
				OnActiveTransaction.DEFER, true, null);
		LockOperationSource source = new LockOperationSource(
				new LockOperationParser(() -> settings, (text) -> text, () -> beans));
		Method method = Arrays.stream(type.getDeclaredMethods())
			.filter((candidate) -> candidate.getName().equals(methodName))
			.findFirst()
			.orElseThrow();
		LockOperation operation = source.find(method, type);
		if (operation == null) {
			throw new IllegalArgumentException(method + " is not annotated");
		}
		return new KeyEvaluation(operation);
	}

	/**
	 * Makes the request of a call.
	 * @param arguments arguments of the call
	 * @return the request
	 */
	public LockRequest request(@Nullable Object[] arguments) {
		return this.operation.request(null, arguments);
	}

}
