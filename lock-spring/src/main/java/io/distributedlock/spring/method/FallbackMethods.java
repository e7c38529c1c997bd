package io.distributedlock.spring.method;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

import io.distributedlock.LockException;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockStoreException;
import io.distributedlock.spring.expression.AnnotationProblem;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The methods that answer when a lock is not had. The last parameter says what a method
 * answers, so that an outage is answered only by code that says it can.
 */
public final class FallbackMethods {

	private static final FallbackMethods NONE = new FallbackMethods(null, null, List.of());

	private final @Nullable Method contention;

	private final @Nullable Method outage;

	// For a method with several annotations, each of which has its own fallback.
	private final List<LockOperation> parts;

	private FallbackMethods(@Nullable Method contention, @Nullable Method outage, List<LockOperation> parts) {
		this.contention = contention;
		this.outage = outage;
		this.parts = parts;
	}

	static FallbackMethods of(List<LockOperation> parts) {
		return new FallbackMethods(null, null, parts);
	}

	/**
	 * Finds the methods.
	 * @param name name of the fallback, empty for none
	 * @param method the annotated method
	 * @param targetClass class of the bean
	 * @throws AnnotationProblem if there is none that fits
	 */
	public static FallbackMethods find(String name, Method method, Class<?> targetClass, @Nullable BeanFactory beans) {
		if (name.isEmpty()) {
			return NONE;
		}
		List<Method> candidates = candidates(name, targetClass);
		Method contention = first(candidates, method, LockNotAcquiredException.class, LockException.class, null);
		Method outage = first(candidates, method, LockStoreException.class, LockException.class);
		if (contention == null && outage == null) {
			throw new AnnotationProblem(
					candidates.isEmpty() ? "there is no fallback method '" + name + "' in the class."
							: "the fallback '" + name + "' has other parameters or another return type.",
					"Write: " + method.getReturnType().getSimpleName() + " " + name + "("
							+ String.join(", ",
									Arrays.stream(method.getParameterTypes()).map(Class::getSimpleName).toList())
							+ "), with a LockNotAcquiredException, LockStoreException or LockException as a further"
							+ " last parameter if you want it.");
		}
		for (Method found : new LinkedHashSet<>(Arrays.asList(contention, outage))) {
			if (found != null) {
				ReflectionUtils.makeAccessible(found);
			}
		}
		return new FallbackMethods(contention, outage, List.of());
	}

	private static List<Method> candidates(String name, Class<?> targetClass) {
		Set<Class<?>> types = new LinkedHashSet<>();
		types.add(targetClass);
		types.addAll(ClassUtils.getAllInterfacesForClassAsSet(targetClass));
		List<Method> candidates = new ArrayList<>();
		for (Class<?> type : types) {
			for (Method method : ReflectionUtils.getUniqueDeclaredMethods(type)) {
				if (method.getName().equals(name) && !method.isBridge()) {
					candidates.add(method);
				}
			}
		}
		return candidates;
	}

	private static @Nullable Method first(List<Method> candidates, Method method,
			@Nullable Class<?>... lastParameters) {
		for (Class<?> last : lastParameters) {
			List<Class<?>> wanted = new ArrayList<>(Arrays.asList(method.getParameterTypes()));
			if (last != null) {
				// A suspend function ends with its continuation.
				wanted.add(wanted.size() - (ReturnTypes.isSuspending(method) ? 1 : 0), last);
			}
			for (Method candidate : candidates) {
				if (wanted.equals(Arrays.asList(candidate.getParameterTypes()))
						&& !(last == null && candidate.getName().equals(method.getName()))
						&& (method.getReturnType() == void.class
								|| ClassUtils.isAssignable(method.getReturnType(), candidate.getReturnType()))) {
					return candidate;
				}
			}
		}
		return null;
	}

	public boolean answersContention() {
		return this.contention != null;
	}

	public boolean answers(LockException exception) {
		return methodFor(exception) != null;
	}

	/**
	 * Calls the fallback.
	 * @param exception what this very call got; one that {@link #answers} accepts
	 */
	public @Nullable Object answer(@Nullable Object target, @Nullable Object[] arguments, LockException exception)
			throws Throwable {
		Method method = methodFor(exception);
		if (method == null) {
			throw new IllegalStateException("No fallback answers " + exception, exception);
		}
		@Nullable Object[] all = arguments;
		boolean suspending = ReturnTypes.isSuspending(method);
		if (method.getParameterCount() > arguments.length) {
			List<@Nullable Object> more = new ArrayList<>(Arrays.asList(arguments));
			more.add(arguments.length - (suspending ? 1 : 0), exception);
			all = more.toArray();
		}
		if (suspending) {
			return SuspendFunctions.invoke(method, target, all);
		}
		try {
			return method.invoke(target, all);
		}
		catch (InvocationTargetException ex) {
			throw ex.getTargetException();
		}
	}

	private @Nullable Method methodFor(LockException exception) {
		for (LockOperation part : this.parts) {
			if (part.isConcernedBy(exception) && part.fallback().answers(exception)) {
				return part.fallback().methodFor(exception);
			}
		}
		if (exception instanceof LockNotAcquiredException) {
			return this.contention;
		}
		return (exception instanceof LockStoreException) ? this.outage : null;
	}

}
