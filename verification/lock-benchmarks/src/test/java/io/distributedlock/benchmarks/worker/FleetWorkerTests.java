package io.distributedlock.benchmarks.worker;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

import io.distributedlock.benchmarks.client.FleetInstance;
import io.distributedlock.benchmarks.plan.FleetKeys;
import io.distributedlock.benchmarks.plan.FleetLock;
import io.distributedlock.benchmarks.plan.FleetScenario;
import io.distributedlock.benchmarks.worker.Tally.Count;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("all")
class FleetWorkerTests {

	@Test
	void overlapsTimeoutsAndErrorsAreCountedForEachInstance(@TempDir Path directory) throws Exception {
		SharedMemory memory = new SharedMemory(directory.resolve("shared"));
		FleetInstance overlapping = (key, kind, waitTime, section) -> {
			memory.addHolders(0, 1);
			section.run();
			return true;
		};
		FleetInstance timingOut = (key, kind, waitTime, section) -> false;
		FleetInstance failing = (key, kind, waitTime, section) -> {
			throw new IllegalStateException("Expected by the test");
		};
		// In a turn that has already ended, each thread calls exactly once.
		long now = System.nanoTime();
		FleetTurn turn = new FleetTurn(new FleetScenario(3, 2, 0, 0), FleetLock.ORDINARY, now, now);
		ExecutorService thread = Executors.newSingleThreadExecutor();
		try {
			List<Tally> tallies = FleetWorker.run(turn, List.of(overlapping, timingOut, failing), memory, thread);
			assertThat(tallies).map((tally) -> tally.get(Count.VIOLATIONS)).containsExactly(2L, 0L, 0L);
			assertThat(tallies).map((tally) -> tally.get(Count.TIMEOUTS)).containsExactly(0L, 2L, 0L);
			assertThat(tallies).map((tally) -> tally.get(Count.ERRORS)).containsExactly(0L, 0L, 2L);
			assertThat(tallies).map((tally) -> tally.get(Count.CYCLES_WITHIN_TURN)).containsOnly(0L);
		}
		finally {
			thread.shutdownNow();
		}
	}

	@Test
	void transferLocksTwoDifferentKeysAndTimesOutIfTheSecondIsHeld(@TempDir Path directory) throws Exception {
		List<String> requested = new ArrayList<>();
		FleetInstance instance = (key, kind, waitTime, section) -> {
			requested.add(key);
			boolean first = requested.size() == 1;
			if (first) {
				section.run();
			}
			return first;
		};
		long now = System.nanoTime();
		FleetScenario scenario = new FleetScenario(1, 1, 0, 0, 0, FleetKeys.TRANSFERS);
		FleetTurn turn = FleetTurn.parse(new FleetTurn(scenario, FleetLock.ORDINARY, now, now).toLine());
		Tally tally = new FleetCaller(instance, new SharedMemory(directory.resolve("shared")), turn).loop();
		assertThat(requested).hasSize(2).doesNotHaveDuplicates();
		assertThat(tally.get(Count.TIMEOUTS)).isOne();
		assertThat(tally.get(Count.CYCLES)).isZero();
	}

}
