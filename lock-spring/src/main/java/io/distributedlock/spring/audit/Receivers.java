package io.distributedlock.spring.audit;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.annotation.ContextAnnotationAutowireCandidateResolver;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Finds the beans that can receive a call, without creating any.
 */
final class Receivers {

	private final List<Receiver> beans;

	private final Map<String, List<Receiver>> byType = new HashMap<>();

	Receivers(ConfigurableListableBeanFactory factory) {
		this.beans = Stream.of(factory.getBeanNamesForType(Object.class, true, false)).flatMap((name) -> {
			Object instance = factory.containsSingleton(name) ? factory.getSingleton(name) : null;
			if (instance != null) {
				return Stream.of(Receiver.of(instance));
			}
			Class<?> type = factory.getType(name, false);
			return (type != null) ? Stream.of(new Receiver(ClassUtils.getUserClass(type), null)) : Stream.empty();
		}).toList();
	}

	/**
	 * Returns the beans in the fields of a bean. The proxy of a bean that may not exist
	 * yet, and a field without a value, stand for each bean of the type.
	 * @param type the internal name of the type of these fields
	 */
	Stream<Receiver> inFields(Receiver holder, List<String> fields, String type) {
		return fields.stream().flatMap((name) -> {
			Object value = resolveLazy(holder.read(name), type);
			Receiver known = (value != null) ? Receiver.of(value) : null;
			return (known == null || known.target() == null) ? ofType(type)
					: Stream.of(known)
						.filter((_) -> AopUtils.isAopProxy(value)
								|| this.beans.stream().anyMatch((bean) -> bean.type() == known.type()));
		});
	}

	// If all candidates exist, Spring selects the bean of a @Lazy field and creates none.
	private @Nullable Object resolveLazy(@Nullable Object value, String type) {
		List<Receiver> candidates = ofType(type).toList();
		if (value instanceof Advised proxy && candidates.size() > 1
				&& proxy.getTargetSource().getClass().getNestHost() == ContextAnnotationAutowireCandidateResolver.class
				&& candidates.stream().allMatch((bean) -> bean.target() != null)) {
			try {
				return proxy.getTargetSource().getTarget();
			}
			catch (Exception ex) {
				// The dependency is ambiguous or missing, so each call would fail too.
				return value;
			}
		}
		return value;
	}

	/**
	 * Returns the beans of a type. A type of the JDK is too general to identify any.
	 */
	Stream<Receiver> ofType(String type) {
		return type.startsWith("java/") ? Stream.empty()
				: this.byType.computeIfAbsent(type, (_) -> this.beans.stream().filter((bean) -> bean.is(type)).toList())
					.stream();
	}

	/**
	 * A bean.
	 *
	 * @param type its class
	 * @param target the object behind its proxies, or null if there is no fixed one
	 */
	record Receiver(Class<?> type, @Nullable Object target) {

		static Receiver of(Object bean) {
			Object target = AopProxyUtils.getSingletonTarget(bean);
			return (target != null) ? of(target) : new Receiver(ClassUtils.getUserClass(AopUtils.getTargetClass(bean)),
					AopUtils.isAopProxy(bean) ? null : bean);
		}

		boolean is(String supertype) {
			return isSubtype(this.type, supertype.replace('/', '.'));
		}

		private static boolean isSubtype(@Nullable Class<?> type, String name) {
			return type != null && (type.getName().equals(name) || isSubtype(type.getSuperclass(), name)
					|| Stream.of(type.getInterfaces()).anyMatch((each) -> isSubtype(each, name)));
		}

		@Nullable Method findMethod(String signature) {
			return Stream
				.concat(Stream.of(this.type.getMethods()), Stream.of(ReflectionUtils.getAllDeclaredMethods(this.type)))
				.filter((method) -> signature.startsWith(method.getName())
						&& BeanMethods.signature(method).equals(signature))
				.findFirst()
				.map((method) -> AopUtils.getMostSpecificMethod(method, this.type))
				.orElse(null);
		}

		private @Nullable Object read(String name) {
			Field field = ReflectionUtils.findField(this.type, name);
			return (this.target != null && field != null && field.trySetAccessible())
					? ReflectionUtils.getField(field, this.target) : null;
		}

		// The methods of a bean must not run.
		@Override
		public boolean equals(@Nullable Object other) {
			return other instanceof Receiver that && this.type == that.type && this.target == that.target;
		}

		@Override
		public int hashCode() {
			return this.type.hashCode();
		}

	}

}
