package io.distributedlock.boot.autoconfigure.triggers;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

import io.distributedlock.boot.autoconfigure.triggers.Stores.Setup;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs a job every 30 seconds in three JVMs with equal clocks. The stores are unavailable
 * for ten seconds around each trigger.
 */
class CronOutageDrill {

	private static final long INTERVAL = 30_000;

	private static final long OUTAGE = 10_000;

	/**
	 * When each outage begins, relative to its trigger. The last interrupts the claim.
	 */
	private static final List<Long> OFFSETS = List.of(-9_000L, -5_000L, -1_000L, 5L);

	private final Stores stores = new Stores();

	private final Jvms jvms = new Jvms();

	@AfterEach
	void stop() throws Exception {
		this.jvms.stop();
		this.stores.stop();
	}

	@Test
	@Timeout(600)
	void eachTriggerRunsOnce(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
		this.stores.startWithOutages();
		for (String name : List.of("first", "second", "third")) {
			this.jvms.start(directory.resolve(name), Duration.ZERO, this.stores.setups, "seconds=30 period=27s");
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
		SoftAssertions softly = new SoftAssertions();
		for (Setup setup : this.stores.setups) {
			report(setup, first, softly);
		}
		softly.assertAll();
	}

	private void report(Setup setup, long first, SoftAssertions softly) throws IOException {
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
