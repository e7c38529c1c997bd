package io.distributedlock.benchmarks.report;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

import javax.xml.parsers.DocumentBuilderFactory;

import io.distributedlock.benchmarks.plan.FleetContender;
import io.distributedlock.benchmarks.plan.FleetScenario;
import io.distributedlock.benchmarks.report.FleetResults.Row;
import io.distributedlock.benchmarks.report.FleetResults.Share;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.w3c.dom.Document;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("all")
class FleetReportTests {

	private final FleetResults results = new FleetResults(
			new Environment("2026-01-01", "abc", "def", "machine", List.of(), 6000, 8, 1, 1020),
			List.of(row("ours", 800, 600, 0), row("ours-fair", 400, 200, 0), row("mixed", 700, 900, 1)));

	@Test
	void overlapFailsTheRun() {
		assertThat(this.results.failures()).containsExactly("80x4 mixed: 1 overlaps, 0 errors");
	}

	@Test
	void pageGetsAChartWithoutTheReleaseAndKeepsTheOtherResults(@TempDir Path directory) throws Exception {
		Path page = Files.copy(Path.of("../../docs/reference/benchmarks.md"), directory.resolve("benchmarks.md"));
		Path file = directory.resolve("results.json");
		this.results.write(file);
		FleetReport.write(List.of(FleetResults.read(file)), page, directory.resolve("tables.md"));
		assertThat(page).content().contains("(benchmarks/fleet.svg)", "(benchmarks/rush.svg)");
		assertThat(directory.resolve("tables.md")).content().contains("| 80x4 | mixed | 700 | 900 |");
		Document chart = DocumentBuilderFactory.newInstance()
			.newDocumentBuilder()
			.parse(directory.resolve("benchmarks/fleet.svg").toFile());
		assertThat(chart.getElementsByTagName("circle").getLength()).isEqualTo(4);
	}

	@Test
	void pageShowsTheMediansOfADatabaseAndTheResultsOfRedisRemain(@TempDir Path directory) throws Exception {
		Path page = Files.copy(Path.of("../../docs/reference/benchmarks.md"), directory.resolve("benchmarks.md"));
		Path tables = directory.resolve("tables.md");
		FleetReport.write(List.of(this.results), page, tables);
		String chart = Files.readString(directory.resolve("benchmarks/fleet.svg"));
		FleetResults database = new FleetResults(this.results.environment(),
				List.of(onDatabase("ours", 900, 20, 0), onDatabase("ours", 100, 70, 0), onDatabase("ours", 300, 30, 0),
						onDatabase("si", 40, 900, 0), onDatabase("si", 60, 3000, 2)));
		FleetReport.write(List.of(database), page, tables);
		assertThat(page).content().contains("| MySQL 9 | 80 | 300 | 30 ms | - | - | 50 | timeouts |");
		assertThat(tables).content().containsSubsequence("## Redis", "| 80x4 | mixed | 700 |", "## MySQL 9");
		assertThat(directory.resolve("benchmarks/fleet.svg")).hasContent(chart);
	}

	@Test
	void rushHasASeparateChartAndSection(@TempDir Path directory) throws Exception {
		Path page = directory.resolve("benchmarks.md");
		Path tables = directory.resolve("tables.md");
		Row row = row("ours-semaphore", 100, 200, 0);
		Row rush = new Row(FleetScenario.ALL.stream().filter(FleetScenario::hasRateOnOneKey).findFirst().orElseThrow(),
				row.contender(), "Redis", 100, 200, 0, 2, 1, 50, row.shares(), 0, 0, 0, true);
		FleetReport.write(List.of(this.results), page, tables);
		FleetReport.write(List.of(new FleetResults(this.results.environment(), List.of(rush))), page, tables);
		assertThat(tables).content().contains("| 80x4 | mixed |", "| rush-100 | ours-semaphore | 100 |");
		assertThat(directory.resolve("benchmarks/rush.svg")).content().containsOnlyOnce("<circle");
	}

	@Test
	void largeSemaphoreReplacesNoOtherResults(@TempDir Path directory) throws Exception {
		Path page = directory.resolve("benchmarks.md");
		Path tables = directory.resolve("tables.md");
		FleetReport.write(List.of(this.results), page, tables);
		String chart = Files.readString(directory.resolve("benchmarks/fleet.svg"));
		Row row = row("ours-large-semaphore", 900, 60, 0);
		FleetReport.write(List.of(new FleetResults(this.results.environment(), List.of(row))), page, tables);
		assertThat(tables).content().contains("| 80x4 | mixed |", "## Large semaphore on Redis");
		assertThat(directory.resolve("benchmarks/fleet.svg")).hasContent(chart);
	}

	private static Row onDatabase(String id, double calls, double longestWait, long timeouts) {
		Row row = row(id, calls, longestWait, 0);
		return new Row(row.scenario(), row.contender(), "MySQL 9", calls, longestWait, timeouts, 0, 0, 50, row.shares(),
				0, 0, 0, true);
	}

	private static Row row(String id, double calls, double longestWait, long overlaps) {
		FleetContender contender = FleetContender.ALL.stream()
			.filter((each) -> each.id().equals(id))
			.findFirst()
			.orElseThrow();
		return new Row(new FleetScenario(80, 4, 1, 0), contender, "Redis", calls, longestWait, 0, 2, 1, 50,
				List.of(new Share(0, 9)), 0, overlaps, 0, true);
	}

}
