package io.distributedlock.spring.audit;

import java.util.Set;
import java.util.stream.Stream;

import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.spring.method.ReturnTypes;

/**
 * Finds locked methods whose result is computed when the caller consumes it.
 */
final class LazyResults {

	// Iterable and Supplier are absent, because they are usually not lazy or are meant to
	// run later.
	private static final Set<String> LAZY = Set.of("java.util.stream.BaseStream", "java.util.Iterator",
			"java.util.Spliterator", "java.util.Enumeration", "kotlin.sequences.Sequence");

	private LazyResults() {
	}

	static Stream<Finding> check(AuditedBean bean) {
		return bean.locks().stream().map(MethodLock::operation).flatMap((operation) -> check(operation, bean.type()));
	}

	private static Stream<Finding> check(LockOperation operation, Class<?> type) {
		return ReturnTypes.findInResult(LAZY, operation.method(), type)
			.stream()
			.map((lazy) -> Finding.warning(operation.location(),
					"the method returns a lazy " + lazy.getSimpleName()
							+ ", whose elements are computed after the lock has been released.",
					"Collect the elements inside the method and return a List."));
	}

}
