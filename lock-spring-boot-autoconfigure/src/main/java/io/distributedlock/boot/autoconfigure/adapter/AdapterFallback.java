package io.distributedlock.boot.autoconfigure.adapter;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

import io.distributedlock.LockTemplate;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

import org.springframework.beans.BeansException;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryAware;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.DependencyDescriptor;
import org.springframework.beans.factory.config.InstantiationAwareBeanPostProcessor;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfigureBefore;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.MethodParameter;
import org.springframework.core.PriorityOrdered;
import org.springframework.core.annotation.MergedAnnotations;

/**
 * Substitutes an adapter for the default bean of a later auto-configuration, if that bean
 * cannot be created or does not exclude other instances.
 */
public final class AdapterFallback implements InstantiationAwareBeanPostProcessor, PriorityOrdered {

	private static final Set<String> LOCAL_REGISTRIES = Set.of(
			"org.springframework.integration.support.locks.DefaultLockRegistry",
			"org.springframework.integration.support.locks.PassThruLockRegistry");

	private final ConfigurableListableBeanFactory beans;

	private final Class<?> type;

	private final BiFunction<LockTemplate, String, ?> factory;

	private final String nameBean;

	private final Supplier<String> lockName;

	private final Function<String, ?> nameBeanFactory;

	public <T> AdapterFallback(BeanFactory beans, Class<T> type, BiFunction<LockTemplate, String, T> factory,
			String nameBean, Supplier<String> lockName, Function<String, ?> nameBeanFactory) {
		this.beans = (ConfigurableListableBeanFactory) beans;
		this.type = type;
		this.factory = factory;
		this.nameBean = nameBean;
		this.lockName = lockName;
		this.nameBeanFactory = nameBeanFactory;
	}

	/** An application's post-processor can depend on the bean. */
	@Override
	public int getOrder() {
		return LOWEST_PRECEDENCE;
	}

	@Override
	public @Nullable Object postProcessBeforeInstantiation(Class<?> beanClass, String name) {
		Method method = findDefault(name);
		for (int i = 0; method != null && i < method.getParameterCount(); i++) {
			DependencyDescriptor parameter = new DependencyDescriptor(new MethodParameter(method, i), true);
			Class<?> needed = parameter.getDependencyType();
			// Resolving these parameters here would create their objects twice.
			if (needed.isArray() || needed.getName().startsWith("java.") || parameter.getAnnotation(Value.class) != null
					|| Stream.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(this.beans, needed))
						.anyMatch((bean) -> !this.beans.isSingleton(bean))) {
				continue;
			}
			try {
				this.beans.resolveDependency(parameter, name);
			}
			catch (BeansException ex) {
				if (!ex.contains(NoSuchBeanDefinitionException.class)) {
					throw ex;
				}
				return substitute(name, "cannot obtain its " + needed.getName());
			}
		}
		return null;
	}

	@Override
	public Object postProcessAfterInitialization(Object bean, String name) {
		Method method = LOCAL_REGISTRIES.contains(bean.getClass().getName()) ? findDefault(name) : null;
		// A bean that is declared as a local registry can be injected as one.
		return (method != null && method.getReturnType().isInterface() && followsAdapter(method.getDeclaringClass()))
				? substitute(name, "does not exclude other instances") : bean;
	}

	/** Returns the bean's factory method if it would have yielded to the adapter. */
	private @Nullable Method findDefault(String name) {
		Method method = (this.beans.containsBeanDefinition(name)
				&& this.beans.getMergedBeanDefinition(name) instanceof RootBeanDefinition definition)
						? definition.getResolvedFactoryMethod() : null;
		if (method == null || Stream.of(method, method.getDeclaringClass())
			.flatMap((source) -> Stream.of(source.getAnnotationsByType(ConditionalOnMissingBean.class)))
			.flatMap((condition) -> typesOf(condition, method))
			.noneMatch((missing) -> missing.isAssignableFrom(this.type)
					&& missing.isAssignableFrom(method.getReturnType()))) {
			return null;
		}
		// The application's beans are registered before those of any auto-configuration.
		List<String> names = List.of(this.beans.getBeanDefinitionNames());
		return names.subList(0, names.indexOf(name)).contains("lockPropertiesCheck") ? method : null;
	}

	private static Stream<Class<?>> typesOf(ConditionalOnMissingBean condition, Method method) {
		try {
			return (condition.value().length + condition.name().length > 0) ? Stream.of(condition.value())
					: Stream.of(method.getReturnType());
		}
		catch (TypeNotPresentException ex) {
			// Spring Boot permits a condition that names an absent class.
			return Stream.of(method.getReturnType());
		}
	}

	/** Returns whether the class would follow an adapter that has the default order. */
	private static boolean followsAdapter(Class<?> source) {
		MergedAnnotations annotations = MergedAnnotations.from(source);
		int order = annotations.get(AutoConfigureOrder.class).getValue("value", Integer.class).orElse(0);
		return ((order != 0) ? order : source.getName().compareTo(AdapterFallback.class.getName())) > 0
				&& annotations.stream(AutoConfigureBefore.class)
					.flatMap((before) -> Stream.of(before.getStringArray("value"), before.getStringArray("name")))
					.flatMap(Stream::of)
					.noneMatch((other) -> other.startsWith("io.distributedlock."));
	}

	private Object substitute(String name, String reason) {
		LoggerFactory.getLogger(AdapterFallback.class)
			.info("{} replaces the bean '{}' of another starter, which {}", this.type.getSimpleName(), name, reason);
		if (!this.beans.containsLocalBean(this.nameBean)) {
			this.beans.registerSingleton(this.nameBean, this.nameBeanFactory.apply(this.lockName.get()));
		}
		Object adapter = this.factory.apply(this.beans.createBean(LazyTemplate.class).locks(), this.lockName.get());
		if (adapter instanceof BeanFactoryAware aware) {
			aware.setBeanFactory(this.beans);
		}
		return adapter;
	}

	record LazyTemplate(@Lazy LockTemplate locks) {
	}

}
