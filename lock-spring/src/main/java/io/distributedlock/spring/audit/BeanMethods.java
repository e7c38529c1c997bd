package io.distributedlock.spring.audit;

import java.lang.invoke.MethodType;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import io.distributedlock.spring.aop.LockAnnotations;
import io.distributedlock.spring.audit.ClassFiles.Body;
import io.distributedlock.spring.method.SpringCalls;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.support.AopUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;

/**
 * What reflection adds to the class files of a bean's hierarchy.
 */
final class BeanMethods {

	private static final Pattern CALLBACK_ANNOTATION = Pattern.compile("Scheduled|Schedules|.+(Listener|Mapping)");

	private final Class<?> type;

	private final Map<String, Class<?>> types = new HashMap<>();

	private final Map<String, Method> methods = new HashMap<>();

	BeanMethods(Class<?> type) {
		this.type = type;
		LockAnnotations.hierarchy(type)
			.filter((owner) -> owner != Object.class)
			.forEach((owner) -> this.types.put(ClassFiles.internalName(owner), owner));
		this.types.forEach((name, owner) -> {
			if (!owner.isInterface()) {
				for (Method method : owner.getDeclaredMethods()) {
					this.methods.put(name + "." + signature(method), method);
				}
			}
		});
	}

	static String signature(Method method) {
		return method.getName()
				+ MethodType.methodType(method.getReturnType(), method.getParameterTypes()).descriptorString();
	}

	/**
	 * Returns the method of a body, or null for a constructor or a default method.
	 */
	@Nullable Method find(Body body) {
		return this.methods.get(body.owner() + "." + body.signature());
	}

	/**
	 * Tells whether a framework calls a method, which then starts without any lock.
	 */
	boolean isCallback(Body body) {
		Method method = find(body);
		return method != null && (SpringCalls.isLifecycle(method) || MergedAnnotations
			.from(method, SearchStrategy.TYPE_HIERARCHY)
			.stream()
			.anyMatch((annotation) -> CALLBACK_ANNOTATION.matcher(annotation.getType().getSimpleName()).matches()));
	}

	/**
	 * Tells whether the bean inherits a method from another jar.
	 */
	boolean isFromLibrary(Body body) {
		Class<?> owner = this.types.getOrDefault(body.owner(), this.type);
		return !Objects.equals(owner.getProtectionDomain().getCodeSource(),
				this.type.getProtectionDomain().getCodeSource());
	}

	/**
	 * Returns the supertypes through which a method of the bean can be called.
	 */
	Stream<Class<?>> supertypesWith(Method method) {
		return this.types.values().stream().filter((view) -> view != this.type && declares(view, method));
	}

	// Compares the implementations, because a generic type declares erased parameters.
	private boolean declares(Class<?> view, Method wanted) {
		Class<?>[] parameters = AopUtils.getMostSpecificMethod(wanted, this.type).getParameterTypes();
		return LockAnnotations.hierarchy(view)
			.flatMap((parent) -> Arrays.stream(parent.getDeclaredMethods()))
			.filter((method) -> method.getName().equals(wanted.getName()))
			.anyMatch((method) -> Arrays.equals(parameters,
					AopUtils.getMostSpecificMethod(method, this.type).getParameterTypes()));
	}

}
