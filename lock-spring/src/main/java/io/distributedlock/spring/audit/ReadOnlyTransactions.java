package io.distributedlock.spring.audit;

import java.util.stream.Stream;

import io.distributedlock.spring.connection.Classpath;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.text.Printable;

/**
 * Finds methods with an exclusive lock that inherit a read-only transaction from a type.
 * Such a method usually writes, and JPA discards its changes without an error.
 */
final class ReadOnlyTransactions {

	private ReadOnlyTransactions() {
	}

	static Stream<Finding> check(AuditedBean bean) {
		if (!Classpath.TRANSACTIONS) {
			return Stream.empty();
		}
		TransactionAttributes attributes = new TransactionAttributes();
		return bean.operations()
			.filter((operation) -> operation.isExclusive()
					&& attributes.inheritsReadOnly(operation.method(), bean.type()))
			.map(ReadOnlyTransactions::warning);
	}

	private static Finding warning(LockOperation operation) {
		return Finding.warning(operation.location(),
				"the method acquires the exclusive lock '" + Printable.of(operation.name())
						+ "', but inherits @Transactional(readOnly = true) from a class or interface,"
						+ " so its changes can be discarded without an error.",
				"Annotate the method with @Transactional, or with @Transactional(readOnly = true) if it only reads."
						+ " If it writes and a caller has a read-only transaction, use"
						+ " @Transactional(propagation = Propagation.REQUIRES_NEW).");
	}

}
