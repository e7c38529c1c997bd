package io.distributedlock.spring.aop;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

import io.distributedlock.spring.InvalidDistributedLockException;
import io.distributedlock.spring.RunOn;
import io.distributedlock.spring.aop.LockAnnotations.Placement;
import io.distributedlock.spring.job.MethodLock;
import io.distributedlock.spring.method.LockOperation;
import org.jspecify.annotations.Nullable;

import org.springframework.aop.support.AopUtils;
import org.springframework.util.ClassUtils;

/**
 * Finds the {@link LockOperation} of a method. All methods of a class are validated when
 * the class is first inspected, so that a mistake is reported at startup and not to the
 * first caller.
 */
public final class LockOperationSource {

	private static final LockedClass NOT_ANNOTATED = new LockedClass(List.of(), List.of());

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
			inspect(objectClass);
			operation = this.operations.get(call);
			if (operation == null) {
				operation = parse(call);
				this.operations.put(call, operation);
			}
		}
		return operation.orElse(null);
	}

	private Optional<LockOperation> parse(Call call) {
		Method specific = AopUtils.getMostSpecificMethod(call.method(), call.targetClass());
		return combine(LockAnnotations.find(call.method(), specific, ClassUtils.getUserClass(call.objectClass()))
			.stream()
			.map((placement) -> this.parser.parse(placement, specific, ClassUtils.getUserClass(call.targetClass())))
			.toList());
	}

	private static Optional<LockOperation> combine(List<LockOperation> parts) {
		return (parts.size() > 1) ? Optional.of(LockOperation.allOf(parts)) : parts.stream().findFirst();
	}

	/**
	 * Finds the locks of a class.
	 * @param type class of a bean
	 * @return the locks, empty if nothing is to be locked
	 * @throws InvalidDistributedLockException if an annotation is invalid
	 */
	List<MethodLock> findAll(Class<?> type) {
		LockedClass locked = inspect(type);
		if (locked.hasErrors()) {
			throw locked.errors().getFirst();
		}
		return locked.locks();
	}

	/**
	 * Validates all annotations of a class, without throwing for invalid ones.
	 */
	public LockedClass inspect(Class<?> type) {
		Class<?> userClass = ClassUtils.getUserClass(type);
		if (LockAnnotations.elements(userClass).isEmpty()) {
			return NOT_ANNOTATED;
		}
		LockedClass locked = this.classes.get(userClass);
		if (locked == null) {
			// Not computed inside the map, because parsing can create other beans.
			LockedClass validated = validate(userClass);
			locked = this.classes.computeIfAbsent(userClass, (same) -> validated);
		}
		return locked;
	}

	private LockedClass validate(Class<?> type) {
		LockedClass locked = new LockedClass(new ArrayList<>(), new ArrayList<>());
		LockAnnotations.methods(type)
			.stream()
			.map((method) -> AopUtils.getMostSpecificMethod(method, type))
			.distinct()
			.forEach((method) -> validate(method, type, locked));
		return locked;
	}

	private void validate(Method method, Class<?> type, LockedClass locked) {
		List<LockOperation> parts = new ArrayList<>();
		Collection<Placement> placements = LockAnnotations.find(method, method, type);
		for (Placement placement : placements) {
			try {
				LockOperation part = this.parser.parse(placement, method, type);
				this.parser.claimDefaultName(part, placement, method, type);
				parts.add(part);
				locked.locks()
					.add(new MethodLock(part, placement.isOnMethod(), this.parser.hasWaitTime(placement, part.name()),
							part.scheduled() && this.parser.hasMinHold(placement, part.name()),
							part.scheduled() && this.parser.declaresWait(placement),
							placement.annotation().getEnum("runOn", RunOn.class)));
			}
			catch (InvalidDistributedLockException ex) {
				locked.errors().add(ex);
			}
		}
		// An invalid method is not cached, so that a call fails as well.
		if (parts.size() == placements.size()) {
			this.operations.putIfAbsent(new Call(method, type, type), combine(parts));
		}
	}

	/**
	 * Tells whether Spring can proxy a class regardless of the configured kind of proxy.
	 */
	public static boolean canBeProxied(Class<?> type) {
		return type.isInterface() || Proxy.isProxyClass(type) || ClassUtils.isLambdaClass(type)
				|| (!Modifier.isFinal(type.getModifiers()) && !type.isSealed()
						&& Arrays.stream(type.getDeclaredConstructors())
							.anyMatch((constructor) -> !Modifier.isPrivate(constructor.getModifiers())));
	}

	/**
	 * Returns the annotated classes that have been inspected.
	 * @return a snapshot
	 */
	public List<LockedClass> all() {
		return List.copyOf(this.classes.values());
	}

	/**
	 * The result of validating a class.
	 *
	 * @param locks one entry for each valid annotation of each method
	 * @param errors the problems of the invalid annotations
	 */
	public record LockedClass(List<MethodLock> locks, List<InvalidDistributedLockException> errors) {

		public boolean hasErrors() {
			return !this.errors.isEmpty();
		}

	}

	private record Call(Method method, Class<?> targetClass, Class<?> objectClass) {
	}

}
