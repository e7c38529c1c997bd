package io.distributedlock.application.mocks;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

import io.distributedlock.spring.aop.TestDoubles;
import io.distributedlock.testsupport.ChildJvm;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mockito.Mockito;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests the detection of mocks in a JVM in which Mockito has not been initialized.
 */
@Tag("all")
class UnusedMockitoTests {

	@ParameterizedTest
	@ValueSource(strings = { "inline", "subclass", "proxy" })
	void mocksAreDetectedWithoutInitializingMockito(String maker, @TempDir Path directory) throws Exception {
		Path extensions = Files.createDirectory(directory.resolve("mockito-extensions"));
		Files.writeString(extensions.resolve("org.mockito.plugins.MockMaker"), "mock-maker-" + maker);
		Path log = directory.resolve("log");
		ProcessBuilder builder = ChildJvm.of(directory + File.pathSeparator + System.getProperty("java.class.path"),
				Probe.class, maker);
		builder.command().add(1, "-verbose:class");
		Process process = builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
		try {
			assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
		}
		finally {
			process.destroyForcibly();
		}
		assertThat(Files.readAllLines(log))
			.filteredOn((line) -> line.startsWith("mock: ")
					|| line.contains("org.mockito.internal.configuration.plugins.Plugins "))
			.hasSize(3)
			.startsWith("mock: false")
			.endsWith("mock: true");
	}

	static final class Probe {

		private Probe() {
		}

		public static void main(String[] arguments) {
			System.out.print("mock: " + TestDoubles.isMock(new Probe()) + "\n");
			Class<?> type = arguments[0].equals("inline") ? Probe.class : Runnable.class;
			System.out.print("mock: " + TestDoubles.isMock(Mockito.mock(type)) + "\n");
		}

	}

}
