package io.distributedlock.application.readme;

import java.io.IOException;
import java.io.StringWriter;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Makes a bean of the method that the example shows.
 */
final class ExampleCompiler {

	private static final String CLASS = """
			package example;

			import io.distributedlock.application.readme.*;
			import io.distributedlock.spring.DistributedLock;
			import org.springframework.transaction.annotation.Transactional;

			public class Shop implements BuyingService {

				private final Products products;

				private final Orders orders;

				public Shop(Products products, Orders orders) {
					this.products = products;
					this.orders = orders;
				}

			%s
			}
			""";

	private ExampleCompiler() {
	}

	static Class<?> compile(String method, Path folder) throws IOException, ClassNotFoundException {
		Path source = Files.writeString(folder.resolve("Shop.java"), CLASS.formatted(method));
		JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
		StringWriter messages = new StringWriter();
		try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, null)) {
			boolean compiled = compiler
				.getTask(messages, files, null, List.of("-parameters", "-proc:none", "-d", folder.toString()), null,
						files.getJavaFileObjects(source))
				.call();
			assertThat(compiled).as(messages.toString()).isTrue();
		}
		// Open as long as the application runs.
		URLClassLoader loader = new URLClassLoader(new URL[] { folder.toUri().toURL() },
				ExampleCompiler.class.getClassLoader());
		return loader.loadClass("example.Shop");
	}

}
