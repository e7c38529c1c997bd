package io.distributedlock.installed;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Runs Maven and Java. The output of each process is written to a file.
 */
final class Programs {

	/** The system property for the local Maven repository that has the artifacts. */
	static final String REPOSITORY = "lock.test.repository";

	/** The version of this project, which the POM passes. */
	static final String LOCK_VERSION = System.getProperty("lock.test.version");

	static final List<String> SPRING_BOOT_VERSIONS = List.of(System.getProperty("lock.test.boot", "4.2.1").split(","));

	private Programs() {
	}

	static void maven(Path project, String... arguments) throws Exception {
		List<String> command = new ArrayList<>(
				List.of("mvn", "-B", "-q", "-Dmaven.repo.local=" + System.getProperty(REPOSITORY)));
		command.addAll(List.of(arguments));
		write(project.resolve(".mvn/jvm.config"), "-XX:MetaspaceSize=256m -XX:TieredStopAtLevel=1");
		Path log = project.resolve("maven.log");
		assertThat(exitCode(start(log, command), 20)).as(Files.readString(log)).isZero();
	}

	static Process java(Path log, List<String> arguments) throws IOException {
		List<String> command = new ArrayList<>(
				List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-Xmx512m",
						"-XX:MetaspaceSize=256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
		command.addAll(arguments);
		return start(log, command);
	}

	static int exitCode(Process process, int minutes) throws InterruptedException {
		try {
			process.waitFor(minutes, TimeUnit.MINUTES);
		}
		finally {
			process.descendants().forEach(ProcessHandle::destroyForcibly);
			process.destroyForcibly();
		}
		return process.waitFor();
	}

	static void write(Path file, String text) throws IOException {
		Files.createDirectories(file.getParent());
		Files.writeString(file, text);
	}

	private static Process start(Path log, List<String> command) throws IOException {
		return new ProcessBuilder(command).directory(log.getParent().toFile())
			.redirectErrorStream(true)
			.redirectOutput(log.toFile())
			.start();
	}

}
