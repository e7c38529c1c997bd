package io.distributedlock.benchmarks.worker;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

import io.distributedlock.benchmarks.client.LockClient;
import io.distributedlock.benchmarks.plan.Load;
import io.distributedlock.benchmarks.plan.Load.Kind;
import io.distributedlock.benchmarks.worker.Tally.Count;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("all")
class WorkerTests {

	private static final Load NEW_KEYS = new Load(Kind.NEW_KEYS, 4, 0);

	@TempDir
	Path directory;

	@ParameterizedTest
	@EnumSource(names = { "NEW_KEYS", "ZIPF", "HOT_KEY" })
	void checkDetectsALockThatDoesNotExclude(Kind kind) throws Exception {
		long violations = 0;
		// One turn is enough, unless the machine runs the threads one after the other.
		for (int turn = 0; turn < 100 && violations == 0; turn++) {
			violations = run(WorkerTests::runWithoutLock, new Load(kind, 1, 0).check()).get(Count.VIOLATIONS);
		}
		assertThat(violations).isPositive();
	}

	@ParameterizedTest
	@EnumSource(names = { "NEW_KEYS", "ZIPF", "HOT_KEY" })
	void checkAcceptsALockThatExcludes(Kind kind) throws Exception {
		Tally tally = run((key, section) -> {
			synchronized (key.intern()) {
				return runWithoutLock(key, section);
			}
		}, new Load(kind, 1, 0).check());
		assertThat(tally.get(Count.CYCLES)).isPositive();
		assertThat(tally.get(Count.VIOLATIONS)).isZero();
	}

	@Test
	void newKeysAreNeverRepeated() throws Exception {
		Queue<String> keys = new ConcurrentLinkedQueue<>();
		Tally tally = run((key, section) -> keys.add(key) && runWithoutLock(key, section), NEW_KEYS);
		assertThat(keys.stream().distinct().count()).isEqualTo(keys.size()).isEqualTo(tally.get(Count.CYCLES));
		assertThat(tally.get(Count.VIOLATIONS)).isZero();
	}

	@Test
	void keysThatShareASlotCauseNoViolation() throws Exception {
		SharedMemory first = new SharedMemory(this.directory.resolve("shared"));
		SharedMemory second = new SharedMemory(this.directory.resolve("shared"));
		assertThat(first.enter(1)).isTrue();
		assertThat(second.enter(1 + SharedMemory.SLOTS)).isTrue();
		first.leave(1);
		assertThat(first.enter(1 + SharedMemory.SLOTS)).isFalse();
	}

	@Test
	void rejectedNewKeyIsAnError() throws Exception {
		Tally tally = run((key, section) -> false, new Load(Kind.NEW_KEYS, 1, 0));
		assertThat(tally.get(Count.ERRORS)).isOne();
		assertThat(tally.get(Count.CYCLES)).isZero();
	}

	@Test
	void cycleThatEndsAfterTheTurnOnlyCountsForTheLatency() throws Exception {
		Tally tally = run(WorkerTests::runWithoutLock, new Load(Kind.NEW_KEYS, 1, 40_000));
		assertThat(tally.get(Count.CYCLES)).isOne();
		assertThat(tally.get(Count.CYCLES_WITHIN_TURN)).isZero();
		assertThat(tally.micros(99)).isGreaterThan(39_000);
	}

	@Test
	void latencyAtAFixedRateIncludesTheWaitForAThread() throws Exception {
		// About 150 calls of 2 ms arrive within 30 ms, and one thread serves them.
		Tally tally = run(WorkerTests::runWithoutLock, new Load(Kind.NEW_KEYS, 1, 2000, 5000));
		assertThat(tally.get(Count.CYCLES)).isBetween(70L, 250L);
		assertThat(tally.micros(50)).isGreaterThan(35_000);
	}

	/**
	 * Runs one turn, and passes the request and the reply through the protocol.
	 */
	private Tally run(LockClient client, Load load) throws Exception {
		try (Worker worker = new Worker(client, new SharedMemory(this.directory.resolve("shared")), 0)) {
			long now = System.nanoTime();
			Turn turn = new Turn(load, now, now + Duration.ofMillis(30).toNanos());
			return Tally.parse(worker.run(Turn.parse(turn.toLine())).toLine());
		}
	}

	private static boolean runWithoutLock(String key, Runnable section) {
		section.run();
		return true;
	}

}
