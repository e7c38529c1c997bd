package io.distributedlock.compatibility;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The key of an object consists of the fields that its {@code equals} method compares. If
 * this version selected other fields than the release, lock ids would change. The classes
 * of the libraries on the class path provide bytecode of many authors and compilers.
 */
@Tag("gate")
@EnabledIfSystemProperty(named = "lock.test.release", matches = ".+")
class KeyFieldsTests {

	@Test
	void releaseSelectsTheSameFieldsOfThirdPartyClasses() throws Exception {
		List<Class<?>> types = classesThatDeclareEquals();
		URL[] core = { Release.get().released("lock-core").toUri().toURL() };
		try (URLClassLoader release = new URLClassLoader(core, ClassLoader.getPlatformClassLoader())) {
			for (String analysis : List.of("EqualityFields", "HashFields")) {
				Map<Class<?>, List<?>> before = selectedFields(release, analysis, types);
				System.out.printf("%s selects fields of %d of %d classes%n", analysis, before.size(), types.size());
				assertThat(before).hasSizeGreaterThan(500);
				assertThat(selectedFields(getClass().getClassLoader(), analysis, types)).as(analysis)
					.containsExactlyInAnyOrderEntriesOf(before);
			}
		}
	}

	private static Map<Class<?>, List<?>> selectedFields(ClassLoader version, String analysis, List<Class<?>> types)
			throws ReflectiveOperationException {
		Method select = version.loadClass("io.distributedlock.text." + analysis).getDeclaredMethod("of", Class.class);
		select.setAccessible(true);
		Map<Class<?>, List<?>> selected = new LinkedHashMap<>();
		for (Class<?> type : types) {
			List<?> fields = (List<?>) select.invoke(null, type);
			if (!fields.isEmpty()) {
				selected.put(type, fields);
			}
		}
		return selected;
	}

	private static List<Class<?>> classesThatDeclareEquals() throws IOException {
		List<Class<?>> types = new ArrayList<>();
		for (Path entry : Release.classPathNow()) {
			if (Files.isRegularFile(entry) && !entry.getFileName().toString().startsWith("lock-")) {
				addClassesThatDeclareEquals(entry, types);
			}
		}
		return types;
	}

	private static void addClassesThatDeclareEquals(Path library, List<Class<?>> types) throws IOException {
		try (JarFile jar = new JarFile(library.toFile())) {
			for (JarEntry entry : Collections.list(jar.entries())) {
				if (entry.getName().endsWith(".class") && !entry.getName().startsWith("META-INF/")) {
					ClassModel file = ClassFile.of().parse(jar.getInputStream(entry).readAllBytes());
					if (file.methods().stream().anyMatch((method) -> method.methodName().equalsString("equals"))) {
						load(file).ifPresent(types::add);
					}
				}
			}
		}
	}

	// A class that needs an optional dependency of its library cannot be a key here.
	private static Optional<Class<?>> load(ClassModel file) {
		try {
			String name = file.thisClass().asInternalName().replace('/', '.');
			Class<?> type = Class.forName(name, false, KeyFieldsTests.class.getClassLoader());
			type.getMethods();
			for (Class<?> owner = type; owner != null; owner = owner.getSuperclass()) {
				owner.getDeclaredFields();
			}
			return Optional.of(type);
		}
		catch (ClassNotFoundException | LinkageError ex) {
			return Optional.empty();
		}
	}

}
