package io.distributedlock.installed;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import io.distributedlock.store.redis.server.RedisServerProcess;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Follows the getting-started guide in a project like that of Spring Initializr. Only the
 * ports differ from the guide.
 */
@EnabledIfSystemProperty(named = Programs.REPOSITORY, matches = ".+")
class GettingStartedGuideTests {

	private static final Pattern FILE = Pattern.compile("(?s)Create `(src/[^`]+)`.*?```\\w+\\n(.*?)```");

	private static final Pattern DEPENDENCIES = Pattern.compile("(?s)```xml\\n(.*?)```");

	private static final Pattern PORT = Pattern.compile("Tomcat started on port (\\d+)");

	private final RedisServerProcess redis = RedisServerProcess.start();

	private final List<Process> instances = new ArrayList<>();

	private final HttpClient client = HttpClient.newHttpClient();

	@TempDir
	private Path project;

	@AfterEach
	void stop() {
		this.instances.forEach((instance) -> instance.destroyForcibly().onExit().join());
		this.redis.close();
	}

	@ParameterizedTest
	@FieldSource("io.distributedlock.installed.Programs#SPRING_BOOT_VERSIONS")
	void secondInstanceRespondsWithConflict(String boot) throws Exception {
		createProject(boot, Files.readString(Path.of("../../docs/guide/getting-started.md")));
		Programs.maven(this.project, "package",
				"-DargLine=-XX:MetaspaceSize=256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1");
		assertThat(this.project.resolve("target/surefire-reports/com.example.demo.ReportControllerTests.txt")).content()
			.contains("Tests run: 1, Failures: 0, Errors: 0, Skipped: 0");
		Path first = start("first");
		Path second = start("second");
		String secondPort = port(second, boot);
		this.client.sendAsync(post(port(first, boot), "42?seconds=20"), BodyHandlers.discarding());
		await().atMost(Duration.ofSeconds(15))
			.until(() -> !this.redis.command("EXISTS", "lock:l:report:42").equals(":0"));
		HttpResponse<String> conflict = this.client.send(post(secondPort, "42"), BodyHandlers.ofString());
		assertThat(conflict.statusCode()).isEqualTo(409);
		assertThat(conflict.body()).contains("\"detail\":\"This report is already being created.\"", "\"status\":409",
				"\"title\":\"Conflict\"");
		assertThat(this.client.send(post(secondPort, "43"), BodyHandlers.ofString()).body())
			.isEqualTo("Created report 43");
		System.out.println("Getting started on Spring Boot " + boot + ": " + conflict.body());
	}

	private void createProject(String boot, String guide) throws IOException {
		boolean boot3 = boot.startsWith("3.");
		String dependencies = DEPENDENCIES.matcher(guide)
			.results()
			.findFirst()
			.orElseThrow()
			.group(1)
			.replaceAll("<version>[^<]+", "<version>" + Programs.LOCK_VERSION);
		Programs.write(this.project.resolve("pom.xml"), """
				<project>
					<modelVersion>4.0.0</modelVersion>
					<parent>
						<groupId>org.springframework.boot</groupId>
						<artifactId>spring-boot-starter-parent</artifactId>
						<version>%s</version>
						<relativePath/>
					</parent>
					<groupId>com.example</groupId>
					<artifactId>demo</artifactId>
					<version>0.0.1-SNAPSHOT</version>
					<dependencies>
						<dependency>
							<groupId>org.springframework.boot</groupId>
							<artifactId>spring-boot-starter-%s</artifactId>
						</dependency>
						<dependency>
							<groupId>org.springframework.boot</groupId>
							<artifactId>spring-boot-starter-%s</artifactId>
							<scope>test</scope>
						</dependency>
						%s
					</dependencies>
					<build>
						<plugins>
							<plugin>
								<groupId>org.springframework.boot</groupId>
								<artifactId>spring-boot-maven-plugin</artifactId>
							</plugin>
						</plugins>
					</build>
				</project>
				""".formatted(boot, boot3 ? "web" : "webmvc", boot3 ? "test" : "webmvc-test",
				boot3 ? dependencies.replace("lock-spring-boot-starter", "lock-spring-boot-3-starter") : dependencies));
		Programs.write(this.project.resolve("src/main/java/com/example/demo/DemoApplication.java"), """
				package com.example.demo;

				@org.springframework.boot.autoconfigure.SpringBootApplication
				public class DemoApplication {
					public static void main(String[] args) {
						org.springframework.boot.SpringApplication.run(DemoApplication.class, args);
					}
				}
				""");
		Matcher file = FILE.matcher(guide);
		while (file.find()) {
			Programs.write(this.project.resolve(file.group(1)),
					file.group(2).replace("port: 6379", "port: " + this.redis.port()));
		}
	}

	private Path start(String name) throws IOException {
		Path log = this.project.resolve(name + ".log");
		this.instances.add(Programs.java(log,
				List.of("-jar", "target/demo-0.0.1-SNAPSHOT.jar", "--server.address=127.0.0.1", "--server.port=0")));
		return log;
	}

	private String port(Path log, String boot) throws IOException {
		await().atMost(Duration.ofMinutes(2))
			.until(() -> Files.readString(log).contains("Started DemoApplication")
					|| !this.instances.stream().allMatch(Process::isAlive));
		String output = Files.readString(log);
		assertThat(output).contains("(v" + boot + ")", "Started DemoApplication");
		return PORT.matcher(output).results().findFirst().orElseThrow().group(1);
	}

	private static HttpRequest post(String port, String report) {
		return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/reports/" + report))
			.POST(HttpRequest.BodyPublishers.noBody())
			.build();
	}

}
