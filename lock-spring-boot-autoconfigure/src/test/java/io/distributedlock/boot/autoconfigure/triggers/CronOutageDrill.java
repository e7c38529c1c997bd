package io.distributedlock.boot.autoconfigure.triggers;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

import io.distributedlock.boot.autoconfigure.triggers.Stores.Setup;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs a job every 30 seconds in three JVMs with equal clocks. The stores are unavailable
 * for ten seconds around each trigger.
 */
class CronOutageDrill extends JobDrillFixture {

	private static final long INTERVAL = 30_000;

	private static final long OUTAGE = 10_000;

	/**
	 * When each outage begins, relative to its trigger. The last interrupts the claim.
	 */
	private static final List<Long> OFFSETS = List.of(-9_000L, -5_000L, -1_000L, 5L);

	@Test
	@Timeout(600)
	void eachTriggerRunsOnce() throws Exception {
		this.stores.startWithOutages();
		for (String name : List.of("first", "second", "third")) {
			startJvm(name, Duration.ZERO, "seconds=30 period=27s");
		}
		long first = Math.ceilDiv(System.currentTimeMillis() + OUTAGE, INTERVAL) * INTERVAL;
		for (int i = 0; i < OFFSETS.size(); i++) {
			long begin = first + i * INTERVAL + OFFSETS.get(i);
			Jvms.awaitTime(begin);
			this.stores.causeFaults();
			Jvms.awaitTime(begin + OUTAGE);
			this.stores.endFaults();
		}
		Jvms.awaitTime(System.currentTimeMillis() + OUTAGE);
		reportAll(first);
	}

	@Override
	void report(Setup setup, long first, SoftAssertions softly) throws IOException {
		List<String[]> runs = this.jvms.lines("RUN " + setup.name());
		List<Long> counts = IntStream.range(0, OFFSETS.size())
			.mapToObj((trigger) -> runs.stream()
				.filter((words) -> Math.floorDiv(Long.parseLong(words[0]) * 1000 - first, INTERVAL) == trigger)
				.count())
			.toList();
		long latest = runs.stream().mapToLong((words) -> Long.parseLong(words[1])).max().orElse(0);
		String text = "%-28s runs per trigger %s".formatted(setup.name(), counts);
		System.out.println(setup.isShedLock() ? text : text + ", at most " + latest + " s late");
		if (!setup.isShedLock()) {
			softly.assertThat(counts).as(text).containsOnly(1L);
		}
	}

}
