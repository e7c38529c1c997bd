package io.distributedlock.spring.audit;

import java.util.List;
import java.util.stream.Stream;

import io.distributedlock.spring.connection.Classpath;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.spring.method.MethodStyle;
import io.distributedlock.spring.method.ReturnTypes;
import io.distributedlock.text.Printable;

/**
 * Finds the parameters through which a framework works past the lock of a method.
 */
final class FrameworkParameters {

	private static final List<String> LOADERS = List.of("org.dataloader.DataLoader",
			"org.dataloader.DataLoaderRegistry", "graphql.schema.DataFetchingEnvironment");

	private static final List<String> OBSERVERS = List.of("io.grpc.stub.StreamObserver",
			"org.apache.dubbo.common.stream.StreamObserver");

	private FrameworkParameters() {
	}

	// A warning, because the parameter does not show whether the method loads anything.
	static Stream<Finding> checkDataLoaders(AuditedBean bean) {
		return bean.operations()
			.filter((operation) -> operation.style() != MethodStyle.BLOCKING)
			.flatMap((operation) -> parameters(operation, LOADERS).map((type) -> Finding.warning(operation.location(),
					"the method is asynchronous and has a " + type.getSimpleName() + " parameter. GraphQL dispatches"
							+ " each DataLoader before the method starts, so a load can hang and hold the lock '"
							+ Printable.of(operation.name()) + "' until maxHold.",
					"Move @DistributedLock and the code that needs it to a synchronous method of another bean, and"
							+ " load outside that method.")));
	}

	static Stream<Finding> checkObservers(AuditedBean bean) {
		return bean.operations()
			.filter((operation) -> Classpath.TRANSACTIONS && parameters(operation, OBSERVERS).findAny().isPresent()
					&& new TransactionAttributes().commitsChanges(operation.method(), bean.type()))
			.map((operation) -> Finding.error(operation.location(),
					"the method responds through a StreamObserver before its transaction commits. If the lock '"
							+ Printable.of(operation.name())
							+ "' is lost, the client receives a success although the transaction rolls back.",
					"Move @DistributedLock, @Transactional and the processing to a method of another bean that returns"
							+ " the result. Pass that result to the observer after the call."));
	}

	private static Stream<Class<?>> parameters(LockOperation operation, List<String> supertypes) {
		return Stream.of(operation.method().getParameterTypes())
			.filter((type) -> supertypes.stream().anyMatch((name) -> ReturnTypes.isSubtype(type, name)));
	}

}
