package io.distributedlock.spring;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;

import org.jspecify.annotations.Nullable;

import org.springframework.util.ClassUtils;

/**
 * Knows the mocks and spies that tests put in the place of beans. For the
 * auto-configuration, not for applications.
 */
public final class TestDoubles {

	private static final @Nullable Class<?> MOCKITO = find("org.mockito.Mockito");

	private static final @Nullable Class<?> DETAILS = find("org.mockito.MockingDetails");

	private TestDoubles() {
	}

	private static @Nullable Class<?> find(String name) {
		try {
			return ClassUtils.forName(name, TestDoubles.class.getClassLoader());
		}
		catch (ClassNotFoundException | LinkageError ex) {
			// This is no test.
			return null;
		}
	}

	/**
	 * Tells whether an object is a mock or a spy of Mockito.
	 * @param object the object
	 * @return always false where there is no Mockito
	 */
	public static boolean isMock(@Nullable Object object) {
		if (MOCKITO == null || DETAILS == null || object == null) {
			return false;
		}
		try {
			Object details = MOCKITO.getMethod("mockingDetails", Object.class).invoke(null, object);
			return (boolean) DETAILS.getMethod("isMock").invoke(details);
		}
		catch (ReflectiveOperationException ex) {
			throw new IllegalStateException("This version of Mockito cannot be used to detect mocks", ex);
		}
	}

	/**
	 * Returns whether the next call of a mock completes {@code doReturn(...).when(mock)}.
	 */
	static boolean isBeingStubbed(Object mock) {
		// Mockito's API has no such query, so a version without it only acquires the
		// lock.
		try {
			Object result = Objects.requireNonNull(MOCKITO)
				.getMethod("mockingDetails", Object.class)
				.invoke(null, mock);
			for (String name : List.of("getMockHandler", "getInvocationContainer", "hasAnswersForStubbing")) {
				Method method = ClassUtils.getInterfaceMethodIfPossible(result.getClass().getMethod(name),
						result.getClass());
				result = method.invoke(result);
			}
			return Boolean.TRUE.equals(result);
		}
		catch (ReflectiveOperationException ex) {
			return false;
		}
	}

}
