package io.distributedlock.application.examples;

import java.io.File;
import java.io.IOException;
import java.io.StringWriter;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.StandardLocation;
import javax.tools.ToolProvider;

import io.distributedlock.application.Servers;
import io.distributedlock.application.examples.Page.Block;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.json.JsonParser;
import org.springframework.boot.json.JsonParserFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.test.context.TestContextManager;
import org.springframework.util.ClassUtils;
import org.springframework.util.FileSystemUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

/**
 * An empty Spring Boot project into which the Java, YAML and SQL blocks of an
 * {@link Example} are copied. Each project has a separate class loader, database schema
 * and Redis prefix, so an example cannot depend on another one.
 */
final class ExampleProject {

	private static final String PACKAGE = "com.example.demo";

	private static final boolean SPRING_BOOT_3 = SpringBootVersion.getVersion().startsWith("3.");

	private static final String APPLICATION = """
			@org.springframework.boot.autoconfigure.SpringBootApplication
			public class DemoApplication {
			}
			""";

	/**
	 * Points to the test servers, and disables JPA and the JDBC store, which only other
	 * tests of this module need. The two class names are those of Spring Boot 4 and 3.
	 */
	private static final String TEST_PROPERTIES = """
			spring.datasource.url=%s
			spring.datasource.username=postgres
			spring.data.redis.port=%s
			distributed-lock.redis.prefix=%s:
			server.address=127.0.0.1
			server.port=0
			distributed-lock.jdbc.enabled=false
			spring.data.jpa.repositories.enabled=false
			spring.autoconfigure.exclude=\
			org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration,\
			org.springframework.boot.autoconfigure.orm.jpa.HibernateJpaAutoConfiguration
			spring.main.banner-mode=off
			logging.level.root=warn
			""";

	private final String id = "example_" + UUID.randomUUID().toString().replace("-", "");

	private final ClassLoader originalLoader = Thread.currentThread().getContextClassLoader();

	private final List<ConfigurableApplicationContext> contexts = new ArrayList<>();

	private final Example example;

	private final Path directory;

	private final List<Path> libraries;

	private final URLClassLoader loader;

	ExampleProject(Example example) throws IOException {
		this.example = example;
		this.libraries = findLibraries(example.libraries());
		this.directory = Files.createTempDirectory("lock-example");
		List<URL> urls = new ArrayList<>(List.of(this.directory.toUri().toURL()));
		for (Path library : this.libraries) {
			urls.add(library.toUri().toURL());
		}
		this.loader = new URLClassLoader(urls.toArray(URL[]::new), this.originalLoader);
	}

	private static List<Path> findLibraries(String directory) throws IOException {
		if (directory.isEmpty()) {
			return List.of();
		}
		assumeFalse(SPRING_BOOT_3, "The additional libraries require Spring Boot 4");
		try (Stream<Path> jars = Files.list(Path.of(directory))) {
			return jars.toList();
		}
	}

	void build() throws IOException {
		Servers.POSTGRES.query("CREATE SCHEMA " + this.id);
		code("sql").forEach(database()::execute);
		write("application.yml", String.join("---\n", code("yaml")));
		write("config/application.properties", TEST_PROPERTIES.formatted(databaseUrl(), Servers.REDIS.port(), this.id));
		List<Path> sources = new ArrayList<>(List.of(writeClass("DemoApplication", APPLICATION)));
		for (String name : this.example.classes()) {
			List<Block> matches = blocks("java").stream().filter((block) -> block.className().equals(name)).toList();
			assertThat(matches).as("Java blocks that declare %s", name).hasSize(1);
			sources.add(writeClass(name, adaptImports(matches.get(0).code())));
		}
		compile(sources);
		Thread.currentThread().setContextClassLoader(this.loader);
	}

	/**
	 * Adds a class that completes or uses the example.
	 */
	void add(String className, String code) throws IOException {
		compile(List.of(writeClass(className, code)));
	}

	/**
	 * Applies the changes that the recipes describe for Spring Boot 3.
	 */
	private static String adaptImports(String code) {
		if (!SPRING_BOOT_3) {
			return code;
		}
		return code.replace("boot.health.contributor.", "boot.actuate.health.")
			.replace("tools.jackson.", "com.fasterxml.jackson.");
	}

	private Path writeClass(String name, String code) throws IOException {
		return write(name + ".java", code.startsWith("package ") ? code : "package " + PACKAGE + "; " + code);
	}

	private Path write(String name, String content) throws IOException {
		Path file = this.directory.resolve(name);
		Files.createDirectories(file.getParent());
		return Files.writeString(file, content);
	}

	private void compile(List<Path> sources) throws IOException {
		JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
		StringWriter messages = new StringWriter();
		List<String> options = List.of("-parameters", "-proc:none", "-d", this.directory.toString());
		try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
			List<Path> classPath = new ArrayList<>(this.libraries);
			classPath.add(this.directory);
			files.getLocationAsPaths(StandardLocation.CLASS_PATH).forEach(classPath::add);
			files.setLocationFromPaths(StandardLocation.CLASS_PATH, classPath);
			boolean compiled = compiler
				.getTask(messages, files, null, options, null, files.getJavaFileObjectsFromPaths(sources))
				.call();
			assertThat(compiled).as("%s", messages).isTrue();
		}
	}

	private List<String> code(String language) {
		return blocks(language).stream().map(Block::code).toList();
	}

	private List<Block> blocks(String language) {
		String section = this.example.section();
		return Page.read(this.example.page())
			.blocks(language)
			.stream()
			.filter((block) -> section.isEmpty() || block.section().equals(section))
			.toList();
	}

	JdbcTemplate database() {
		return new JdbcTemplate(new DriverManagerDataSource(databaseUrl()));
	}

	private String databaseUrl() {
		return Servers.POSTGRES.url() + "&currentSchema=" + this.id;
	}

	ExampleInstance start(WebApplicationType type, String... arguments) {
		return start(type, List.of(), arguments);
	}

	ExampleInstance start(WebApplicationType type, List<Class<?>> additionalBeans, String... arguments) {
		ConfigurableApplicationContext context = new SpringApplicationBuilder(load("DemoApplication"))
			.sources(additionalBeans.toArray(Class<?>[]::new))
			.web(type)
			.run(arguments);
		this.contexts.add(context);
		return new ExampleInstance(context, this::load);
	}

	/**
	 * Runs the main method of a class in a separate JVM.
	 */
	Process startProcess(String className, String... arguments) throws IOException {
		List<String> command = new ArrayList<>(
				List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-XX:TieredStopAtLevel=1",
						"-cp", this.directory + File.pathSeparator + System.getProperty("java.class.path"),
						PACKAGE + "." + className));
		command.addAll(List.of(arguments));
		return new ProcessBuilder(command).redirectErrorStream(true)
			.redirectOutput(ProcessBuilder.Redirect.DISCARD)
			.start();
	}

	/**
	 * Runs a JUnit test class of the example, and fails unless all of its tests pass.
	 */
	void assertTestsPass(String className) {
		Class<?> testClass = load(className);
		SummaryGeneratingListener listener = new SummaryGeneratingListener();
		LauncherFactory.create()
			.execute(LauncherDiscoveryRequestBuilder.request()
				.selectors(DiscoverySelectors.selectClass(testClass))
				.build(), listener);
		// Closes the context, which Spring would otherwise cache until the JVM exits.
		new TestContextManager(testClass).getTestContext().markApplicationContextDirty(null);
		TestExecutionSummary summary = listener.getSummary();
		if (!summary.getFailures().isEmpty()) {
			throw new AssertionError(className + " failed", summary.getFailures().get(0).getException());
		}
		assertThat(summary.getTestsSucceededCount()).isPositive().isEqualTo(summary.getTestsFoundCount());
	}

	void assertContainsDocumentedJson(String response) {
		JsonParser parser = JsonParserFactory.getJsonParser();
		assertThat(parser.parseMap(response)).containsAllEntriesOf(parser.parseMap(code("json").get(0)));
	}

	Class<?> load(String className) {
		return ClassUtils.resolveClassName(PACKAGE + "." + className, this.loader);
	}

	void close() throws IOException {
		Thread.currentThread().setContextClassLoader(this.originalLoader);
		this.contexts.forEach(ConfigurableApplicationContext::close);
		this.loader.close();
		FileSystemUtils.deleteRecursively(this.directory);
		Servers.POSTGRES.query("DROP SCHEMA IF EXISTS " + this.id + " CASCADE");
	}

}
