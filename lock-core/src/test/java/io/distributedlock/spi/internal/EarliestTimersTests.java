package io.distributedlock.spi.internal;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import io.distributedlock.CoreSeeds;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class EarliestTimersTests {

	@Test
	void onlyTheEarliestTasksRunAndTheyMakeRoomForLaterOnes() {
		List<FutureTask<?>> scheduled = new ArrayList<>();
		EarliestTimers timers = new EarliestTimers((delay, task) -> {
			FutureTask<?> future = new FutureTask<>(task, null);
			scheduled.add(future);
			return future;
		});
		List<Integer> seconds = new ArrayList<>(IntStream.range(0, 6000).boxed().toList());
		Collections.shuffle(seconds, new Random(CoreSeeds.fixed(39)));
		List<Integer> ran = new ArrayList<>();
		long now = System.nanoTime();
		seconds.forEach((second) -> timers.schedule(now + TimeUnit.SECONDS.toNanos(second), () -> ran.add(second)));
		scheduled.forEach(FutureTask::run);
		Collections.sort(ran);
		assertThat(ran).isEqualTo(IntStream.range(0, 4096).boxed().toList());
		timers.schedule(now + TimeUnit.DAYS.toNanos(1), () -> ran.add(-1));
		scheduled.forEach(FutureTask::run);
		assertThat(ran).endsWith(-1);
	}

}
