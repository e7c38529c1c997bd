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
			assertThat(streams.objects(() -> Stream.of("a", "b").map((each) -> held()))).containsExactly(1, 1);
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
				.objects(() -> IntStream.range(0, 1000).parallel().mapToObj((each) -> held()));
			assertThat(result.isParallel()).isTrue();
			assertThat(result).hasSize(1000).containsOnly(1);
		});
	}

	@Test
	void sourceIsClosedByTheCallerAndMayContainNull() {
		List<String> events = new ArrayList<>();
		run((streams) -> {
			try (Stream<String> result = streams
				.objects(() -> Arrays.asList("a", null).stream().onClose(() -> events.add("closed")))) {
				result.forEach(events::add);
			}
		});
		assertThat(events).containsExactly("a", null, "closed");
	}

	@Test
	void hugeStreamOfKnownSizeFailsTheCallAndIsClosed() {
		List<String> events = new ArrayList<>();
		run((streams) -> assertThatIllegalStateException().isThrownBy(
				() -> streams.objects(() -> LongStream.range(0, 1L << 40).boxed().onClose(() -> events.add("closed"))))
			.withMessageContaining("more than 1000000 elements"));
		assertThat(events).containsExactly("closed");
	}

	@Test
	void streamThatPollsAQueueFailsTheCallAndLosesNoElement() {
		Queue<String> queue = new ArrayDeque<>(List.of("a", "b", "c"));
		Supplier<Stream<String>> polling = () -> Stream.generate(queue::poll).takeWhile(Objects::nonNull);
		run((streams) -> {
			assertThatIllegalStateException().isThrownBy(() -> streams.objects(polling))
				.withMessageContaining("return stream.limit(n).toList().stream()");
			assertThat(streams.objects(() -> polling.get().limit(2).toList().stream())).containsExactly("a", "b");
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
			assertThat(streams.objects(() -> Set.of("a", "").stream().filter((each) -> !each.isEmpty()))).containsExactly("a");
			assertThat(streams.objects(() -> new ConcurrentLinkedQueue<>(List.of("a")).stream())).containsExactly("a");
			assertThat(streams.objects(() -> Stream.iterate(1, (each) -> each + 1).limit(2))).containsExactly(1, 2);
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

		public <T> Stream<T> objects(Supplier<Stream<T>> body) {
			return body.get();
		}

		public <T> T anything(Supplier<T> body) {
			return body.get();
		}

		public IntStream ints() {
			return IntStream.of(7, 8).map((each) -> held());
		}

		public LongStream longs() {
			return LongStream.of(7).map((each) -> held());
		}

		public DoubleStream doubles() {
			return DoubleStream.of(7).map((each) -> held());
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
