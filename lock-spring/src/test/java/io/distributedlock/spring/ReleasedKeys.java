package io.distributedlock.spring;

import java.io.IOException;
import java.lang.annotation.Annotation;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;

import io.distributedlock.spring.KeyShapes.Shop;

import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringValueResolver;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Computes lock ids with the classes of the release, whose parser is internal.
 */
final class ReleasedKeys extends URLClassLoader {

	private static final String SPRING = "io.distributedlock.spring.";

	private final Object parser;

	private final Constructor<?> placement;

	private final Method parse;

	ReleasedKeys() throws IOException, ReflectiveOperationException {
		super(new URL[] { classes("lock-core"), classes("lock-spring") }, ReleasedKeys.class.getClassLoader());
		KeyShapes shapes = new KeyShapes();
		Object settings = settings();
		Supplier<Object> settingsSupplier = () -> settings;
		Supplier<Object> beans = () -> shapes.beans;
		this.parser = constructor("aop.LockOperationParser", Supplier.class, StringValueResolver.class, Supplier.class)
			.newInstance(settingsSupplier, shapes.placeholders, beans);
		this.placement = constructor("aop.LockAnnotations$Placement", MergedAnnotation.class, Method.class);
		this.parse = this.parser.getClass()
			.getDeclaredMethod("parse", this.placement.getDeclaringClass(), Method.class, Class.class);
		this.parse.setAccessible(true);
	}

	private static URL classes(String module) throws IOException {
		Path classes = Path.of(System.getProperty("lock.test.release"), module, "target", "classes");
		assertThat(classes).isDirectory();
		return classes.toUri().toURL();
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
		return idWithName("n", method, key);
	}

	/**
	 * Returns the id also for an ambiguous key, which this form of the name confirms.
	 */
	String confirmedId(String method, String... key) throws ReflectiveOperationException {
		return idWithName("${:n}", method, key);
	}

	private String idWithName(String lockName, String method, String[] key) throws ReflectiveOperationException {
		try {
			return lockKey(lockName, method, key).toString();
		}
		catch (InvocationTargetException ex) {
			return null;
		}
	}

	private Object settings() throws ReflectiveOperationException {
		Class<?> settings = loadClass("io.distributedlock.LockSettings");
		Class<?> rule = loadClass(SPRING + "transaction.OnActiveTransaction");
		Object none = settings.getField("NONE").get(null);
		Function<String, Object> byName = (name) -> none;
		return constructor("aop.AspectSettings", boolean.class, settings, Function.class, rule, boolean.class,
				String.class)
			.newInstance(true, settings.getField("DEFAULTS").get(null), byName, rule.getField("DEFER").get(null), true,
					null);
	}

	private Constructor<?> constructor(String type, Class<?>... parameters) throws ReflectiveOperationException {
		return ReflectionUtils.accessibleConstructor(loadClass(SPRING + type), parameters);
	}

	private Object lockKey(String lockName, String name, String[] key) throws ReflectiveOperationException {
		Method method = KeyShapes.method(name);
		MergedAnnotation<?> annotation = MergedAnnotation.of(method,
				loadClass(SPRING + "DistributedLock").asSubclass(Annotation.class),
				Map.of("name", lockName, "key", key));
		Object operation = this.parse.invoke(this.parser, this.placement.newInstance(annotation, method), method,
				Shop.class);
		Object request = operation.getClass()
			.getMethod("request", Object.class, Object[].class)
			.invoke(operation, new Shop(), KeyShapes.arguments(name));
		return request.getClass().getMethod("key").invoke(request);
	}

}
