package io.distributedlock.boot.autoconfigure.audit;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import javax.tools.ToolProvider;

import io.distributedlock.LockMode;
import io.distributedlock.spring.DistributedLock;

import org.springframework.core.annotation.AliasFor;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Compiles generated sources.
 */
final class GeneratedClasses {

	private GeneratedClasses() {
	}

	/**
	 * Compiles sources, given by the simple name of their class, and returns their
	 * loader. A source that replaces a class of the library applies only to the
	 * compilation.
	 */
	static URLClassLoader compile(Map<String, String> sources, Path directory) throws IOException {
		String classPath = String.join(File.pathSeparator, location(DistributedLock.class), location(LockMode.class),
				location(AliasFor.class), location(GeneratedClasses.class));
		List<String> arguments = new ArrayList<>(
				List.of("-parameters", "-proc:none", "-nowarn", "-cp", classPath, "-d", directory.toString()));
		for (Map.Entry<String, String> source : sources.entrySet()) {
			arguments
				.add(Files.writeString(directory.resolve(source.getKey() + ".java"), source.getValue()).toString());
		}
		ByteArrayOutputStream errors = new ByteArrayOutputStream();
		int status = ToolProvider.getSystemJavaCompiler().run(null, null, errors, arguments.toArray(String[]::new));
		assertThat(status).as(errors.toString()).isZero();
		return new URLClassLoader(new URL[] { directory.toUri().toURL() }, GeneratedClasses.class.getClassLoader());
	}

	private static String location(Class<?> type) {
		return Path.of(URI.create(type.getProtectionDomain().getCodeSource().getLocation().toString())).toString();
	}

}
