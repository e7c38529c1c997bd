package io.distributedlock.boot.autoconfigure.triggers;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.boot.autoconfigure.triggers.Stores.Setup;
import io.distributedlock.testsupport.ChildJvm;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Runs a job every second on all stores concurrently, in three JVMs. One clock is two
 * minutes ahead, and that JVM is killed midway, during a run.
 * {@code -Dlock.test.triggers} scales the drill. A short drill may miss triggers, because
 * the outages keep their length.
 */
class CronTriggerDrill {

	private static final int FULL_LENGTH = 300;

	private static final int TRIGGERS = Integer.getInteger("lock.test.triggers", FULL_LENGTH);

	private static final int LEAD = Math.min(120, TRIGGERS * 2 / 5);

	/** The interval of the job, plus five minutes. */
	private static final int MARKER_SECONDS = 301;

	private static final Pattern MARKER = Pattern.compile("distributed-lock\\.trigger\\S*?:(\\d{10})\\b");

	private final Stores stores = new Stores();

	private final List<Process> instances = new ArrayList<>();

	private final List<Path> logs = new ArrayList<>();

	@AfterEach
	void stop() throws Exception {
		this.instances.forEach(Process::destroyForcibly);
		this.stores.stop();
	}

	@Test
	@Timeout(1800)
	void eachTriggerRunsOnce(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
		this.stores.start();
		start(directory.resolve("first"), 0);
		start(directory.resolve("second"), 0);
		Process ahead = start(directory.resolve("ahead"), LEAD);
		long first = Instant.now().getEpochSecond() + 3;
		// From now on, only the markers of the third JVM prevent a second run.
		awaitSecond(first + LEAD + LEAD / 12);
		this.stores.causeFaults();
		awaitSecond(first + TRIGGERS / 2);
		ahead.getOutputStream().write('\n');
		ahead.getOutputStream().flush();
		awaitSecond(Instant.now().getEpochSecond() + 2);
		ahead.destroyForcibly();
		awaitSecond(first + TRIGGERS + 15);
		SoftAssertions softly = new SoftAssertions();
		for (Setup setup : this.stores.setups) {
			report(setup, first, softly);
		}
		softly.assertAll();
	}

	private Process start(Path log, int lead) throws IOException {
		String[] arguments = Stream
			.concat(Stream.of(Duration.ofSeconds(lead).toString()),
					this.stores.setups.stream().map((setup) -> setup.name() + " " + setup.properties()))
			.toArray(String[]::new);
		Process instance = ChildJvm.of(JobInstance.class, arguments)
			.redirectErrorStream(true)
			.redirectOutput(log.toFile())
			.start();
		this.instances.add(instance);
		this.logs.add(log);
		await().atMost(Duration.ofMinutes(3))
			.until(() -> !instance.isAlive() || Files.readString(log).contains("READY"));
		assertThat(log).content().contains("READY");
		return instance;
	}

	private static void awaitSecond(long second) {
		await().atMost(Duration.ofSeconds(TRIGGERS + 60L)).until(() -> Instant.now().getEpochSecond() >= second);
	}

	private void report(Setup setup, long first, SoftAssertions softly) throws IOException {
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
		List<Run> runs = new ArrayList<>();
		for (Path log : this.logs) {
			Files.readAllLines(log)
				.stream()
				.map((line) -> line.split(" "))
				.filter((words) -> words.length == 5 && words[0].equals("RUN") && words[1].equals(setup.name()))
				.forEach((words) -> runs
					.add(new Run(Long.parseLong(words[2]), Long.parseLong(words[3]), Boolean.parseBoolean(words[4]))));
		}
		return runs;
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
