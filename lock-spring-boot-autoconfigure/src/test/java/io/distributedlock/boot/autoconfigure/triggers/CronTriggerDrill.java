package io.distributedlock.boot.autoconfigure.triggers;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

import io.distributedlock.boot.autoconfigure.triggers.Stores.Setup;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import static org.awaitility.Awaitility.await;

/**
 * Runs a job every second on all stores concurrently, in three JVMs. One clock is two
 * minutes ahead, and that JVM is killed midway, during a run.
 * {@code -Dlock.test.triggers} scales the drill. A short drill may miss triggers, because
 * the outages keep their length.
 */
class CronTriggerDrill extends JobDrillFixture {

	private static final int FULL_LENGTH = 300;

	private static final int TRIGGERS = Integer.getInteger("lock.test.triggers", FULL_LENGTH);

	private static final int LEAD = Math.min(120, TRIGGERS * 2 / 5);

	/** The interval of the job, plus five minutes. */
	private static final int MARKER_SECONDS = 301;

	private static final Pattern MARKER = Pattern.compile("distributed-lock\\.trigger\\S*?:(\\d{10})\\b");

	@Test
	@Timeout(1800)
	void eachTriggerRunsOnce() throws Exception {
		this.stores.start();
		start("first", 0);
		start("second", 0);
		Process ahead = start("ahead", LEAD);
		long first = Instant.now().getEpochSecond() + 3;
		// From now on, only the markers of the third JVM prevent a second run.
		awaitSecond(first + LEAD + LEAD / 12);
		this.stores.causeFaults();
		awaitSecond(first + TRIGGERS / 2);
		Jvms.killDuringARun(ahead, Duration.ofSeconds(2));
		awaitSecond(first + TRIGGERS + 15);
		reportAll(first);
	}

	private Process start(String name, int lead) throws IOException {
		return startJvm(name, Duration.ofSeconds(lead), "seconds=1 period=900ms");
	}

	private static void awaitSecond(long second) {
		Jvms.awaitTime(second * 1000);
	}

	@Override
	void report(Setup setup, long first, SoftAssertions softly) throws IOException {
		List<Run> runs = runs(setup).stream()
			.filter((run) -> run.trigger() >= first && run.trigger() < first + TRIGGERS)
			.toList();
		long started = runs.stream().map(Run::trigger).distinct().count();
		long killed = runs.stream().filter(Run::killed).count();
		String counts = "%-24s runs %3d, repeated %3d, not started %3d, killed %d".formatted(setup.name(), runs.size(),
				runs.size() - started, TRIGGERS - started, killed);
		if (setup.isShedLock()) {
			System.out.println(counts);
			return;
		}
		System.out.println(counts + ", markers " + awaitExpiry(setup));
		softly.assertThat(runs).as(counts).isNotEmpty().map(Run::trigger).doesNotHaveDuplicates();
		// The library names the trigger of a run, so the instance's clock must confirm
		// it.
		softly.assertThat(runs).as(counts).allMatch((run) -> run.delay() >= 0 && run.delay() < 15);
		if (TRIGGERS >= FULL_LENGTH) {
			softly.assertThat(TRIGGERS - started + killed).as(counts).isLessThanOrEqualTo(1);
		}
	}

	private List<Run> runs(Setup setup) throws IOException {
		return this.jvms.lines("RUN " + setup.name())
			.stream()
			.filter((words) -> words.length == 3)
			.map((words) -> new Run(Long.parseLong(words[0]), Long.parseLong(words[1]), Boolean.parseBoolean(words[2])))
			.toList();
	}

	/**
	 * Waits until the store has no expired marker, and returns the number of the others.
	 */
	private static int awaitExpiry(Setup setup) {
		long oldest = Instant.now().getEpochSecond() - MARKER_SECONDS;
		return await(setup.name()).atMost(Duration.ofSeconds(90))
			.pollDelay(Duration.ZERO)
			.pollInterval(Duration.ofSeconds(1))
			.ignoreExceptions()
			.until(() -> markers(setup), (markers) -> !markers.isEmpty() && markers.first() >= oldest)
			.size();
	}

	private static NavigableSet<Long> markers(Setup setup) throws Exception {
		return MARKER.matcher(setup.keys().call())
			.results()
			.map((marker) -> Long.valueOf(marker.group(1)))
			.collect(Collectors.toCollection(TreeSet::new));
	}

	private record Run(long trigger, long delay, boolean killed) {
	}

}
