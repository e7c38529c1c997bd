package io.distributedlock.compatibility;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.RecordComponent;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import com.jayway.jsonpath.JsonPath;
import javassist.bytecode.ClassFile;
import javassist.bytecode.ConstPool;

import org.springframework.util.ClassUtils;

/**
 * Lists the documented names of a build that no compiler checks: configuration properties
 * with their types and enum values, metrics and their tags, the codes of the advisor and
 * of audit events, and loggers.
 */
final class DocumentedStrings {

	private static final Pattern LIBRARY_TYPE = Pattern.compile("io\\.distributedlock\\.[\\w.$]+");

	private static final Pattern METRIC = Pattern.compile("lock(\\.[a-z]+)+");

	private static final Pattern CODE = Pattern.compile("[A-Z]+(_[A-Z]+)+");

	private final UserDocs docs;

	private final Set<String> names = new TreeSet<>();

	private DocumentedStrings(UserDocs docs) {
		this.docs = docs;
	}

	static Set<String> of(UserDocs docs, Build build) throws IOException, ClassNotFoundException {
		DocumentedStrings strings = new DocumentedStrings(docs);
		strings.addProperties(build);
		for (Path file : build.classFiles().values()) {
			try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(Files.readAllBytes(file)))) {
				strings.addConstants(new ClassFile(in));
			}
		}
		return strings.names;
	}

	private void addProperties(Build build) throws IOException, ClassNotFoundException {
		List<URL> classPath = new ArrayList<>();
		for (Path entry : build.classPath()) {
			classPath.add(entry.toUri().toURL());
		}
		try (URLClassLoader loader = new URLClassLoader(classPath.toArray(URL[]::new),
				ClassLoader.getPlatformClassLoader())) {
			for (Path module : build.modules()) {
				Path metadata = module.resolve("META-INF/spring-configuration-metadata.json");
				if (Files.exists(metadata)) {
					List<Map<String, String>> properties = JsonPath.read(metadata.toFile(), "$.properties");
					for (Map<String, String> property : properties) {
						addProperty(property.get("name"), property.getOrDefault("type", "?"), loader);
					}
				}
			}
		}
	}

	/**
	 * Adds a property if each segment of its name is shown, because tables and YAML do
	 * not show the full name. The metadata does not describe the values of a map.
	 */
	private void addProperty(String name, String type, ClassLoader loader) throws ClassNotFoundException {
		if (!Arrays.stream(name.split("\\.")).allMatch((part) -> part.equals("*") || this.docs.shows(part))) {
			return;
		}
		Matcher own = LIBRARY_TYPE.matcher(type);
		Class<?> value = own.find() ? loader.loadClass(own.group()) : Object.class;
		if (value.isRecord()) {
			String prefix = name + (type.startsWith(Map.class.getName()) ? ".*." : ".");
			for (RecordComponent component : value.getRecordComponents()) {
				String componentType = component.getType().isPrimitive()
						? ClassUtils.resolvePrimitiveIfNecessary(component.getType()).getName()
						: component.getGenericType().getTypeName();
				addProperty(prefix + dashed(component.getName().replaceAll("[A-Z]", "_$0")), componentType, loader);
			}
			return;
		}
		// Configuration files do not contain the name of an enum, so it may change.
		this.names.add("property " + name + " (" + own.replaceAll("enum") + ")");
		for (Field constant : value.getFields()) {
			if (constant.isEnumConstant() && this.docs.shows(dashed(constant.getName()))) {
				this.names.add("property " + name + "=" + dashed(constant.getName()));
			}
		}
	}

	private static String dashed(String name) {
		return name.replace('_', '-').toLowerCase(Locale.ROOT);
	}

	private void addConstants(ClassFile type) {
		ConstPool constants = type.getConstPool();
		for (int i = 1; i < constants.getSize(); i++) {
			if (constants.getTag(i) == ConstPool.CONST_String) {
				addString(type.getName(), constants.getStringInfo(i));
			}
			else if (constants.getTag(i) == ConstPool.CONST_Methodref
					&& constants.getMethodrefName(i).matches("getLog(ger)?")) {
				addLogger(type.getName());
			}
		}
	}

	private void addString(String type, String value) {
		if (METRIC.matcher(value).matches() && this.docs.shows(value)) {
			// A span can have the name of a metric, and must not hide its removal.
			this.names.add((type.contains(".observation.") ? "span or attribute " : "metric or key ") + value);
		}
		// The codes in other packages are those of servers, or constants of the Java API.
		if (CODE.matcher(value).matches() && type.startsWith("io.distributedlock.boot.") && this.docs.shows(value)) {
			this.names.add("code " + value);
		}
		if (LIBRARY_TYPE.matcher(value).matches()) {
			addLogger(value);
		}
	}

	private void addLogger(String logger) {
		for (String name = logger; name.contains("."); name = name.substring(0, name.lastIndexOf('.'))) {
			if (this.docs.shows("logging.level." + name)) {
				this.names.add("logger " + name);
			}
		}
	}

}
