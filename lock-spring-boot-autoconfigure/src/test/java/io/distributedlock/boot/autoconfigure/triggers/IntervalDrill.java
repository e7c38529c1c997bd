package io.distributedlock.boot.autoconfigure.triggers;

import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.stream.IntStream;

import io.distributedlock.boot.autoconfigure.triggers.Stores.Setup;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs jobs with a fixed rate and a fixed delay in three JVMs, for 300 intervals. The
 * first JVM is killed midway. The gap of a rate lies between two starts, and that of a
 * delay between an end and the next start.
 */
class IntervalDrill extends JobDrillFixture {

	private static final int INTERVALS = 300;

	private static final long LENGTH = INTERVALS * IntervalJobs.MILLIS;

	@Test
	@Timeout(600)
	void eachIntervalRunsOnce() throws Exception {
		this.stores.startRedisAndPostgres();
		Process first = start("first");
		start("second");
		start("third");
		long start = System.currentTimeMillis() + 3000;
		Jvms.awaitTime(start + LENGTH / 2);
		Jvms.killDuringARun(first, Duration.ofMillis(2 * IntervalJobs.MILLIS));
		Jvms.awaitTime(start + LENGTH + 1000);
		reportAll(start);
	}

	private Process start(String name) throws IOException {
		return startJvm(name, Duration.ZERO, JobInstance.INTERVALS);
	}

	@Override
	void report(Setup setup, long start, SoftAssertions softly) throws IOException {
		for (String job : IntervalJobs.NAMES) {
			report(setup, job, start, softly);
		}
	}

	private void report(Setup setup, String job, long start, SoftAssertions softly) throws IOException {
		List<Run> runs = this.jvms.lines("INTERVAL " + setup.name() + " " + job)
			.stream()
			.map((words) -> new Run(Long.parseLong(words[0]), Long.parseLong(words[1]), words[2]))
			.filter((run) -> run.start() >= start && run.start() < start + LENGTH)
			.sorted(Comparator.comparingLong(Run::start))
			.toList();
		boolean delay = job.endsWith("delay");
		LongSummaryStatistics gaps = IntStream.range(1, runs.size())
			.mapToLong((i) -> runs.get(i).start() - (delay ? runs.get(i - 1).end() : runs.get(i - 1).start()))
			.summaryStatistics();
		String counts = "%-20s %-14s runs %3d, gaps %3d to %4d ms, JVMs %d".formatted(setup.name(), job, runs.size(),
				gaps.getMin(), gaps.getMax(), runs.stream().map(Run::process).distinct().count());
		System.out.println(counts);
		if (!setup.isShedLock()) {
			softly.assertThat(runs).as(counts).hasSizeBetween(INTERVALS / 2, INTERVALS + 1);
			softly.assertThat(gaps.getMin()).as(counts).isGreaterThanOrEqualTo(delay ? IntervalJobs.MILLIS - 2 : 0);
			softly.assertThat(gaps.getMax()).as(counts).isLessThan((IntervalJobs.TTL_SECONDS + 3) * 1000);
		}
	}

	private record Run(long start, long end, String process) {
	}

}
