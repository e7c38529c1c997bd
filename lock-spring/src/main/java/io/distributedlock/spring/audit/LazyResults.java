package io.distributedlock.spring.audit;

import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

import io.distributedlock.spring.job.MethodLock;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.spring.method.ReturnTypes;
import io.distributedlock.spring.method.ReturnedStreams;

import org.springframework.core.ResolvableType;

/**
 * Finds locked methods whose result does its work after the release.
 */
final class LazyResults {

	// Iterable and Supplier are absent, because they are usually not lazy or are meant to
	// run later.
	private static final Set<String> LAZY = Set.of("java.util.stream.BaseStream", "java.util.Iterator",
			"java.util.Spliterator", "java.util.Enumeration", "kotlin.sequences.Sequence");

	private static final Set<String> OBSERVERS = Set.of("io.grpc.stub.StreamObserver", "io.grpc.ServerCall$Listener",
			"org.apache.dubbo.common.stream.StreamObserver", "org.reactivestreams.Subscriber",
			"java.util.concurrent.Flow$Subscriber", "io.reactivex.rxjava3.core.Observer");

	private LazyResults() {
	}

	static Stream<Finding> check(AuditedBean bean) {
		return bean.locks().stream().flatMap((lock) -> check(lock, bean.type()));
	}

	private static Stream<Finding> check(MethodLock lock, Class<?> type) {
		LockOperation operation = lock.operation();
		String alternative = lock.onMethod() ? ""
				: " If this method needs no lock, move the annotation from the type to the other methods.";
		Optional<Finding> lazy = findLazy(operation, type).map((result) -> Finding.error(operation.location(),
				"the method returns a lazy " + result.getSimpleName()
						+ ", whose elements would be computed after the lock has been released.",
				"Collect the elements inside the method, and return a List instead of the " + result.getSimpleName()
						+ "." + alternative));
		Optional<Finding> observer = ReturnTypes.findInResult(OBSERVERS, operation.method(), type)
			.map((result) -> Finding.error(operation.location(),
					"the method returns a " + result.getSimpleName()
							+ ", which would receive its messages after the lock has been released.",
					"Move @DistributedLock and the processing to a method of another bean. Call that method for each"
							+ " message, or once with all messages." + alternative));
		return Stream.concat(lazy.or(() -> checkStream(operation, type)).stream(), observer.stream());
	}

	private static Optional<Finding> checkStream(LockOperation operation, Class<?> type) {
		if (!ReturnedStreams.isCollected(operation) || !LazyStreams.mayReturnOne(operation.method(), type)) {
			return Optional.empty();
		}
		String collected = (operation.returnType() == Stream.class) ? "stream.toList().stream()"
				: "Arrays.stream(stream.toArray())";
		return Optional.of(Finding.error(operation.location(),
				"the method returns a Stream that may compute its elements after the lock has been released.",
				"Compute the elements that the caller needs inside the method: try (var stream = ...) { return "
						+ collected + "; }"));
	}

	private static Optional<Class<?>> findLazy(LockOperation operation, Class<?> type) {
		if (!ReturnedStreams.isCollected(operation)) {
			return ReturnTypes.findInResult(LAZY, operation.method(), type);
		}
		Class<?> element = ResolvableType.forMethodReturnType(operation.method(), type).getGeneric().toClass();
		return LAZY.stream().anyMatch((name) -> ReturnTypes.isSubtype(element, name)) ? Optional.of(element)
				: Optional.empty();
	}

}
