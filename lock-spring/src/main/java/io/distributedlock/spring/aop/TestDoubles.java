package io.distributedlock.spring.aop;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;

import org.jspecify.annotations.Nullable;

import org.springframework.util.ClassUtils;

/**
 * Knows the mocks and spies that tests put in the place of beans. For the
 * auto-configuration, not for applications.
 */
public final class TestDoubles {

	private static final String MOCKITO = "org.mockito.Mockito";

	private static final boolean PRESENT = ClassUtils.isPresent(MOCKITO, TestDoubles.class.getClassLoader());

	private TestDoubles() {
	}

	/**
	 * Tells whether an object is a mock or a spy of Mockito.
	 * @param object the object
	 * @return always false where there is no Mockito
	 */
	public static boolean isMock(@Nullable Object object) {
		return PRESENT && object != null && isMockitoInUse(object) && query(object, "isMock");
	}

	// Any query would initialize Mockito, which attaches an agent. The inline mock maker
	// defines this package when it starts, and the other mock makers generate classes.
	@SuppressWarnings("deprecation") // The replacement ignores the bootstrap loader.
	private static boolean isMockitoInUse(Object object) {
		return Package.getPackage("org.mockito.internal.creation.bytebuddy.inject") != null
				|| object.getClass().getName().contains("$MockitoMock$") || Proxy.isProxyClass(object.getClass())
						&& Proxy.getInvocationHandler(object).getClass().getName().startsWith("org.mockito.");
	}

	/**
	 * Returns whether the next call of a mock completes {@code doReturn(...).when(mock)}.
	 */
	static boolean isBeingStubbed(Object mock) {
		// Mockito's API has no such query, so a version without it only acquires the
		// lock.
		return query(mock, "getMockHandler", "getInvocationContainer", "hasAnswersForStubbing");
	}

	private static boolean query(Object mock, String... methods) {
		try {
			Object result = Class.forName(MOCKITO).getMethod("mockingDetails", Object.class).invoke(null, mock);
			for (String name : methods) {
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
