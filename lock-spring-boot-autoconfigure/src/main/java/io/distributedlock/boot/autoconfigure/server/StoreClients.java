package io.distributedlock.boot.autoconfigure.server;

import java.lang.annotation.Annotation;
import java.util.List;
import java.util.function.Predicate;

import io.distributedlock.boot.autoconfigure.engine.MovableClients;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.Lifecycle;

/**
 * Records the client that a store has obtained through a provider, which Spring does not
 * record. The client is then destroyed after the store and checked with it. Also looks up
 * the SSL bundle of a client.
 */
public final class StoreClients {

	private StoreClients() {
	}

	/**
	 * Looks up an SSL bundle.
	 * @param property the property that names the bundle
	 * @param name the value of the property
	 * @param bundles the bundles of the application
	 * @return the bundle, or null if the property is not set
	 */
	public static @Nullable SslBundle sslBundle(String property, @Nullable String name, @Nullable SslBundles bundles) {
		if (name == null) {
			return null;
		}
		if (bundles == null) {
			throw new IllegalStateException(property + " is '" + name
					+ "', but SSL bundles are not available because SslAutoConfiguration is excluded.");
		}
		return bundles.getBundle(name);
	}

	/**
	 * Records the client of a store.
	 * @param beanFactory contains the store
	 * @param store bean name of the store
	 * @param type type of the client
	 * @param mark the qualifier that selects a client for locks
	 */
	public static void register(ConfigurableListableBeanFactory beanFactory, String store, Class<?> type,
			Class<? extends Annotation> mark) {
		List<ServerBean> marked = prefer(ServerBean.find(beanFactory, type, mark), ServerBean::marked);
		for (ServerBean client : prefer(prefer(marked, ServerBean::open), ServerBean::primary)) {
			if (beanFactory.isTypeMatch(client.name(), Lifecycle.class)) {
				// It stops before any bean is destroyed. A dependency would only delay
				// the destruction of its configuration class until locks are rejected.
				new MovableClients(beanFactory).check(client.name());
			}
			else {
				beanFactory.registerDependentBean(client.name(), store);
			}
		}
	}

	private static List<ServerBean> prefer(List<ServerBean> beans, Predicate<ServerBean> preferred) {
		return beans.stream().anyMatch(preferred) ? beans.stream().filter(preferred).toList() : beans;
	}

}
