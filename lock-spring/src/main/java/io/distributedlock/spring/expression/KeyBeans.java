package io.distributedlock.spring.expression;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

import io.distributedlock.spring.key.LockKeyConverter;
import io.distributedlock.spring.key.LockUserResolver;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * The beans that keys depend on. Annotations are parsed before ordinary beans exist, so
 * the checks read bean definitions only, and the beans are obtained during a call.
 */
public final class KeyBeans {

	private static final @Nullable Field SIMPLE_KEY_ELEMENTS = ReflectionUtils.findField(SimpleKey.class, "params");

	private final Supplier<@Nullable BeanFactory> beanFactory;

	private final Map<Class<?>, Optional<LockKeyConverter<?>>> converters = new ConcurrentHashMap<>();

	private final SingletonSupplier<Optional<LockUserResolver>> userResolver;

	public KeyBeans(Supplier<@Nullable BeanFactory> beanFactory) {
		this.beanFactory = beanFactory;
		this.userResolver = SingletonSupplier.of(() -> Optional.ofNullable(beanFactory.get())
			.map((beans) -> beans.getBeanProvider(LockUserResolver.class).getIfAvailable()));
	}

	/**
	 * Returns the type of a bean without creating it.
	 * @return the type, {@code Object} if it is not known yet, or null if there is no
	 * such bean
	 */
	@Nullable Class<?> typeOf(String name) {
		BeanFactory beans = this.beanFactory.get();
		if (beans == null || !beans.containsBean(name)) {
			return null;
		}
		return Objects.requireNonNullElse(beans.getType(name, false), Object.class);
	}

	Object get(String name) {
		return Objects.requireNonNull(this.beanFactory.get(), "No bean factory").getBean(name);
	}

	List<String> namesOf(Class<?> type) {
		return (this.beanFactory.get() instanceof ListableBeanFactory beans)
				? List.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, type, true, false)) : List.of();
	}

	Optional<LockUserResolver> userResolver() {
		return this.userResolver.obtain();
	}

	/**
	 * Returns whether a converter for a type may exist, without creating any.
	 */
	public boolean mayConvert(Class<?> type) {
		return namesOf(LockKeyConverter.class).stream()
			.map(this::convertedType)
			.anyMatch((converted) -> converted.isAssignableFrom(type) || type.isAssignableFrom(converted));
	}

	private Class<?> convertedType(String name) {
		if (this.beanFactory.get() instanceof ConfigurableListableBeanFactory beans
				&& beans.containsBeanDefinition(name)) {
			return beans.getMergedBeanDefinition(name).getResolvableType().getGeneric(0).toClass();
		}
		return Object.class;
	}

	/**
	 * Replaces a value that has a converter, or that is common in cache keys.
	 * @return the replacement, or the value itself
	 */
	Object convert(Object value) {
		LockKeyConverter<?> converter = converter(value.getClass());
		if (converter != null) {
			return converter.convert(value);
		}
		if (value instanceof SimpleKey && SIMPLE_KEY_ELEMENTS != null && SIMPLE_KEY_ELEMENTS.trySetAccessible()) {
			return Objects.requireNonNull(ReflectionUtils.getField(SIMPLE_KEY_ELEMENTS, value));
		}
		if (value instanceof Method method) {
			return List.of(method.getDeclaringClass().getName(), method.getName(),
					Arrays.stream(method.getParameterTypes()).map(Class::getName).toList());
		}
		return (value instanceof Class<?> type && !type.isHidden()) ? type.getName() : value;
	}

	@Nullable LockKeyConverter<?> converter(Class<?> type) {
		// Not computeIfAbsent: the creation of a converter may call a locked method.
		Optional<LockKeyConverter<?>> converter = this.converters.get(type);
		if (converter == null) {
			converter = findConverter(type);
			this.converters.put(type, converter);
		}
		return converter.orElse(null);
	}

	private Optional<LockKeyConverter<?>> findConverter(Class<?> type) {
		List<LockKeyConverter<?>> matching = namesOf(LockKeyConverter.class).stream()
			.<LockKeyConverter<?>>map((name) -> (LockKeyConverter<?>) get(name))
			.filter((converter) -> converter.type().isAssignableFrom(type))
			.toList();
		List<LockKeyConverter<?>> best = matching.stream()
			.filter((converter) -> matching.stream()
				.allMatch((other) -> other.type().isAssignableFrom(converter.type())))
			.toList();
		if (!matching.isEmpty() && best.size() != 1) {
			throw new IllegalArgumentException("Several LockKeyConverter beans apply to " + type.getName()
					+ ". Declare exactly one converter for that class.");
		}
		return best.stream().findFirst();
	}

}
