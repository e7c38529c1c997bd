package io.distributedlock.boot.autoconfigure.engine;

import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

import io.distributedlock.spi.LockStore;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;

/**
 * Moves the engine, its stores and their dependencies to the end of the destruction of
 * beans. Spring destroys a bean after all beans that depend on it, so every other
 * singleton is registered as a dependent, in the order in which Spring would destroy it.
 */
final class DestructionOrder {

	private static final String CONTAINER = "org.testcontainers.lifecycle.Startable";

	/** An application can run without the module {@code java.sql}. */
	private static final String DATA_SOURCE = "javax.sql.DataSource";

	private final ConfigurableListableBeanFactory beanFactory;

	private final Set<String> needed = new HashSet<>();

	DestructionOrder(ConfigurableListableBeanFactory beanFactory) {
		this.beanFactory = beanFactory;
	}

	/**
	 * Arranges this order: all other singletons, the given bean, the engines, and what
	 * the engines need.
	 */
	void destroyLast(String bean, List<String> engines) {
		if (engines.isEmpty()) {
			return;
		}
		for (String engine : engines) {
			this.beanFactory.registerDependentBean(engine, bean);
			addUndeclaredDependencies(engine);
		}
		addWithDependencies(bean);
		String[] singletons = this.beanFactory.getSingletonNames();
		for (int i = singletons.length - 1; i >= 0; i--) {
			if (!this.needed.contains(singletons[i])) {
				this.beanFactory.registerDependentBean(bean, singletons[i]);
			}
		}
	}

	/**
	 * Spring does not record a dependency that is obtained through a provider. That
	 * applies to the stores, often to the targets of a routing DataSource, and to the
	 * container behind a service connection.
	 */
	private void addUndeclaredDependencies(String engine) {
		addWithDependencies(engine);
		addDependencies(engine, LockStore.class);
		ClassLoader classLoader = this.beanFactory.getBeanClassLoader();
		if (ClassUtils.isPresent(DATA_SOURCE, classLoader)) {
			Class<?> dataSource = ClassUtils.resolveClassName(DATA_SOURCE, classLoader);
			if (singletons(dataSource).stream().anyMatch(this.needed::contains)) {
				addDependencies(engine, dataSource);
			}
		}
		if (ClassUtils.isPresent(CONTAINER, classLoader)) {
			addDependencies(engine, ClassUtils.resolveClassName(CONTAINER, classLoader));
		}
	}

	private void addDependencies(String engine, Class<?> type) {
		for (String name : singletons(type)) {
			this.beanFactory.registerDependentBean(name, engine);
			addWithDependencies(name);
		}
	}

	private void addWithDependencies(String name) {
		if (this.needed.add(name)) {
			Arrays.stream(this.beanFactory.getDependenciesForBean(name)).forEach(this::addWithDependencies);
		}
	}

	private List<String> singletons(Class<?> type) {
		return Arrays.stream(this.beanFactory.getBeanNamesForType(type, false, false))
			.filter(this.beanFactory::containsSingleton)
			.toList();
	}

}
