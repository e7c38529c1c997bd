package io.distributedlock.spring;

import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Computes lock ids with the classes of release 780daa8.
 */
final class ReleasedKeys extends URLClassLoader {

	private static final String EXPRESSION = "io.distributedlock.spring.expression.";

	private ReleasedKeys(Path checkout) throws IOException {
		super(new URL[] { checkout.resolve("lock-core/target/classes").toUri().toURL(),
				checkout.resolve("lock-spring-boot-autoconfigure/target/classes").toUri().toURL() },
				ReleasedKeys.class.getClassLoader());
	}

	static ReleasedKeys load() throws IOException {
		Path directory = Path.of(System.getProperty("lock.test.release"));
		Path latest = directory.resolve("02-780daa8");
		return new ReleasedKeys(Files.isDirectory(latest) ? latest : directory);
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
		Class<?> variables = loadClass(EXPRESSION + "MethodVariables");
		Object parser = loadClass(EXPRESSION + "LockExpressionParser").getConstructor(variables)
			.newInstance(variables.getConstructor(List.class).newInstance(List.of(KeyShapes.method(method))));
		Method parse = parser.getClass().getMethod("parseKeyPart", String.class);
		Method evaluate = parse.getReturnType().getMethod("evaluate", String.class, String.class, Object[].class);
		Method of = loadClass("io.distributedlock.LockKey").getMethod("of", String.class, Object[].class);
		try {
			Object[] parts = new Object[key.length];
			for (int i = 0; i < key.length; i++) {
				parts[i] = evaluate.invoke(parse.invoke(parser, key[i]), method, "Shop", KeyShapes.arguments(method));
			}
			return of.invoke(null, "n", parts).toString();
		}
		catch (InvocationTargetException ex) {
			return null;
		}
	}

}
