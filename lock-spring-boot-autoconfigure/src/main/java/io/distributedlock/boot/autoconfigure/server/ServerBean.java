package io.distributedlock.boot.autoconfigure.server;

import java.lang.annotation.Annotation;
import java.util.ArrayList;
import java.util.List;

import org.jspecify.annotations.Nullable;

import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.AbstractBeanDefinition;

/**
 * A bean that leads to a server, as the rest of the application sees it.
 *
 * @param name name of the bean
 * @param marked whether the application has marked it for locks
 * @param injected whether it can be injected at all
 * @param open whether those get it that ask for any bean of its type; Spring Boot makes
 * none of its own beside such a one
 * @param primary whether it is preferred to others
 */
record ServerBean(String name, boolean marked, boolean injected, boolean open, boolean primary) {

	/**
	 * Finds beans in a context and its parents without making any.
	 * @param context the context
	 * @param type type of the beans
	 * @param mark what marks one for locks
	 */
	static List<ServerBean> find(ConfigurableListableBeanFactory context, Class<?> type,
			Class<? extends Annotation> mark) {
		List<ServerBean> found = new ArrayList<>();
		BeanFactory current = context;
		while (current instanceof ConfigurableListableBeanFactory beans) {
			for (String name : beans.getBeanNamesForType(type, true, false)) {
				if (!ScopedProxyUtils.isScopedTarget(name)) {
					boolean marked = beans.findAnnotationOnBean(name, mark, false) != null;
					found.add(of(name, marked,
							beans.containsBeanDefinition(name) ? beans.getMergedBeanDefinition(name) : null));
				}
			}
			current = beans.getParentBeanFactory();
		}
		return found;
	}

	private static ServerBean of(String name, boolean marked, @Nullable BeanDefinition definition) {
		if (definition == null) {
			return new ServerBean(name, marked, true, true, false);
		}
		boolean injected = definition.isAutowireCandidate();
		boolean open = injected
				&& (!(definition instanceof AbstractBeanDefinition known) || known.isDefaultCandidate());
		return new ServerBean(name, marked, injected, open, definition.isPrimary());
	}

}
