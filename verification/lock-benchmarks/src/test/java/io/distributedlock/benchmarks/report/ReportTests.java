package io.distributedlock.benchmarks.report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

import javax.xml.parsers.DocumentBuilderFactory;

import io.distributedlock.benchmarks.plan.Contender;
import io.distributedlock.benchmarks.plan.Contender.Client;
import io.distributedlock.benchmarks.plan.Library;
import io.distributedlock.benchmarks.report.Results.Comparison;
import io.distributedlock.benchmarks.report.Results.Measurement;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.w3c.dom.Document;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

@Tag("all")
class ReportTests {

	private static final List<Measurement> ROWS = List.of(row(Library.OURS, Client.LETTUCE, 120),
			row(Library.RELEASE, Client.LETTUCE, 60), row(Library.RELEASE, Client.JEDIS, 70),
			row(Library.SPRING_INTEGRATION, Client.LETTUCE, 80), row(Library.SHEDLOCK, Client.LETTUCE, 100),
			row(Library.SHEDLOCK, Client.JEDIS, 200), row(Library.REDISSON, Client.DEFAULT, 96),
			row(Library.RAW, Client.LETTUCE, 300));

	@TempDir
	Path directory;

	@Test
	void summaryComparesWithTheFastestPeersAndTheRelease() {
		assertThat(Report.conclusion(results(false, ROWS))).containsSubsequence("1.20 (1.20 to 1.20), shedlock-lettuce",
				"1.25 (1.25 to 1.25), redisson", "2.00 (2.00 to 2.00), release-lettuce");
	}

	@Test
	void fastestPeerOfATimeIsTheOneWithTheLowestValue() {
		assertThat(Report.conclusion(results(true, ROWS))).contains("1.50 (1.50 to 1.50), si-lettuce")
			.doesNotContain("shedlock");
	}

	@Test
	void violationsErrorsAndMissingWorkAreFailures() {
		Contender contender = Contender.of(Library.OURS, Client.JEDIS);
		assertThat(results(false, ROWS).failures()).isEmpty();
		assertThat(results(false,
				List.of(new Measurement(contender, List.of(1.0), 1, 1, 1, 1, 1, 0, 0, 0, 2),
						new Measurement(contender, List.of(1.0), 1, 1, 1, 1, 1, 0, 0, 3, 0),
						row(Library.OURS, Client.JEDIS, 0)))
			.failures()).containsExactly("new-1, ours-jedis: 2 violations, 0 errors",
					"new-1, ours-jedis: 0 violations, 3 errors",
					"new-1, ours-jedis: 0 violations, 0 errors, no completed cycle");
	}

	@Test
	void resultFileKeepsEverything() {
		Path file = this.directory.resolve("results.json");
		results(false, ROWS).write(file);
		assertThat(Results.read(file)).isEqualTo(results(false, ROWS));
	}

	@Test
	void pageShowsOneRunWithoutTheRelease() throws Exception {
		Path page = page("environment", "new-1", "new-4");
		Path charts = Files.createDirectory(this.directory.resolve("benchmarks"));
		Files.createFile(charts.resolve("new-4.svg"));
		DocsPage.write(List.of(results(false, ROWS)), page, tables());
		String text = Files.readString(page);
		assertThat(text)
			.contains("## Method", "commit `abc-dirty`", "(benchmarks/new-1.svg)", "4 threads: not measured")
			.doesNotContain("Release (", "new-4.svg");
		assertThat(tables()).content()
			.contains("## Summary", "| Redisson | 0.80 (0.80 to 0.80) | 192 |")
			.doesNotContain("Release (");
		assertThat(charts.toFile().list()).containsExactly("new-1.svg");
		Document chart = DocumentBuilderFactory.newInstance()
			.newDocumentBuilder()
			.parse(charts.resolve("new-1.svg").toFile());
		assertThat(chart.getElementsByTagName("rect").getLength()).isEqualTo(6);
		DocsPage.write(List.of(results(false, ROWS)), page, tables());
		assertThat(page).hasContent(text);
	}

	@Test
	void pageWithoutTheMarkersIsNotChanged() throws IOException {
		Path page = Files.writeString(this.directory.resolve("benchmarks.md"), "text");
		assertThatIllegalArgumentException()
			.isThrownBy(() -> DocsPage.write(List.of(results(false, ROWS)), page, tables()))
			.withMessageContaining("<!-- generated: ");
		assertThat(page).hasContent("text");
	}

	@Test
	void tablesBeginWithOneMillisecondAndUseTheLastRunOfAScenario() throws IOException {
		Path page = page("environment", "new-keys");
		Results replaced = results(false, List.of(row(Library.LOCK4J, Client.JEDIS, 1)));
		DocsPage.write(List.of(results(3, false, ROWS), results(0, false, ROWS), replaced, results(false, ROWS)), page,
				tables());
		assertThat(tables()).content()
			.containsSubsequence("## Summary (1 ms round trip)", "measured: 1,020 µs", "1.20 (1.20 to 1.20)",
					"## Summary (loopback)", "## Summary (3 ms round trip)")
			.doesNotContain("Lock4j");
		assertThat(page).content()
			.contains("| Lettuce | ShedLock (Lettuce) | 240 | 1.20 (1.20 to 1.20) |")
			.doesNotContain("loopback", "3 ms");
		assertThat(this.directory.resolve("benchmarks")).isEmptyDirectory();
	}

	@Test
	void newRunReplacesOnlyTheSectionOfItsNetwork() throws IOException {
		Path page = page("environment");
		Results replaced = results(false, List.of(row(Library.LOCK4J, Client.JEDIS, 1)));
		DocsPage.write(List.of(replaced, results(3, false, ROWS)), page, tables());
		DocsPage.write(List.of(results(false, ROWS)), page, tables());
		assertThat(tables()).content()
			.containsOnlyOnce("# Benchmark results")
			.containsOnlyOnce("## Summary (1 ms round trip)")
			.containsSubsequence("## Summary (1 ms round trip)", "Redisson", "## Summary (3 ms round trip)", "Redisson")
			.doesNotContain("Lock4j");
	}

	@Test
	void pageRejectsRunsOfDifferentCommits() throws IOException {
		Path page = page("environment");
		Results other = new Results(new Environment("2026-01-01", "xyz", null, "machine", List.of(), 300, 10, 1, 1020),
				List.of());
		assertThatIllegalArgumentException()
			.isThrownBy(() -> DocsPage.write(List.of(results(false, ROWS), other), page, tables()))
			.withMessageContainingAll("abc-dirty on machine", "xyz on machine");
		assertThat(tables()).doesNotExist();
	}

	@Test
	void pageShowsTheBackgroundReleaseInOneRow() {
		List<Measurement> rows = List.of(row(Library.BACKGROUND, Client.LETTUCE, 180),
				row(Library.BACKGROUND, Client.JEDIS, 180), row(Library.REDISSON, Client.DEFAULT, 100));
		assertThat(Overview.ALL.get(0)
			.table(List.of(new Comparison("new-1", "One", "Redis 7", false, 1, 2, rows),
					new Comparison("new-4", "Four", "Redis 7", false, 1, 2, rows))))
			.hasLineCount(3)
			.contains("| Four, `background-release` | Lettuce | Redisson | 360 | 1.80 ");
	}

	@Test
	void runsOnOneNetworkShareOneLine() {
		Results other = new Results(
				new Environment("2026-01-02", "abc-dirty", null, "machine", List.of("jedis 8"), 600, 10, 1, 1300),
				List.of());
		assertThat(Report.environment(List.of(results(false, ROWS), other))).containsOnlyOnce("commit")
			.contains("(measured: 1,020 to 1,300 µs), turns of 300 to 600 ms, warm-up limit of 10 s");
	}

	@Test
	void publishedPageHasValidMarkers() throws IOException {
		Path page = Files.copy(Path.of("../../docs/reference/benchmarks.md"), this.directory.resolve("benchmarks.md"));
		DocsPage.write(List.of(results(false, ROWS)), page, tables());
		assertThat(page).content().contains("commit `abc-dirty`", "| Keys < threads & more | Lettuce |");
	}

	private Path page(String... markers) throws IOException {
		StringBuilder text = new StringBuilder("## Method\n");
		for (String marker : markers) {
			text.append("<!-- generated: %1$s -->\n<!-- end of %1$s -->\n".formatted(marker));
		}
		return Files.writeString(this.directory.resolve("benchmarks.md"), text);
	}

	private Path tables() {
		return this.directory.resolve("results.md");
	}

	private static Measurement row(Library library, Client client, double value) {
		return new Measurement(Contender.of(library, client), List.of(value, value * 2, value * 3), 1, 2, 0, 3, 4, 0, 0,
				0, 0);
	}

	private static Results results(boolean time, List<Measurement> rows) {
		return results(1, time, rows);
	}

	private static Results results(int roundTrip, boolean time, List<Measurement> rows) {
		return new Results(new Environment("2026-01-01", "abc-dirty", "def", "machine", List.of("jedis 8"), 300, 10,
				roundTrip, 1020),
				List.of(new Comparison("new-1", "Keys < threads & more", "Redis 7", time, 1, 2, rows)));
	}

}
