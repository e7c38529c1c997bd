package io.distributedlock.installed;

import java.io.File;
import java.io.InputStream;
import java.lang.module.ModuleFinder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.distributedlock.store.etcd.server.EtcdServer;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.store.zookeeper.server.ZooKeeperServerProcess;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * Starts an application on each {@link Cell class path}, in a separate JVM. It must make
 * a locked call, or fail at startup and name a dependency with which it does. Maven
 * resolves the class paths, because a filtering class loader would still find the
 * supertypes of the classes that it loads.
 */
@EnabledIfSystemProperty(named = Programs.REPOSITORY, matches = ".+")
class ClassPathMatrixTests {

	private static final Pattern SELECTED = Pattern.compile(System.getProperty("lock.test.cells", ""));

	private static final Pattern REMEDY = Pattern.compile("(?s)Action:.*[Aa]dd the dependency ([\\w.-]+:[\\w-]+)");

	private final ExecutorService runners = Executors.newFixedThreadPool(2);

	private final List<RedisServerProcess> redis = Stream.generate(RedisServerProcess::start).limit(3).toList();

	private final ZooKeeperServerProcess zooKeeper = ZooKeeperServerProcess.startWithDefaults();

	private final EtcdServer etcd = EtcdServer.isInstalled() ? EtcdServer.start() : null;

	@TempDir
	private Path directory;

	@AfterEach
	void stop() throws InterruptedException {
		this.runners.shutdownNow();
		this.runners.awaitTermination(1, TimeUnit.MINUTES);
		this.redis.forEach(RedisServerProcess::close);
		this.zooKeeper.close();
		if (this.etcd != null) {
			this.etcd.close();
		}
	}

	@TestFactory
	List<DynamicTest> applicationLocksOrNamesAWorkingRemedy() throws Exception {
		List<Cell> cells = Programs.SPRING_BOOT_VERSIONS.stream()
			.flatMap((boot) -> Stream.of("redis", "redlock", "jdbc", "etcd", "zookeeper")
				.flatMap((store) -> Cell.row(boot, store).stream()))
			.filter((cell) -> SELECTED.matcher(cell.name()).find())
			.toList();
		assertThat(cells).isNotEmpty();
		copyApplication();
		resolve(this.directory, cells, List.of());
		List<DynamicTest> tests = new ArrayList<>();
		for (Cell cell : cells) {
			Future<String> output = this.runners.submit(() -> runWithRemedy(cell));
			tests.add(DynamicTest.dynamicTest(cell.name(), () -> {
				assumeTrue(this.etcd != null || !cell.store().equals("etcd"), EtcdServer.INSTALL);
				assertThat(output.get()).as(cell.name())
					.contains("Locked in " + cell.store() + ".")
					.doesNotContain("NoClassDefFoundError", "NoSuchMethodError", "ClassNotFoundException");
			}));
			if (cell.store().equals("redis") && cell.options().isEmpty()) {
				tests.add(DynamicTest.dynamicTest(cell.name() + ", on the module path without java.sql",
						() -> assertThat(runOnModulePath(cell)).contains("Locked in redis.")
							.doesNotContain("NoClassDefFoundError", "IllegalAccessError", "jrt:/java.sql")));
			}
		}
		return tests;
	}

	@Test
	void olderSpringBootFailsAtStartupAndNamesTheSupportedVersions() throws Exception {
		List<Cell> cells = Stream.of("3.2.12", "3.4.13").map((boot) -> Cell.row(boot, "redis").getFirst()).toList();
		copyApplication();
		resolve(this.directory, cells, List.of());
		for (Cell cell : cells) {
			assertThat(run(this.directory, cell)).as(cell.name())
				.contains("not compatible with Spring Boot " + cell.boot(), "Use version 3.5", "or 4.0 and later")
				.doesNotContain("Unsupported class file", "Locked in");
		}
	}

	private void copyApplication() throws Exception {
		String file = LockingApplication.class.getName().replace('.', '/') + ".class";
		Path copy = this.directory.resolve("classes").resolve(file);
		Files.createDirectories(copy.getParent());
		try (InputStream bytes = getClass().getClassLoader().getResourceAsStream(file)) {
			Files.copy(bytes, copy);
		}
	}

	private static void resolve(Path project, List<Cell> cells, List<String> additions) throws Exception {
		StringBuilder modules = new StringBuilder();
		for (Cell cell : cells) {
			Programs.write(project.resolve(cell.module()).resolve("pom.xml"), cell.pom(additions));
			modules.append("<module>").append(cell.module()).append("</module>");
		}
		Programs.write(project.resolve("pom.xml"), """
				<project>
					<modelVersion>4.0.0</modelVersion>
					<groupId>com.example</groupId>
					<artifactId>matrix</artifactId>
					<version>1</version>
					<packaging>pom</packaging>
					<modules>%s</modules>
				</project>
				""".formatted(modules));
		Programs.maven(project, "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath",
				"-DincludeScope=runtime", "-Dmdep.outputFile=class-path");
	}

	private String runWithRemedy(Cell cell) throws Exception {
		String output = run(this.directory, cell);
		Matcher remedy = REMEDY.matcher(output);
		if (!remedy.find()) {
			return output;
		}
		System.out.println(cell.name() + " needs " + remedy.group(1));
		Path corrected = this.directory.resolve("corrected-" + cell.module());
		resolve(corrected, List.of(cell), List.of(remedy.group(1)));
		return output + run(corrected, cell);
	}

	private String runOnModulePath(Cell cell) throws Exception {
		Path log = this.directory.resolve(cell.module()).resolve("modules.log");
		String path = Files.readString(log.resolveSibling("class-path")).strip();
		String modules = ModuleFinder.of(Stream.of(path.split(File.pathSeparator)).map(Path::of).toArray(Path[]::new))
			.findAll()
			.stream()
			.map((module) -> module.descriptor().name())
			.collect(Collectors.joining(","));
		return run(log, cell, "--show-module-resolution", "--module-path", path, "--add-modules", modules,
				"--limit-modules",
				"java.compiler,java.desktop,java.instrument,java.logging,java.management,java.naming,jdk.jfr,jdk.net,jdk.unsupported",
				"-cp", this.directory.resolve("classes").toString());
	}

	private String run(Path project, Cell cell) throws Exception {
		Path log = project.resolve(cell.module()).resolve("application.log");
		return run(log, cell, "-cp", this.directory.resolve("classes") + File.pathSeparator
				+ Files.readString(log.resolveSibling("class-path")).strip());
	}

	private String run(Path log, Cell cell, String... options) throws Exception {
		List<String> arguments = new ArrayList<>(List.of(options));
		arguments.addAll(List.of(LockingApplication.class.getName(), "--server.address=127.0.0.1", "--server.port=0",
				"--spring.data.redis.host=127.0.0.1", "--spring.data.redis.port=" + this.redis.get(0).port()));
		arguments.addAll(storeProperties(cell.store()));
		Programs.exitCode(Programs.java(log, arguments), 3);
		return Files.readString(log);
	}

	private List<String> storeProperties(String store) {
		return switch (store) {
			case "redlock" -> List.of("--distributed-lock.redlock.nodes=" + this.redis.stream()
				.map((server) -> "127.0.0.1:" + server.port())
				.collect(Collectors.joining(",")));
			case "etcd" ->
				(this.etcd != null) ? List.of("--distributed-lock.etcd.endpoints=" + this.etcd.endpoint()) : List.of();
			case "zookeeper" ->
				List.of("--distributed-lock.zookeeper.connect-string=" + this.zooKeeper.connectString());
			default -> List.of();
		};
	}

}
