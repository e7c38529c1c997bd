package io.distributedlock.spring.audit;

import java.util.stream.Stream;

import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.spring.method.ReturnTypes;

/**
 * Finds locked methods whose result is computed when the caller consumes it.
 */
final class LazyResults {

	private LazyResults() {
	}

	static Stream<Finding> check(AuditedBean bean) {
		return bean.locks().stream().map(MethodLock::operation).flatMap((operation) -> check(operation, bean.type()));
	}

	private static Stream<Finding> check(LockOperation operation, Class<?> type) {
		return ReturnTypes.lazyResult(operation.method(), type)
			.stream()
			.map((lazy) -> Finding.warning(operation.location(),
					"the method returns a lazy " + lazy.getSimpleName()
							+ ", whose elements are computed after the lock has been released.",
					"Collect the elements inside the method and return a List."));
	}

}
