package io.distributedlock.boot.autoconfigure.triggers;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

import io.distributedlock.boot.autoconfigure.triggers.Stores.Setup;
import io.distributedlock.testsupport.ChildJvm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * The {@link JobInstance JVMs} of a drill, and their output.
 */
final class Jvms {

	private final List<Process> processes = new ArrayList<>();

	private final List<Path> logs = new ArrayList<>();

	Process start(Path log, Duration lead, List<Setup> setups, String properties) throws IOException {
		String[] arguments = Stream
			.concat(Stream.of(lead.toString()),
					setups.stream().map((setup) -> setup.name() + " " + setup.properties() + " " + properties))
			.toArray(String[]::new);
		Process instance = ChildJvm.of(JobInstance.class, arguments)
			.redirectErrorStream(true)
			.redirectOutput(log.toFile())
			.start();
		this.processes.add(instance);
		this.logs.add(log);
		await().atMost(Duration.ofMinutes(3))
			.until(() -> !instance.isAlive() || Files.readString(log).contains("READY"));
		assertThat(log).content().contains("READY");
		return instance;
	}

	/**
	 * Makes the next runs of a JVM hang, and kills it after the given time.
	 */
	static void killDuringARun(Process instance, Duration time) throws IOException {
		instance.getOutputStream().write('\n');
		instance.getOutputStream().flush();
		awaitTime(System.currentTimeMillis() + time.toMillis());
		instance.destroyForcibly();
	}

	static void awaitTime(long epochMillis) {
		await().atMost(Duration.ofHours(1))
			.pollInterval(Duration.ofMillis(2))
			.until(() -> System.currentTimeMillis() >= epochMillis);
	}

	/**
	 * Returns the remaining words of the lines that begin with the given text.
	 */
	List<String[]> lines(String prefix) throws IOException {
		List<String[]> lines = new ArrayList<>();
		for (Path log : this.logs) {
			Files.readAllLines(log)
				.stream()
				.filter((line) -> line.startsWith(prefix + " "))
				.forEach((line) -> lines.add(line.substring(prefix.length() + 1).split(" ")));
		}
		return lines;
	}

	void stop() {
		this.processes.forEach(Process::destroyForcibly);
	}

}
