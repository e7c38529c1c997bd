package io.distributedlock.spring.method;

import java.lang.reflect.Method;

import kotlin.coroutines.Continuation;
import kotlinx.coroutines.Job;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;

import org.springframework.core.CoroutinesUtils;

/**
 * Calls suspend functions of Kotlin. A class of its own, since Kotlin need not be there.
 */
final class SuspendFunctions {

	private SuspendFunctions() {
	}

	/**
	 * Calls a function in the context of its caller, but not as a part of the caller's
	 * coroutine.
	 * @param arguments the last one is the continuation of the caller
	 */
	static Publisher<?> invoke(Method method, @Nullable Object target, @Nullable Object[] arguments) {
		Continuation<?> continuation = (Continuation<?>) arguments[arguments.length - 1];
		return CoroutinesUtils.invokeSuspendingFunction(continuation.getContext().minusKey(Job.Key), method, target,
				arguments);
	}

}
