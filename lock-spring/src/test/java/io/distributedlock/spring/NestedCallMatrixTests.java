package io.distributedlock.spring;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;

import io.distributedlock.spring.NestedCalls.Kind;
import io.distributedlock.spring.NestedCalls.Level;
import io.distributedlock.spring.NestedCalls.Outcome;
import io.distributedlock.spring.NestedCalls.Variant;
import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Hooks;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Nests every kind of locked call in every other. Two unrelated calls must never overlap,
 * and no call may wait for a lock of a call that it is nested in.
 */
@Tag("gate")
class NestedCallMatrixTests extends LockedProxies {

	private final ExecutorService threads = Executors.newFixedThreadPool(8);

	@AfterEach
	void cleanUp() {
		this.threads.shutdownNow();
		Hooks.disableAutomaticContextPropagation();
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void mutualExclusionAtDepthTwo(boolean innermostCallsPause) throws Exception {
		Hooks.enableAutomaticContextPropagation();
		verify(innermostCallsPause, depthTwo());
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	@Tag("long")
	void mutualExclusionAtDepthTwoWithoutAutomaticPropagation(boolean innermostCallsPause) throws Exception {
		verify(innermostCallsPause,
				depthTwo().stream().filter((cell) -> !needsPropagation(cell.get(0), cell.get(1))).toList());
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	@Tag("long")
	void mutualExclusionAtDepthThree(boolean innermostCallsPause) throws Exception {
		Hooks.enableAutomaticContextPropagation();
		Random random = new Random(Seeds.fixed(26));
		verify(innermostCallsPause,
				IntStream.range(0, 150)
					.mapToObj((i) -> List.of(level(random, "a", false), level(random), level(random)))
					.toList());
	}

	private static List<List<Level>> depthTwo() {
		List<List<Level>> cells = new ArrayList<>();
		for (Kind outer : Kind.values()) {
			for (Kind inner : Kind.values()) {
				for (Variant variant : Variant.values()) {
					Level first = new Level(outer, "a", false,
							(variant == Variant.PERMITS) ? variant : Variant.EXCLUSIVE);
					for (String key : List.of("a", "b")) {
						cells.add(List.of(first, new Level(inner, key, false, variant)));
						cells.add(List.of(first, new Level(inner, key, true, variant)));
					}
				}
			}
		}
		return cells;
	}

	/** Operators see the enclosing lock only through the Reactor context. */
	private static boolean needsPropagation(Level outer, Level inner) {
		return outer.kind().isPublisher() && outer.key().equals(inner.key())
				&& (inner.kind().blocks() || inner.kind() == Kind.FUTURE);
	}

	private static Level level(Random random) {
		return level(random, random.nextBoolean() ? "a" : "b", random.nextInt(3) > 0);
	}

	private static Level level(Random random, String key, boolean parallel) {
		return new Level(Kind.values()[random.nextInt(Kind.values().length)], key, parallel, Variant.EXCLUSIVE);
	}

	private void verify(boolean innermostCallsPause, List<List<Level>> cells) throws Exception {
		NestedCalls calls = new NestedCalls(this.engine, innermostCallsPause);
		List<Callable<Optional<String>>> checks = IntStream.range(0, cells.size())
			.<Callable<Optional<String>>>mapToObj((i) -> () -> failure(calls, i + "-", cells.get(i)))
			.toList();
		List<String> failures = new ArrayList<>();
		for (Future<Optional<String>> check : this.threads.invokeAll(checks)) {
			check.get().ifPresent(failures::add);
		}
		assertThat(failures)
			.withFailMessage("%d of %d cells failed:%n%s", failures.size(), cells.size(),
					String.join(System.lineSeparator(), failures))
			.isEmpty();
	}

	private static Optional<String> failure(NestedCalls calls, String prefix, List<Level> cell) {
		try {
			Outcome outcome = calls.run(prefix, cell);
			if (outcome.overlaps > 0) {
				return Optional.of(cell + ": unrelated calls overlapped");
			}
			// A call that times out is skipped, so a self-deadlock lowers the count.
			return isExpectedCount(cell, outcome.innermostCalls) ? Optional.empty()
					: Optional.of(cell + ": " + outcome.innermostCalls + " innermost calls ran");
		}
		catch (Exception ex) {
			return Optional.of(cell + ": " + ex);
		}
	}

	private static boolean isExpectedCount(List<Level> cell, int count) {
		Level outer = cell.get(0);
		Level inner = cell.get(cell.size() - 1);
		if (inner.variant() != Variant.KEEP_FOR) {
			return count == Math.round(Math.pow(NestedCalls.SIBLINGS, cell.size() - 1));
		}
		if (!outer.key().equals(inner.key())) {
			return count == 1;
		}
		if (inner.kind() == Kind.BLOCKING && !inner.parallel()) {
			// Consecutive blocking calls of one owner re-enter a key that is still held.
			return count >= 1;
		}
		// A task of a plain thread finds the lock held, unless the thread was faster.
		return (outer.kind().blocks() && inner.kind().blocks()) ? count <= 1 : count == 1;
	}

}
