package io.distributedlock.boot.autoconfigure.audit;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

import io.distributedlock.spring.DistributedLock;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * Tests that the elements of a result are computed under the lock, or startup fails.
 */
class ReturnedStreamTests {

	@Test
	void elementsOfEveryKindOfStreamAreComputedUnderTheLock() {
		run((streams) -> {
			assertThat(streams.objects()).containsExactly(1, 1);
			assertThat(streams.ints().toArray()).containsExactly(1, 1);
			assertThat(streams.longs().toArray()).containsExactly(1L);
			assertThat(streams.doubles().toArray()).containsExactly(1.0);
			Stream<Integer> undeclared = streams.anything(() -> Stream.of("a").map((each) -> held()));
			assertThat(undeclared).containsExactly(1);
		});
	}

	@Test
	void parallelStreamIsComputedByTheHolder() {
		run((streams) -> {
			Stream<Integer> result = streams
				.anything(() -> IntStream.range(0, 1000).parallel().mapToObj((each) -> held()));
			assertThat(result.isParallel()).isTrue();
			assertThat(result).hasSize(1000).containsOnly(1);
		});
	}

	@Test
	void sourceIsClosedByTheCallerAndMayContainNull() {
		List<String> events = new ArrayList<>();
		run((streams) -> {
			try (Stream<String> result = streams
				.anything(() -> Arrays.asList("a", null).stream().onClose(() -> events.add("closed")))) {
				result.forEach(events::add);
			}
		});
		assertThat(events).containsExactly("a", null, "closed");
	}

	@Test
	void hugeStreamOfKnownSizeFailsTheCallAndIsClosed() {
		List<String> events = new ArrayList<>();
		run((streams) -> assertThatIllegalStateException().isThrownBy(
				() -> streams.anything(() -> LongStream.range(0, 1L << 40).boxed().onClose(() -> events.add("closed"))))
			.withMessageContaining("more than 1000000 elements"));
		assertThat(events).containsExactly("closed");
	}

	@Test
	void streamThatPollsAQueueFailsTheCallAndLosesNoElement() {
		Queue<String> queue = new ArrayDeque<>(List.of("a", "b", "c"));
		Supplier<Stream<String>> polling = () -> Stream.generate(queue::poll).takeWhile(Objects::nonNull);
		run((streams) -> {
			assertThatIllegalStateException().isThrownBy(() -> streams.anything(polling))
				.withMessageContaining("return stream.limit(n).toList().stream()");
			assertThat(streams.anything(() -> polling.get().limit(2).toList().stream()).toList()).containsExactly("a",
					"b");
			assertThat(held()).isZero();
		});
		assertThat(queue).containsExactly("c");
	}

	@Test
	void remedyForAPrimitiveStreamOfUnknownSizeWorks() {
		Supplier<IntStream> numbers = () -> IntStream.generate(ReturnedStreamTests::held).limit(2);
		run((streams) -> {
			assertThatIllegalStateException().isThrownBy(() -> streams.anything(numbers))
				.withMessageContaining("Arrays.stream(stream.limit(n).toArray())");
			assertThat(streams.anything(() -> Arrays.stream(numbers.get().toArray())).toArray()).containsExactly(1, 1);
		});
	}

	@Test
	void filteredCollectionsAndOrderedSourcesAreAccepted() {
		run((streams) -> {
			assertThat(streams.anything(() -> Set.of("a", "").stream().filter((each) -> !each.isEmpty())).toList())
				.containsExactly("a");
			assertThat(streams.anything(() -> new ConcurrentLinkedQueue<>(List.of("a")).stream()).toList())
				.containsExactly("a");
			assertThat(streams.anything(() -> Stream.iterate(1, (each) -> each + 1).limit(2)).toList())
				.containsExactly(1, 2);
		});
	}

	@Test
	void streamOfACollectionIsNotAffectedByTheNextHolder() {
		List<String> names = new ArrayList<>(List.of("a"));
		run((streams) -> {
			Stream<String> result = streams.snapshot(names);
			names.add("b");
			assertThat(result).containsExactly("a");
		});
	}

	@Test
	void declaredStreamThatMayComputeItsElementsOnDemandFailsStartup() {
		AuditedApplications.runner().withBean(Pipelines.class).run((context) -> {
			assertThat(AuditedApplications.errors(context)).contains("Pipelines.polled(", "Pipelines.onOneBranch(",
					"Pipelines.delegated(", "Pipelines.spliterator(", "Pipelines.numbers(");
			assertThat(context.getStartupFailure()).hasStackTraceContaining("{ return stream.toList().stream(); }")
				.hasStackTraceContaining("{ return Arrays.stream(stream.toArray()); }");
		});
	}

	@Test
	void inheritedAndGenericMethodsStart() {
		AuditedApplications.runner().withBean(Inheriting.class).run((context) -> {
			assertThat(context.getBean(Inheriting.class).names()).containsExactly("a");
			assertThat(context.getBean(Inheriting.class).load()).containsExactly(1);
		});
	}

	@Test
	void otherLazyResultsFailStartup() {
		AuditedApplications.runner()
			.withBean(Lazily.class)
			.run((context) -> assertThat(AuditedApplications.errors(context))
				.contains("Lazily.iterator()", "Lazily.future()", "Lazily.optional()", "Lazily.nested()")
				.doesNotContain("Lazily.list()", "Lazily.iterable()"));
	}

	private static void run(Consumer<Streams> test) {
		AuditedApplications.runner()
			.withPropertyValues(AuditedApplications.STRICT)
			.withBean(Streams.class)
			.run((context) -> test.accept(context.getBean(Streams.class)));
	}

	private static int held() {
		return AuditedApplications.heldLocks().size();
	}

	@DistributedLock(name = "streams")
	static class Streams {

		public <T> T anything(Supplier<T> body) {
			return body.get();
		}

		public Stream<Integer> objects() {
			try (var stream = Stream.of("a", "b").map((each) -> held())) {
				return stream.toList().stream();
			}
		}

		public Stream<String> snapshot(List<String> names) {
			if (names == null) {
				return null;
			}
			return names.isEmpty() ? Stream.empty() : names.stream().onClose(names::clear);
		}

		public IntStream ints() {
			try (var stream = IntStream.of(7, 8).map((each) -> held())) {
				return Arrays.stream(stream.toArray());
			}
		}

		public LongStream longs() {
			return LongStream.of(held());
		}

		public DoubleStream doubles() {
			return DoubleStream.of(held());
		}

	}

	abstract static class Base<T> {

		@DistributedLock(name = "base")
		public Stream<String> names() {
			return List.of("a").stream();
		}

		@DistributedLock(name = "base")
		public T load() {
			return read();
		}

		abstract T read();

	}

	public static class Inheriting extends Base<Stream<Integer>> {

		@Override
		Stream<Integer> read() {
			return Stream.of("a").map((each) -> held());
		}

	}

	@DistributedLock(name = "pipelines")
	static class Pipelines {

		public Stream<String> polled(Queue<String> queue) {
			return IntStream.range(0, 100).mapToObj((each) -> queue.poll()).onClose(queue::clear);
		}

		public Stream<String> onOneBranch(Queue<String> queue) {
			return queue.isEmpty() ? Stream.empty() : Stream.of(queue).map(Queue::poll);
		}

		public Stream<String> delegated(Supplier<Stream<String>> source) {
			return source.get();
		}

		public Stream<String> spliterator(Iterable<String> source) {
			return StreamSupport.stream(source.spliterator(), false);
		}

		public IntStream numbers() {
			return IntStream.generate(ReturnedStreamTests::held);
		}

	}

	@DistributedLock(name = "lazily")
	static class Lazily {

		public Iterator<String> iterator() {
			return List.<String>of().iterator();
		}

		public CompletableFuture<Stream<String>> future() {
			return new CompletableFuture<>();
		}

		public Optional<Stream<String>> optional() {
			return Optional.empty();
		}

		public Stream<Stream<String>> nested() {
			return Stream.empty();
		}

		public List<String> list() {
			return List.of();
		}

		public Iterable<String> iterable() {
			return List.of();
		}

	}

}
