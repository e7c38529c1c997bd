package io.distributedlock.spring.transaction;

import java.lang.reflect.Field;
import java.util.Collection;
import java.util.List;

import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.orm.jpa.AbstractEntityManagerFactoryBean;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.util.ReflectionUtils;

/**
 * Determines whether an application customizes the entity managers of new transactions,
 * for example with a tenant's filter or schema. Spring skips that step for an entity
 * manager that is already bound to the thread.
 */
final class JpaManagers {

	private JpaManagers() {
	}

	/** Returns true only if the factory is known to have no customized manager. */
	static boolean openPlainSessions(Object factory, @Nullable BeanFactory beans) {
		if (!(beans instanceof ListableBeanFactory listable)) {
			return false;
		}
		List<JpaTransactionManager> managers = all(listable, JpaTransactionManager.class).stream()
			.filter((manager) -> manager.getEntityManagerFactory() == factory)
			.toList();
		return !managers.isEmpty() && managers.stream().allMatch(JpaManagers::isPlain)
				&& all(listable, AbstractEntityManagerFactoryBean.class).stream()
					.filter((bean) -> bean.getObject() == factory)
					.allMatch(JpaManagers::hasNoInitializer);
	}

	/** Returns whether the object is a JPA manager that customizes entity managers. */
	static boolean isCustomized(Object manager) {
		return manager instanceof JpaTransactionManager jpa && !isPlain(jpa);
	}

	private static <T> Collection<T> all(ListableBeanFactory beans, Class<T> type) {
		return BeanFactoryUtils.beansOfTypeIncludingAncestors(beans, type, false, false).values();
	}

	private static boolean isPlain(JpaTransactionManager manager) {
		return manager.getClass() == JpaTransactionManager.class && manager.getJpaPropertyMap().isEmpty()
				&& hasNoInitializer(manager);
	}

	/** Spring has no getter for this property. */
	private static boolean hasNoInitializer(Object bean) {
		Field field = ReflectionUtils.findField(bean.getClass(), "entityManagerInitializer");
		return field != null && field.trySetAccessible() && ReflectionUtils.getField(field, bean) == null;
	}

}
