package io.distributedlock.broker;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import javax.tools.ToolProvider;

import io.distributedlock.store.redis.server.RedisServerProcess;

import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.util.ClassUtils;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An application that consists of one Java block of the page and the YAML of its section.
 * Its instances share a Redis server.
 */
final class Recipe implements AutoCloseable {

	private static final Path PAGE = Path.of("../../docs/reference/listener-recipes.md");

	private final List<ConfigurableApplicationContext> instances = new ArrayList<>();

	private final String className;

	private final URLClassLoader loader;

	private final RedisServerProcess redis;

	Recipe(String className, Path directory) throws IOException {
		this(className, directory, UnaryOperator.identity());
	}

	Recipe(String className, Path directory, UnaryOperator<String> edit) throws IOException {
		String declaration = "public class " + className + " ";
		String section = only(Stream.of(page().split("\n## ")), declaration);
		Files.writeString(directory.resolve("application.yml"), only(blocks(section, "yaml"), ""));
		compile(Files.writeString(directory.resolve(className + ".java"),
				"package com.example; " + edit.apply(only(blocks(section, "java"), declaration))));
		this.className = "com.example." + className;
		this.loader = new URLClassLoader(new URL[] { directory.toUri().toURL() }, getClass().getClassLoader());
		this.redis = RedisServerProcess.start();
	}

	static String page() throws IOException {
		return Files.readString(PAGE).replace("\r\n", "\n");
	}

	static Stream<String> blocks(String text, String language) {
		return Pattern.compile("(?s)```" + language + "\n(.*?)```")
			.matcher(text)
			.results()
			.map((block) -> block.group(1));
	}

	private static String only(Stream<String> texts, String content) {
		List<String> matches = texts.filter((text) -> text.contains(content)).toList();
		assertThat(matches).as("Parts of the page that contain '%s'", content).hasSize(1);
		return matches.get(0);
	}

	private static void compile(Path source) {
		ByteArrayOutputStream errors = new ByteArrayOutputStream();
		int status = ToolProvider.getSystemJavaCompiler()
			.run(null, null, errors, "-parameters", "-proc:none", "-d", source.getParent().toString(),
					source.toString());
		assertThat(status).as(errors.toString()).isZero();
	}

	RedisServerProcess redis() {
		return this.redis;
	}

	/**
	 * Starts an instance with additional beans and properties.
	 */
	ConfigurableApplicationContext start(Map<String, Object> beans, String... properties) {
		ConfigurableApplicationContext instance = new SpringApplicationBuilder(new DefaultResourceLoader(this.loader),
				Application.class, ClassUtils.resolveClassName(this.className, this.loader))
			.registerShutdownHook(false)
			.initializers((context) -> beans.forEach(context.getBeanFactory()::registerSingleton))
			.properties("spring.data.redis.host=127.0.0.1", "spring.data.redis.port=" + this.redis.port(),
					"spring.data.redis.repositories.enabled=false", "spring.main.banner-mode=off",
					"distributed-lock.audit.fail-on-warning=true")
			.properties(properties)
			.run();
		this.instances.add(instance);
		return instance;
	}

	@Override
	public void close() throws IOException {
		try (this.redis; this.loader) {
			this.instances.forEach(ConfigurableApplicationContext::close);
		}
	}

	@EnableAutoConfiguration
	static class Application {

	}

}
