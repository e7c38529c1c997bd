package io.distributedlock.spring.audit;

import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

import io.distributedlock.LockTemplate;
import io.distributedlock.spring.audit.ClassFiles.Body;
import io.distributedlock.spring.job.MethodLock;
import io.distributedlock.spring.method.LockOperation;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Finds a lock whose exception can leave a method of a bean. It follows only calls whose
 * receiver is known: the bean itself, and the singletons in its fields. It enters no
 * lambda, no {@code @Async} method, and no {@code try} block that may handle the
 * exception. Each search reads a method of a bean at most once.
 */
final class LockExceptions {

	private static final Set<String> THROWING = Set.of("execute", "executeWithoutResult", "acquire");

	private final Application application;

	private final ClassFiles files;

	private final Set<Object> singletons = Collections.newSetFromMap(new IdentityHashMap<>());

	private final Map<Object, Set<String>> visited = new IdentityHashMap<>();

	LockExceptions(Application application, ConfigurableListableBeanFactory beans) {
		this.application = application;
		this.files = new ClassFiles(beans.getBeanClassLoader());
		Stream.of(beans.getSingletonNames())
			.map(beans::getSingleton)
			.filter(Objects::nonNull)
			.forEach((bean) -> this.singletons.add(targetOf(bean)));
	}

	/** Returns the location of such a lock. */
	Optional<String> findSource(Object bean, Method method) {
		this.visited.clear();
		return enter(bean, method);
	}

	private Optional<String> enter(Object bean, Method declared) {
		Object target = targetOf(bean);
		Class<?> type = ClassUtils.getUserClass(AopUtils.getTargetClass(target));
		Method method = AopUtils.getMostSpecificMethod(declared, type);
		if (AnnotatedElementUtils.hasAnnotation(method, Async.class)
				|| AnnotatedElementUtils.hasAnnotation(type, Async.class)) {
			return Optional.empty();
		}
		return locksOf(type).filter((lock) -> lock.method().equals(method) && !handlesExceptions(lock))
			.map(LockOperation::location)
			.findFirst()
			.or(() -> read(target, BeanMethods.signature(method)));
	}

	private Stream<LockOperation> locksOf(Class<?> type) {
		return this.application.beans()
			.stream()
			.filter((bean) -> bean.type() == type)
			.flatMap((bean) -> bean.locks().stream())
			.map(MethodLock::operation);
	}

	private static boolean handlesExceptions(LockOperation lock) {
		return lock.fallback().answersOutage() && (lock.skipsRefused() || lock.fallback().answersContention());
	}

	private Optional<String> read(Object target, String signature) {
		if (!this.singletons.contains(target)
				|| !this.visited.computeIfAbsent(target, (_) -> new HashSet<>()).add(signature)) {
			return Optional.empty();
		}
		Body body = this.files.resolve(ClassFiles.internalName(ClassUtils.getUserClass(target)), signature);
		if (body == null) {
			return Optional.empty();
		}
		UncaughtCalls code = new UncaughtCalls();
		body.accept(code);
		return code.calls()
			.stream()
			.flatMap((call) -> follow(target, body, call, code.fieldsFor(call)).stream())
			.findFirst();
	}

	private Optional<String> follow(Object target, Body caller, InvokeInstruction call, List<String> fields) {
		String owner = call.owner().asInternalName();
		String signature = call.name().stringValue() + call.type().stringValue();
		if (owner.equals(ClassFiles.internalName(LockTemplate.class))) {
			return Optional.of("LockTemplate in " + caller.owner().replace('/', '.') + "." + caller.name())
				.filter((_) -> THROWING.contains(call.name().stringValue()));
		}
		if (fields.isEmpty()) {
			return owner.equals(caller.owner()) ? read(target, signature) : Optional.empty();
		}
		Field field = (fields.size() == 1) ? ReflectionUtils.findField(target.getClass(), fields.getFirst()) : null;
		Object receiver = (field != null && field.trySetAccessible()) ? ReflectionUtils.getField(field, target) : null;
		Method method = (field != null && isBean(receiver)) ? findMethod(field.getType(), signature) : null;
		return (receiver != null && method != null) ? enter(receiver, method) : Optional.empty();
	}

	// The proxy of a lazy or scoped bean has no fixed target.
	private boolean isBean(@Nullable Object value) {
		return value != null && (AopUtils.isAopProxy(value) || this.singletons.contains(value));
	}

	private static @Nullable Method findMethod(Class<?> type, String signature) {
		return Stream.concat(Stream.of(type.getMethods()), Stream.of(ReflectionUtils.getAllDeclaredMethods(type)))
			.filter((method) -> BeanMethods.signature(method).equals(signature))
			.findFirst()
			.orElse(null);
	}

	private static Object targetOf(Object bean) {
		Object target = AopProxyUtils.getSingletonTarget(bean);
		return (target != null) ? targetOf(target) : bean;
	}

}
