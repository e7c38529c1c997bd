package io.distributedlock.spring;

import java.io.IOException;
import java.lang.annotation.Annotation;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;

import io.distributedlock.spring.KeyShapes.Shop;

import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringValueResolver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * Computes lock ids with the classes of a release. The parsers are internal, so each
 * version of their signatures needs a subclass.
 */
abstract class ReleasedKeys extends URLClassLoader {

	private static final String SPRING = "io.distributedlock.spring.";

	private ReleasedKeys(String release, String module) throws IOException {
		super(classPath(release, module), ReleasedKeys.class.getClassLoader());
	}

	static ReleasedKeys of780daa8() throws IOException {
		return new ExpressionKeys("02-780daa8");
	}

	static ReleasedKeys since8a1b021a(String checkout) throws IOException, ReflectiveOperationException {
		return new AnnotationKeys(checkout);
	}

	private static URL[] classPath(String release, String module) throws IOException {
		Path checkout = Path.of(System.getProperty("lock.test.release"));
		if (Files.exists(checkout.resolve("pom.xml"))) {
			assumeTrue(Files.isDirectory(checkout.resolve(module + "/src/main/java/io/distributedlock/spring")),
					"lock.test.release is the checkout of another release");
		}
		else {
			checkout = checkout.resolve(release);
		}
		Path classes = checkout.resolve(module + "/target/classes");
		assertThat(classes).isDirectory();
		return new URL[] { checkout.resolve("lock-core/target/classes").toUri().toURL(), classes.toUri().toURL() };
	}

	@Override
	protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
		if (!name.startsWith("io.distributedlock.")) {
			return super.loadClass(name, resolve);
		}
		Class<?> loaded = findLoadedClass(name);
		return (loaded != null) ? loaded : findClass(name);
	}

	/**
	 * Returns the id of the lock named "n", or null if the release rejects the key or the
	 * call.
	 */
	String id(String method, String... key) throws ReflectiveOperationException {
		try {
			return lockKey(method, key).toString();
		}
		catch (InvocationTargetException ex) {
			return null;
		}
	}

	abstract Object lockKey(String method, String[] key) throws ReflectiveOperationException;

	private static final class ExpressionKeys extends ReleasedKeys {

		ExpressionKeys(String release) throws IOException {
			super(release, "lock-spring-boot-autoconfigure");
		}

		@Override
		Object lockKey(String method, String[] key) throws ReflectiveOperationException {
			Class<?> variables = loadClass(SPRING + "expression.MethodVariables");
			Object parser = loadClass(SPRING + "expression.LockExpressionParser").getConstructor(variables)
				.newInstance(variables.getConstructor(List.class).newInstance(List.of(KeyShapes.method(method))));
			Method parse = parser.getClass().getMethod("parseKeyPart", String.class);
			Method evaluate = parse.getReturnType().getMethod("evaluate", String.class, String.class, Object[].class);
			Object[] parts = new Object[key.length];
			for (int i = 0; i < key.length; i++) {
				parts[i] = evaluate.invoke(parse.invoke(parser, key[i]), method, "Shop", KeyShapes.arguments(method));
			}
			return loadClass("io.distributedlock.LockKey").getMethod("of", String.class, Object[].class)
				.invoke(null, "n", parts);
		}

	}

	private static final class AnnotationKeys extends ReleasedKeys {

		private final Object parser;

		private final Constructor<?> placement;

		private final Method parse;

		AnnotationKeys(String release) throws IOException, ReflectiveOperationException {
			super(release, "lock-spring");
			KeyShapes shapes = new KeyShapes();
			Object settings = settings();
			Supplier<Object> settingsSupplier = () -> settings;
			Supplier<Object> beans = () -> shapes.beans;
			this.parser = constructor("LockOperationParser", Supplier.class, StringValueResolver.class, Supplier.class)
				.newInstance(settingsSupplier, shapes.placeholders, beans);
			this.placement = constructor("LockAnnotations$Placement", MergedAnnotation.class, Method.class);
			this.parse = this.parser.getClass()
				.getDeclaredMethod("parse", this.placement.getDeclaringClass(), Method.class, Class.class);
			this.parse.setAccessible(true);
		}

		private Object settings() throws ReflectiveOperationException {
			Class<?> settings = loadClass("io.distributedlock.LockSettings");
			Class<?> rule = loadClass(SPRING + "OnActiveTransaction");
			Object none = settings.getField("NONE").get(null);
			Function<String, Object> byName = (name) -> none;
			return constructor("AspectSettings", boolean.class, settings, Function.class, rule).newInstance(true,
					settings.getField("DEFAULTS").get(null), byName, rule.getField("DEFER").get(null));
		}

		private Constructor<?> constructor(String type, Class<?>... parameters) throws ReflectiveOperationException {
			return ReflectionUtils.accessibleConstructor(loadClass(SPRING + type), parameters);
		}

		@Override
		Object lockKey(String name, String[] key) throws ReflectiveOperationException {
			Method method = KeyShapes.method(name);
			MergedAnnotation<?> annotation = MergedAnnotation.of(method,
					loadClass(SPRING + "DistributedLock").asSubclass(Annotation.class),
					Map.of("name", "n", "key", key));
			Object operation = this.parse.invoke(this.parser, this.placement.newInstance(annotation, method), method,
					Shop.class);
			Object request = operation.getClass()
				.getMethod("request", Object.class, Object[].class)
				.invoke(operation, new Shop(), KeyShapes.arguments(name));
			return request.getClass().getMethod("key").invoke(request);
		}

	}

}
