package io.distributedlock.boot.autoconfigure.engine;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

import io.distributedlock.spi.LockStore;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.aop.TargetSource;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.target.AbstractLazyCreationTargetSource;
import org.springframework.aop.target.LazyInitTargetSource;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;

/**
 * Warns of a client bean of a lock store that can move to another server while the
 * application runs. Following it would not help, because instances do not move at the
 * same moment, and the locks that are held stay behind.
 */
public final class MovableClients {

	private static final Logger logger = LoggerFactory.getLogger(MovableClients.class);

	private static final String PACKAGE = "io.distributedlock.boot.autoconfigure.";

	private static final String UNSCOPED = "Declare it as a plain singleton";

	private static final List<Kind> KINDS = List.of(
			new Kind("org.springframework.data.redis.connection.RedisConnectionFactory", "Redis connection factory",
					"Declare a dedicated singleton connection factory for locks with "
							+ "@Bean(defaultCandidate = false) @LockRedisConnectionFactory"),
			new Kind("javax.sql.DataSource", "DataSource",
					"Declare a dedicated singleton DataSource for locks with "
							+ "@Bean(defaultCandidate = false) @LockDataSource"),
			new Kind("io.etcd.jetcd.Client", "etcd client", UNSCOPED),
			new Kind(PACKAGE + "etcd.EtcdConnectionDetails", "etcd connection details bean", UNSCOPED),
			new Kind(PACKAGE + "redlock.RedlockConnections", "Redlock connections bean", UNSCOPED),
			new Kind(PACKAGE + "redlock.RedlockConnectionDetails", "Redlock connection details bean", UNSCOPED),
			new Kind(PACKAGE + "zookeeper.ZooKeeperConnectionDetails", "ZooKeeper connection details bean", UNSCOPED));

	private final ConfigurableListableBeanFactory beanFactory;

	private final Set<String> checked = new HashSet<>();

	public MovableClients(ConfigurableListableBeanFactory beanFactory) {
		this.beanFactory = beanFactory;
	}

	/**
	 * Checks the clients of all stores that exist, including those behind a wrapper.
	 */
	public void checkAllStores() {
		for (String store : this.beanFactory.getBeanNamesForType(LockStore.class, true, false)) {
			for (String dependency : this.beanFactory.getDependenciesForBean(store)) {
				check(dependency);
			}
		}
	}

	/**
	 * Checks one client and the clients that it wraps.
	 * @param name name of the bean
	 */
	public void check(String name) {
		if (!this.checked.add(name) || !this.beanFactory.containsBean(name)) {
			return;
		}
		KINDS.stream().filter((kind) -> isOfType(name, kind.type())).findFirst().ifPresent((kind) -> {
			String reason = whyMovable(name);
			if (reason != null) {
				logger.warn("The {} '{}' that the locks use {}, so it can move to another server while the application"
						+ " runs. Instances that use different servers can hold the same lock at the same time. {},"
						+ " and change its address only while all instances are stopped.", kind.label(), name, reason,
						kind.remedy());
				return;
			}
			for (String dependency : this.beanFactory.getDependenciesForBean(name)) {
				check(dependency);
			}
		});
	}

	private boolean isOfType(String name, String type) {
		ClassLoader classLoader = this.beanFactory.getBeanClassLoader();
		return ClassUtils.isPresent(type, classLoader)
				&& this.beanFactory.isTypeMatch(name, ClassUtils.resolveClassName(type, classLoader));
	}

	private @Nullable String whyMovable(String name) {
		String target = ScopedProxyUtils.getTargetBeanName(name);
		if (this.beanFactory.containsBean(target) && !this.beanFactory.isSingleton(target)) {
			return scopeOf(target);
		}
		if (!this.beanFactory.isSingleton(name)) {
			return this.beanFactory.isPrototype(name) ? null : scopeOf(name);
		}
		return (this.beanFactory.getBean(name) instanceof Advised proxy && isReplaceable(proxy.getTargetSource()))
				? "is a proxy with a replaceable target (" + proxy.getTargetSource().getClass().getSimpleName() + ")"
				: null;
	}

	private String scopeOf(String name) {
		BeanDefinition definition = this.beanFactory.getMergedBeanDefinition(name);
		return "has the scope '" + definition.getScope() + "'";
	}

	private static boolean isReplaceable(TargetSource source) {
		return !source.isStatic() && !(source instanceof LazyInitTargetSource)
				&& !(source instanceof AbstractLazyCreationTargetSource);
	}

	private record Kind(String type, String label, String remedy) {
	}

}
