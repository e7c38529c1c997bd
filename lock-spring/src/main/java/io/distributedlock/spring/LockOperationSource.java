package io.distributedlock.spring;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import io.distributedlock.spring.LockAnnotations.Placement;
import io.distributedlock.spring.audit.Finding;
import io.distributedlock.spring.audit.MethodLock;
import io.distributedlock.spring.method.LockOperation;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.support.AopUtils;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Finds the {@link LockOperation} of a method. All methods of a class are validated when
 * the class is first inspected, so that a mistake is reported at startup and not to the
 * first caller.
 */
final class LockOperationSource {

	private static final LockedClass NOT_ANNOTATED = new LockedClass(List.of(), List.of(), Set.of());

	private final LockOperationParser parser;

	private final Map<Call, Optional<LockOperation>> operations = new ConcurrentHashMap<>();

	private final Map<Class<?>, LockedClass> classes = new ConcurrentHashMap<>();

	LockOperationSource(LockOperationParser parser) {
		this.parser = parser;
	}

	@Nullable LockOperation find(Method method, Class<?> targetClass) {
		return find(method, targetClass, targetClass);
	}

	/**
	 * Finds the operation of a method.
	 * @param method the method, perhaps that of an interface
	 * @param targetClass the class that implements the method
	 * @param objectClass the class of the bean, which differs from the target class if
	 * the bean is itself a proxy, such as a Spring Data repository
	 * @return the operation, or null if the method is not to be locked
	 * @throws InvalidDistributedLockException if its annotation cannot work
	 */
	@Nullable LockOperation find(Method method, Class<?> targetClass, Class<?> objectClass) {
		Call call = new Call(method, targetClass, objectClass);
		Optional<LockOperation> operation = this.operations.get(call);
		if (operation == null) {
			LockedClass locked = inspect(objectClass);
			operation = this.operations.get(call);
			if (operation == null) {
				operation = parse(call, locked);
				this.operations.put(call, operation);
			}
		}
		return operation.orElse(null);
	}

	private Optional<LockOperation> parse(Call call, LockedClass locked) {
		Method specific = AopUtils.getMostSpecificMethod(call.method(), call.targetClass());
		Method ofObject = AopUtils.getMostSpecificMethod(call.method(), call.objectClass());
		MergedAnnotation<DistributedLock> primary = PrimaryAnnotations.find(specific);
		if (!primary.isPresent() && locked.hasEnforcedLocks()) {
			primary = PrimaryAnnotations.find(call.method());
		}
		// The methods of a JDK proxy class have no generic signature.
		Method method = Proxy.isProxyClass(call.objectClass()) ? call.method() : specific;
		return combine(placements(method, primary, call.method(), ClassUtils.getUserClass(call.objectClass())).stream()
			.filter((placement) -> !locked.ignored().contains(new Use(ofObject, placement.annotation().synthesize())))
			.map((placement) -> this.parser.parse(placement, specific, ClassUtils.getUserClass(call.targetClass())))
			.toList());
	}

	private static Optional<LockOperation> combine(List<LockOperation> parts) {
		return (parts.size() > 1) ? Optional.of(LockOperation.allOf(parts)) : parts.stream().findFirst();
	}

	/**
	 * Returns the distinct annotations of a method, the primary one first.
	 */
	private static Collection<Placement> placements(Method method, MergedAnnotation<DistributedLock> primary,
			Method called, Class<?> type) {
		if (ReflectionUtils.isObjectMethod(called)
				|| (called.isSynthetic() && Modifier.isStatic(called.getModifiers()))) {
			return List.of();
		}
		List<Placement> all = new ArrayList<>();
		if (primary.isPresent() && primary.getSource() instanceof AnnotatedElement element) {
			all.add(new Placement(primary, called));
			LockAnnotations.on(element, called).forEach(all::add);
		}
		all.addAll(LockAnnotations.find(method, type));
		Map<DistributedLock, Placement> found = new LinkedHashMap<>();
		all.forEach((placement) -> found.putIfAbsent(placement.annotation().synthesize(), placement));
		return found.values();
	}

	/**
	 * Finds the locks of a class.
	 * @param type class of a bean
	 * @return the locks, empty if nothing is to be locked
	 * @throws InvalidDistributedLockException if an annotation has a fatal problem
	 */
	List<MethodLock> findAll(Class<?> type) {
		LockedClass locked = inspect(type);
		if (locked.hasErrors()) {
			throw InvalidDistributedLockException.of(locked.findings());
		}
		return locked.locks();
	}

	/**
	 * Validates all annotations of a class, without throwing for invalid ones.
	 */
	LockedClass inspect(Class<?> type) {
		Class<?> userClass = ClassUtils.getUserClass(type);
		if (LockAnnotations.elements(userClass).isEmpty()) {
			return NOT_ANNOTATED;
		}
		LockedClass locked = this.classes.get(userClass);
		if (locked == null) {
			locked = validate(userClass);
			this.classes.put(userClass, locked);
		}
		return locked;
	}

	private LockedClass validate(Class<?> type) {
		LockedClass locked = new LockedClass(new ArrayList<>(), new ArrayList<>(), new HashSet<>());
		Set<Method> enforced = PrimaryAnnotations.enforcedMethods(type);
		LockAnnotations.methods(type)
			.stream()
			.map((method) -> AopUtils.getMostSpecificMethod(method, type))
			.distinct()
			.forEach((method) -> validate(method, type, enforced.contains(method), locked));
		if (!canBeProxied(type) && !locked.hasEnforcedLocks()) {
			// The attempt to create a proxy could fail startup.
			locked.locks()
				.forEach((lock) -> locked.findings()
					.add(Finding.warning(lock.operation().location(),
							"the class cannot be subclassed for a proxy, so calls are not locked.",
							"Make the class non-final and give it a constructor that is not private.")));
			locked.locks().clear();
		}
		return locked;
	}

	private void validate(Method method, Class<?> type, boolean primaryEnforced, LockedClass locked) {
		List<LockOperation> parts = new ArrayList<>();
		MergedAnnotation<DistributedLock> primary = PrimaryAnnotations.find(method);
		for (Placement placement : placements(method, primary, method, type)) {
			boolean enforced = primaryEnforced && placement.annotation() == primary;
			try {
				LockOperation part = this.parser.parse(placement, method, type);
				this.parser.claimDefaultName(part, placement, method, type, enforced);
				parts.add(part);
				locked.locks()
					.add(new MethodLock(part, placement.isOnMethod(), enforced,
							this.parser.hasWaitTime(placement, part.name())));
			}
			catch (InvalidDistributedLockException ex) {
				locked.findings().add(ex.toFinding(enforced));
				if (enforced) {
					// Not cached, so that a call fails as well.
					return;
				}
				locked.ignored().add(new Use(method, placement.annotation().synthesize()));
			}
		}
		this.operations.putIfAbsent(new Call(method, type, type), combine(parts));
	}

	/**
	 * Tells whether Spring can proxy a class regardless of the configured kind of proxy.
	 */
	static boolean canBeProxied(Class<?> type) {
		return type.isInterface() || Proxy.isProxyClass(type) || ClassUtils.isLambdaClass(type)
				|| (!Modifier.isFinal(type.getModifiers()) && !type.isSealed()
						&& Arrays.stream(type.getDeclaredConstructors())
							.anyMatch((constructor) -> !Modifier.isPrivate(constructor.getModifiers())));
	}

	/**
	 * Returns the annotated classes that have been inspected.
	 * @return a snapshot
	 */
	List<LockedClass> all() {
		return List.copyOf(this.classes.values());
	}

	/**
	 * The result of validating a class.
	 *
	 * @param locks one entry for each valid annotation of each method
	 * @param findings the problems of the invalid annotations
	 * @param ignored the invalid annotations that are reported as warnings and have no
	 * effect
	 */
	record LockedClass(List<MethodLock> locks, List<Finding> findings, Set<Use> ignored) {

		boolean hasEnforcedLocks() {
			return this.locks.stream().anyMatch(MethodLock::enforced);
		}

		boolean hasErrors() {
			return this.findings.stream().anyMatch(Finding::fatal);
		}

	}

	record Use(Method method, DistributedLock annotation) {
	}

	private record Call(Method method, Class<?> targetClass, Class<?> objectClass) {
	}

}
