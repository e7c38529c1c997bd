package io.distributedlock.benchmarks.report;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

import io.distributedlock.benchmarks.plan.Contender;
import io.distributedlock.benchmarks.plan.Contender.Client;
import io.distributedlock.benchmarks.plan.Library;
import io.distributedlock.benchmarks.report.ShopResults.Sample;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("all")
class ShopResultsTests {

	@Test
	void ratioRefersToTheFasterLockLibraryAndCostsToOneRequest() {
		assertThat(table(sample(Library.OURS, 100), sample(Library.REDISSON, 50),
				sample(Library.SPRING_INTEGRATION, 200), sample(Library.NATIVE, 400)))
			.contains("| hot | ours | 0.50 (0.50 to 0.50) | 100.0 | 80 | 3.0 | 40 | 20 | 10 | 5.0 |");
	}

	@Test
	void releaseHasASeparateRatio() {
		assertThat(table(sample(Library.OURS, 100), sample(Library.RELEASE, 200), sample(Library.REDISSON, 50)))
			.contains("| hot | ours | 2.00 ", "- hot, ours to the release: 0.50 ");
	}

	@Test
	void incompleteRoundIsLeftOutOfTheRatio() {
		assertThat(table(sample(Library.OURS, 100), sample(Library.REDISSON, 50), sample(Library.OURS, 10)))
			.contains("| hot | ours | 2.00 (2.00 to 2.00) |");
	}

	@Test
	void pageShowsThisLibraryAndTheRowLock(@TempDir Path directory) throws Exception {
		Path page = Files.writeString(directory.resolve("page.md"), "<!-- generated: shop --><!-- end of shop -->");
		Path file = directory.resolve("results.json");
		results(sample(Library.OURS, 100), sample(Library.REDISSON, 50), sample(Library.NATIVE, 400)).write(file);
		ShopResults.read(file).writeDocs(page, directory.resolve("tables.md"));
		assertThat(page).content().contains("| Hot product | 100 | 2.00 (2.00 to 2.00) | 8.00 (8.00 to 8.00) |");
		assertThat(directory.resolve("tables.md")).content().contains("redisson", "Commit `commit`");
	}

	private static Sample sample(Library library, long requests) {
		return new Sample("hot", Contender.of(library, Client.DEFAULT), requests, 1_000_000_000, 8_000_000_000L,
				4_000_000, 2_000_000, 1_000_000, 50, 300);
	}

	private static String table(Sample... samples) {
		return results(samples).table().replaceAll(" +", " ");
	}

	private static ShopResults results(Sample... samples) {
		Environment environment = new Environment("date", "commit", null, "machine", List.of(), 1000, 180, 1, 1000);
		return new ShopResults(environment, List.of(samples));
	}

}
