package io.distributedlock.starter.memory;

import java.io.File;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Runs an application with this starter and the in-memory store in a separate process,
 * without Redis and without test libraries.
 */
@Tag("all")
class SingleInstanceTests {

	private static final Pattern TEST_LIBRARY = Pattern
		.compile("(junit|assertj|awaitility|hamcrest|mockito|opentest4j|spring-test|spring-boot-test).*\\.jar");

	/** For 2.1 million keys. */
	private static final int ROUNDS = 300_000;

	@TempDir
	private Path directory;

	@Test
	void healthyApplicationLocksMillionsOfKeysInBoundedMemory() throws Exception {
		try (ServerSocketChannel redis = ServerSocketChannel.open()) {
			redis.bind(new InetSocketAddress(InetAddress.getByName("127.0.0.1"), 0)).configureBlocking(false);
			String output = run(redis.socket().getLocalPort());
			assertThat(redis.accept()).as("connection to Redis").isNull();
			assertThat(output).contains("JUnit is present: false", "Health: UP", "run only one instance");
			Matcher growth = Pattern.compile("Heap growth: (-?\\d+) bytes").matcher(output);
			assertThat(growth.find()).as(output).isTrue();
			System.out.println(growth.group());
			// No object is smaller than 16 bytes.
			assertThat(Long.parseLong(growth.group(1))).isLessThan(8L * ROUNDS);
		}
	}

	private String run(int redisPort) throws Exception {
		String classPath = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
			.filter((entry) -> !TEST_LIBRARY.matcher(new File(entry).getName()).matches())
			.collect(Collectors.joining(File.pathSeparator));
		Path log = this.directory.resolve("application.log");
		// By default, a full collection may leave some garbage in place.
		Process process = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
				"-Xmx96m", "-XX:+UseSerialGC", "-XX:MarkSweepDeadRatio=0", "-XX:+ExitOnOutOfMemoryError",
				"-Drounds=" + ROUNDS, "-cp", classPath, SingleInstanceApplication.class.getName(),
				"--distributed-lock.store=memory", "--management.health.redis.enabled=false",
				"--management.endpoints.jmx.exposure.include=health,locks", "--spring.jmx.enabled=true",
				"--spring.data.redis.host=127.0.0.1", "--spring.data.redis.port=" + redisPort,
				"--logging.level.root=warn")
			.redirectErrorStream(true)
			.redirectOutput(log.toFile())
			.start();
		try {
			assertThat(process.waitFor(6, TimeUnit.MINUTES)).as(Files.readString(log)).isTrue();
			assertThat(process.exitValue()).as(Files.readString(log)).isZero();
			return Files.readString(log);
		}
		finally {
			process.destroyForcibly();
		}
	}

}
