package io.distributedlock.benchmarks.driver;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

import io.distributedlock.benchmarks.plan.Library;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

@Tag("all")
class DriverTests {

	@Test
	void eachContenderTakesEachPositionInTurn() {
		assertThat(IntStream.range(0, 4)
			.mapToObj((round) -> String.join("", Driver.rotate(List.of("a", "b", "c"), round))))
			.containsExactly("abc", "bca", "cab", "abc");
	}

	@Test
	void onlyThisLibraryRunsWithItsCurrentClasses(@TempDir Path release) throws IOException {
		Path core = Files.createDirectories(release.resolve("lock-core/target/classes"));
		Path store = Files.createDirectories(release.resolve("lock-stores/lock-store-redis/target/classes"));
		Files.createDirectories(release.resolve("lock-benchmarks/target/classes"));
		ClassPath classPath = new ClassPath("lock-core-1.jar" + File.pathSeparator + "lock4j-core-2.jar", release);
		Path peer = Path.of("lock4j-core-2.jar");
		assertThat(classPath.of(Library.OURS)).containsExactly(Path.of("lock-core-1.jar"), peer);
		assertThat(classPath.of(Library.RELEASE)).containsExactly(core, store, peer);
		assertThat(classPath.of(Library.LOCK4J)).containsExactly(peer);
	}

	@Test
	void releaseThatIsNotCompiledIsRejected(@TempDir Path release) {
		assertThatIllegalArgumentException().isThrownBy(() -> new ClassPath("a.jar", release))
			.withMessageContaining(".ci/compile-release.sh");
	}

}
