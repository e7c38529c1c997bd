package com.example.shop;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Instances on several versions of Spring Boot, each with a class path of its own, that
 * share one lock. The system property is a folder with a file for each class path.
 */
@EnabledIfSystemProperty(named = "shop.class-paths", matches = ".+")
class MixedClusterTests {

	private static final int SECONDS = 10;

	@TempDir
	private Path directory;

	@Test
	void neverHoldTheLockAtTheSameTime() throws Exception {
		List<Path> classPaths;
		try (Stream<Path> files = Files.list(Path.of(System.getProperty("shop.class-paths")))) {
			classPaths = files.sorted().toList();
		}
		assertThat(classPaths).hasSizeGreaterThan(1);
		List<Hold> holds = new ArrayList<>();
		try (LocalRedis redis = LocalRedis.start()) {
			List<Process> instances = new ArrayList<>();
			try {
				for (Path classPath : classPaths) {
					instances.add(start(classPath, redis.port()));
				}
				for (Process instance : instances) {
					assertThat(instance.waitFor(SECONDS + 60, TimeUnit.SECONDS)).isTrue();
					assertThat(instance.exitValue()).isZero();
				}
			}
			finally {
				instances.forEach(Process::destroyForcibly);
			}
		}
		for (Path classPath : classPaths) {
			Files.readAllLines(holdsOf(classPath)).stream().map(Hold::parse).forEach(holds::add);
		}
		holds.sort(Comparator.comparingLong(Hold::from));
		TreeMap<String, Integer> byVersion = new TreeMap<>();
		Hold before = null;
		for (Hold hold : holds) {
			if (before != null) {
				assertThat(hold.from()).as("%s after %s", hold, before).isGreaterThan(before.to());
				assertThat(hold.token()).as("%s after %s", hold, before).isGreaterThan(before.token());
			}
			before = hold;
			byVersion.merge(hold.version(), 1, Integer::sum);
		}
		assertThat(byVersion).hasSameSizeAs(classPaths);
		System.out.println("Sold one at a time by " + byVersion);
	}

	private Process start(Path classPath, int redis) throws IOException {
		return new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-Xmx256m",
				"-XX:TieredStopAtLevel=1", "-cp",
				Files.readString(classPath).strip(), Till.class.getName(), holdsOf(classPath).toString(),
				String.valueOf(SECONDS), "--spring.main.web-application-type=none", "--spring.data.redis.host=127.0.0.1",
				"--spring.data.redis.port=" + redis)
			.redirectErrorStream(true)
			.redirectOutput(this.directory.resolve(classPath.getFileName() + ".log").toFile())
			.start();
	}

	private Path holdsOf(Path classPath) {
		return this.directory.resolve(classPath.getFileName() + ".holds");
	}

	/**
	 * One time for which an instance had the lock. All JVMs of a machine read one clock.
	 */
	record Hold(long from, long to, long token, String version) {

		static Hold parse(String line) {
			String[] parts = line.split(" ");
			return new Hold(Long.parseLong(parts[0]), Long.parseLong(parts[1]), Long.parseLong(parts[2]), parts[3]);
		}

	}

}
