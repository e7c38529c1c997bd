package io.distributedlock.spring.method;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.Spliterator;
import java.util.stream.BaseStream;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

/**
 * Computes the elements of a returned stream while the lock is still held.
 */
public final class ReturnedStreams {

	// A huge stream would otherwise hold the lock until the heap is exhausted.
	private static final int MAX_ELEMENTS = 1_000_000;

	private static final Set<Class<?>> TYPES = Set.of(Stream.class, IntStream.class, LongStream.class,
			DoubleStream.class);

	private ReturnedStreams() {
	}

	/**
	 * Returns whether a method declares a result that {@link #collect} can replace.
	 */
	public static boolean isCollected(LockOperation operation) {
		return operation.style() == MethodStyle.BLOCKING && TYPES.contains(operation.returnType());
	}

	/**
	 * Consumes the stream that a method has returned.
	 * @return a stream of the same kind with the same elements, which closes the original
	 */
	public static Object collect(LockOperation operation, BaseStream<?, ?> lazy) {
		try {
			// The caller of a generic method may cast the result to the stream's class.
			if (!isCollected(operation) && !lazy.getClass().getName().startsWith("java.")) {
				throw new IllegalStateException(operation.location() + " returned a " + lazy.getClass().getName()
						+ ", whose elements would be computed after the lock has been released. Declare the return"
						+ " type Stream, or return a List.");
			}
			boolean parallel = lazy.isParallel();
			// Other threads would not hold the lock.
			BaseStream<?, ?> collected = asKindOf(lazy, elements(lazy.sequential().spliterator(), operation));
			return (parallel ? collected.parallel() : collected).onClose(lazy::close);
		}
		catch (RuntimeException | Error ex) {
			// The caller does not receive the stream, and so cannot close it.
			try (lazy) {
				throw ex;
			}
		}
	}

	private static List<@Nullable Object> elements(Spliterator<?> source, LockOperation operation) {
		// Such a source may poll a queue, and would lose what the caller does not read.
		if (source.estimateSize() == Long.MAX_VALUE && !source.hasCharacteristics(Spliterator.ORDERED)) {
			throw new IllegalStateException(operation.location() + " returned a stream whose source has neither a size"
					+ " nor an order, such as Stream.generate. Its elements cannot be computed in advance under the"
					+ " lock, so none was read. Read the n elements that the caller needs inside the method:"
					+ " try (var stream = ...) { return stream.limit(n).toList().stream(); }. For a primitive stream,"
					+ " return Arrays.stream(stream.limit(n).toArray()).");
		}
		List<@Nullable Object> elements = new ArrayList<>();
		source.forEachRemaining((element) -> {
			if (elements.size() == MAX_ELEMENTS) {
				throw new IllegalStateException(operation.location() + " returned a stream with more than "
						+ MAX_ELEMENTS
						+ " elements, which must all be computed under the lock. Limit the stream, process it inside"
						+ " the method, or return a List.");
			}
			elements.add(element);
		});
		return elements;
	}

	private static BaseStream<?, ?> asKindOf(BaseStream<?, ?> original, List<?> elements) {
		if (original instanceof IntStream) {
			return elements.stream().map(Integer.class::cast).mapToInt(Integer::intValue);
		}
		if (original instanceof LongStream) {
			return elements.stream().map(Long.class::cast).mapToLong(Long::longValue);
		}
		if (original instanceof DoubleStream) {
			return elements.stream().map(Double.class::cast).mapToDouble(Double::doubleValue);
		}
		return elements.stream();
	}

}
