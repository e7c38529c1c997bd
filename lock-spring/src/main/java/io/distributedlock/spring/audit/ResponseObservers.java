package io.distributedlock.spring.audit;

import java.lang.reflect.Method;
import java.util.List;
import java.util.stream.Stream;

import io.distributedlock.spring.connection.Classpath;
import io.distributedlock.spring.job.MethodLock;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.spring.method.ReturnTypes;
import io.distributedlock.text.Printable;

/**
 * Finds locked methods that send their response before their transaction commits.
 */
final class ResponseObservers {

	private static final List<String> OBSERVERS = List.of("io.grpc.stub.StreamObserver",
			"org.apache.dubbo.common.stream.StreamObserver");

	private ResponseObservers() {
	}

	static Stream<Finding> check(AuditedBean bean) {
		return bean.locks()
			.stream()
			.map(MethodLock::operation)
			.filter((operation) -> Classpath.TRANSACTIONS && hasObserver(operation.method())
					&& new TransactionAttributes().commitsChanges(operation.method(), bean.type()))
			.map(ResponseObservers::error);
	}

	private static boolean hasObserver(Method method) {
		return Stream.of(method.getParameterTypes())
			.anyMatch((type) -> OBSERVERS.stream().anyMatch((name) -> ReturnTypes.isSubtype(type, name)));
	}

	private static Finding error(LockOperation operation) {
		return Finding.error(operation.location(),
				"the method responds through a StreamObserver before its transaction commits. If the lock '"
						+ Printable.of(operation.name())
						+ "' is lost, the client receives a success although the transaction rolls back.",
				"Move @DistributedLock, @Transactional and the processing to a method of another bean that returns"
						+ " the result. Pass that result to the observer after the call.");
	}

}
