package io.distributedlock.boot.autoconfigure.metrics;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.function.IntToDoubleFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import com.jayway.jsonpath.JsonPath;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.yaml.snakeyaml.Yaml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * Runs {@code promtool test rules} on made-up days of two instances with two lock names.
 * Each tells all alerts that may ever fire in it, and by when they must.
 */
@Tag("all")
class AlertRulesTests {

	private static final Path RULES = Path.of("..", "docs", "dashboards", "prometheus-rules.yml").toAbsolutePath();

	/** Incidents begin so that also a short one meets a scrape of each minute. */
	private static final int BEGIN = 595;

	private static final int EVER = 1_000_000;

	private static final String ACQUIRED = "lock_acquire_seconds_count outcome=\"acquired\"";

	private static final String TIMED_OUT = "lock_acquire_seconds_count outcome=\"timed_out\"";

	private static final String BUSY = "lock_acquire_seconds_count outcome=\"busy\"";

	private static final String LONGEST = "lock_held_longest_seconds";

	private static final String THRESHOLD = "lock_leak_threshold_seconds";

	@TempDir
	Path directory;

	static Stream<Day> days() {
		return Stream.of(new Day("healthy", 86_400),
				outage("an outage of 12 s", 12, 1800).with("lock_degraded_total", rising(12)),
				outage("the first minutes of an outage", 180, 90).fires("LockStoreOut", 1),
				outage("an outage of 3 min is one page", 180, 1800).with(lost("expired"), once())
					.with(lost("not_owner"), (t) -> (t > BEGIN + 180) ? 1 : 0)
					.fires("LockStoreOut", 1),
				outage("a long outage", 900, 1800).with("lock_degraded_total", rising(900))
					.fires("LockStoreOut", 1)
					.fires("LockDegraded", 1)
					.fires("LockWaitersPileUp", 2),
				new Day("forgotten", 60).with(lost("not_owner"), once()).fires("LockLeaseLost", 1),
				new Day("expired", 180).with(lost("expired"), once()).fires("LockLeaseExpired", 1),
				new Day("max-hold", 60).with(lost("max_hold"), once()).fires("LockMaxHoldExceeded", 2),
				new Day("forced", 60).with(lost("force_released"), once()).fires("LockForceReleased", 2),
				new Day("a thread ends at the first use", 60)
					.with(lost("owner_gone"), (t) -> (t > BEGIN) ? 1 : Double.NaN)
					.fires("LockOwnerGone", 2),
				new Day("deadlock", 60).with("lock_deadlocks_total", once()).fires("LockDeadlocks", 2),
				new Day("one shard fails", 360).with("lock_store_failures_total", rising(EVER))
					.fires("LockStoreErrors", 1),
				new Day("slow store", 480).with("lock_store_commands_seconds_sum", (t) -> 4 * since(t))
					.fires("LockStoreSlow", 1),
				new Day("a holder hangs", 360).with(LONGEST, rising(EVER)).fires("LockHolderHangs", 4),
				new Day("past its threshold", 90).with(LONGEST, rising(EVER))
					.with(THRESHOLD, (t) -> 30)
					.fires("LockHolderHangs", 4),
				unserved("a leader and those who wait", 1800).with(LONGEST, rising(EVER))
					.with(THRESHOLD, (t) -> EVER)
					.with(TIMED_OUT, rising(EVER)),
				unserved("a job that nobody runs", 4620).with(BUSY, rising(EVER)).fires("LockAlwaysRefused", 2),
				unserved("starving", 540).with(TIMED_OUT, rising(EVER)).fires("LockStarving", 2),
				new Day("contention", 780).with(TIMED_OUT, rising(EVER)).fires("LockContention", 2),
				new Day("waiters at the limit of the guide", 360).with("lock_waiting", (t) -> (t > BEGIN) ? 100 : 0)
					.fires("LockWaitersPileUp", 2));
	}

	static Stream<Arguments> daysAndIntervals() {
		return days().flatMap((day) -> Stream.of(Arguments.of(day, 10), Arguments.of(day, 60)));
	}

	@ParameterizedTest(name = "{0}, scraped every {1} s")
	@MethodSource("daysAndIntervals")
	void exactlyTheAlertsOfAnIncidentFire(Day day, int interval) throws Exception {
		assertGives(day, interval, "count by (alertname) (max_over_time(ALERTS{alertstate=\"firing\"}[2d]))",
				day.alerts);
	}

	@Test
	void thePageOfAnOutageEndsWithIt() throws Exception {
		assertGives(outage("over", 180, 240), 60, "ALERTS{alertstate=\"firing\"}", Map.of());
	}

	@Test
	void dashboardCountsALossThatPrecedesTheFirstScrape() throws Exception {
		List<String> panels = JsonPath.read(Files.readString(RULES.resolveSibling("grafana.json")),
				"$.panels[*].targets[?(@.legendFormat == 'lost')].expr");
		String query = "round(" + panels.get(0).replaceAll("\\$(instance|lock_name)", ".*") + ")";
		IntToDoubleFunction appearsAtOne = (t) -> (t > BEGIN) ? 1 : Double.NaN;
		assertGives(new Day("first", 300).with(lost("expired"), appearsAtOne), 60, query, Map.of("{}", 4));
		assertGives(new Day("long ago", 4000).with(lost("expired"), appearsAtOne), 60, query, Map.of("{}", 0));
	}

	@Test
	void demandIsArrivalsTimesMeanHoldOverAllInstances() throws Exception {
		Day day = new Day("three times as many as are served", 0).with(TIMED_OUT, (t) -> 20.0 * t);
		assertGives(day, 60, "round(100 * max(lock_name:lock_use:rate5m))", Map.of("{}", 40));
		assertGives(day, 60, "round(100 * max(lock_name:lock_demand:rate5m))", Map.of("{}", 120));
	}

	@Test
	void everyAlertHasADayAndAPlaceInTheRunbook() throws IOException {
		String rules = Files.readString(RULES);
		String runbook = Files.readString(Path.of("..", "docs", "reference", "operations.md"));
		assertThat(Pattern.compile("alert: (\\w+)").matcher(rules).results().map((alert) -> alert.group(1)))
			.isNotEmpty()
			.allSatisfy((alert) -> {
				assertThat(days()).anyMatch((day) -> day.alerts.containsKey(labelsOf(alert)));
				assertThat(rules)
					.contains("runbook_url: docs/reference/operations.md#" + alert.toLowerCase(Locale.ROOT));
				assertThat(runbook).contains("<a id=\"" + alert.toLowerCase(Locale.ROOT) + "\">");
			});
	}

	private void assertGives(Day day, int interval, String query, Map<String, Integer> expected) throws Exception {
		assumeTrue(
				Stream.of(System.getenv("PATH").split(File.pathSeparator))
					.anyMatch((folder) -> Files.isExecutable(Path.of(folder, "promtool"))),
				"promtool is not on the PATH (Debian: in package of prometheus)");
		Map<String, Object> check = Map.of("expr", query, "eval_time", day.end + "s", "exp_samples",
				expected.entrySet()
					.stream()
					.map((sample) -> Map.of("labels", sample.getKey(), "value", sample.getValue()))
					.toList());
		Path file = this.directory.resolve("day.yml");
		Files.writeString(file,
				new Yaml().dump(Map.of("rule_files", List.of(RULES.toString()), "evaluation_interval", "1m", "tests",
						List.of(Map.of("interval", interval + "s", "input_series", day.series(interval),
								"promql_expr_test", List.of(check))))));
		Process promtool = new ProcessBuilder("promtool", "test", "rules", file.toString()).redirectErrorStream(true)
			.start();
		String output = new String(promtool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
		assertThat(promtool.waitFor()).as(output).isZero();
	}

	private static Day outage(String name, int length, int watched) {
		IntPredicate out = (t) -> t > BEGIN && t <= BEGIN + length;
		return new Day(name, watched).with("lock_store_outage_seconds", (t) -> out.test(t) ? since(t) : 0)
			.with("lock_waiting", (t) -> out.test(t) ? 200 : 0)
			.with(ACQUIRED, (t) -> 10 * (t - Math.min(since(t), length)))
			.with(TIMED_OUT, (t) -> 0)
			.with("lock_store_failures_total", rising(length));
	}

	private static Day unserved(String name, int watched) {
		return new Day(name, watched).with(ACQUIRED, (t) -> 10 * Math.min(t, BEGIN))
			.with(TIMED_OUT, (t) -> 0)
			.with(BUSY, (t) -> 0);
	}

	private static double since(int second) {
		return Math.max(0, second - BEGIN);
	}

	private static IntToDoubleFunction rising(int seconds) {
		return (t) -> Math.min(since(t), seconds);
	}

	private static IntToDoubleFunction once() {
		return rising(1);
	}

	private static String lost(String reason) {
		return "lock_lost_total reason=\"" + reason + "\"";
	}

	private static String labelsOf(String alert) {
		return "{alertname=\"" + alert + "\"}";
	}

	/** The values of meters by the second; healthy unless told otherwise. */
	static final class Day {

		private final Map<String, IntToDoubleFunction> meters = new HashMap<>();

		private final Map<String, Integer> alerts = new HashMap<>();

		private final String name;

		private final int end;

		Day(String name, int secondsAfterBegin) {
			this.name = name;
			this.end = BEGIN + secondsAfterBegin;
			with(ACQUIRED, (t) -> 10.0 * t).with(TIMED_OUT, (t) -> t / 100)
				.with(BUSY, (t) -> t / 60)
				.with(LONGEST, (t) -> t % 7)
				.with("lock_waiting", (t) -> t % 13)
				.with("lock_hold_seconds_count", (t) -> 10.0 * t)
				.with("lock_hold_seconds_sum", (t) -> 0.2 * t)
				.with("lock_store_commands_seconds_count", (t) -> 40.0 * t)
				.with("lock_store_commands_seconds_sum", (t) -> 0.04 * t)
				.with("lock_store_failures_total", (t) -> t / 7200);
			Stream
				.of("lock_store_outage_seconds", "lock_deadlocks_total", "lock_degraded_total", lost("expired"),
						lost("not_owner"))
				.forEach((meter) -> with(meter, (t) -> 0));
		}

		Day with(String meterAndLabel, IntToDoubleFunction values) {
			this.meters.put(meterAndLabel, values);
			return this;
		}

		Day fires(String alert, int times) {
			this.alerts.put(labelsOf(alert), times);
			return this;
		}

		List<Map<String, String>> series(int interval) {
			List<Map<String, String>> series = new ArrayList<>();
			this.meters.forEach((meter, value) -> {
				String[] parts = (meter + " ").split(" ", 2);
				String values = IntStream.iterate(0, (t) -> t <= this.end, (t) -> t + interval)
					.mapToDouble(value)
					.mapToObj(Double::toString)
					.collect(Collectors.joining(" "))
					.replace("NaN", "_");
				for (String instance : List.of("a", "b")) {
					for (String lock : meter.startsWith("lock_store") ? List.of("")
							: List.of("lock_name=\"stock\",", "lock_name=\"cart\",")) {
						series.add(Map.of("values", values, "series",
								"%s{job=\"shop\",store=\"redis\",instance=\"%s\",%s%s}".formatted(parts[0], instance,
										lock, parts[1])));
					}
				}
			});
			return series;
		}

		@Override
		public String toString() {
			return this.name;
		}

	}

}
