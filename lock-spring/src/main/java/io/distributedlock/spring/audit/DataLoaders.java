package io.distributedlock.spring.audit;

import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

import io.distributedlock.spring.job.MethodLock;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.spring.method.MethodStyle;
import io.distributedlock.spring.method.ReturnTypes;
import io.distributedlock.text.Printable;

/**
 * Finds asynchronous methods that can use a data loader of GraphQL. This is a warning,
 * because the parameter does not show whether the method loads anything.
 */
final class DataLoaders {

	private static final List<String> LOADERS = List.of("org.dataloader.DataLoader",
			"org.dataloader.DataLoaderRegistry", "graphql.schema.DataFetchingEnvironment");

	private DataLoaders() {
	}

	static Stream<Finding> check(AuditedBean bean) {
		return bean.locks()
			.stream()
			.map(MethodLock::operation)
			.filter((operation) -> operation.style() != MethodStyle.BLOCKING)
			.flatMap(DataLoaders::check);
	}

	private static Stream<Finding> check(LockOperation operation) {
		return Arrays.stream(operation.method().getParameterTypes())
			.filter((type) -> LOADERS.stream().anyMatch((loader) -> ReturnTypes.isSubtype(type, loader)))
			.map((type) -> Finding.warning(operation.location(),
					"the method is asynchronous and has a " + type.getSimpleName() + " parameter. GraphQL dispatches"
							+ " each DataLoader before the method starts, so a load can hang and hold the lock '"
							+ Printable.of(operation.name()) + "' until maxHold.",
					"Move @DistributedLock and the code that needs it to a synchronous method of another bean, and"
							+ " load outside that method."));
	}

}
