package io.distributedlock.boot.autoconfigure.transaction;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.aop.MethodMatcher;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Warns about transaction annotations that bypass Spring's transaction managers. This is
 * not a finding of the audit, because the annotated methods may never acquire a lock.
 */
public final class ForeignTransactions {

	private static final Logger logger = LoggerFactory.getLogger(ForeignTransactions.class);

	private static final String SEATA_1 = "io.seata.spring.annotation.GlobalTransactional";

	private static final List<String> ANNOTATIONS = List.of(
			"com.baomidou.dynamic.datasource.annotation.DSTransactional",
			"org.apache.seata.spring.annotation.GlobalTransactional", SEATA_1);

	private ForeignTransactions() {
	}

	public static void warn(ConfigurableListableBeanFactory beans, MethodMatcher locked) {
		Set<String> uses = new TreeSet<>();
		for (String annotation : ANNOTATIONS) {
			if (ClassUtils.isPresent(annotation, beans.getBeanClassLoader())) {
				for (String name : beans.getBeanNamesForType(Object.class, true, false)) {
					try {
						Class<?> type = AutoProxyUtils.determineTargetClass(beans, name);
						if (type != null && begins(annotation, ClassUtils.getUserClass(type), locked)) {
							uses.add("@" + ClassUtils.getShortName(annotation) + " in bean '" + name + "'");
						}
					}
					catch (RuntimeException | LinkageError ex) {
						logger.debug("Bean '{}' cannot be checked for transaction annotations", name, ex);
					}
				}
			}
		}
		if (!uses.isEmpty()) {
			logger.warn("Locks do not wait for the transactions of {}. A lock that is acquired inside such a"
					+ " transaction is released before the commit, so updates can be lost. Acquire the lock first:"
					+ " put @DistributedLock on a method of another bean that calls the outermost transactional"
					+ " method. If these transactions acquire no other lock, set logging.level.{}=error.",
					String.join(", ", uses), logger.getName());
		}
	}

	// On a locked method, the transaction begins inside the lock, except with Seata 1.
	private static boolean begins(String annotation, Class<?> type, MethodMatcher locked) {
		boolean onType = MergedAnnotations.from(type, SearchStrategy.TYPE_HIERARCHY).isPresent(annotation);
		for (Method method : ReflectionUtils.getUniqueDeclaredMethods(type, ReflectionUtils.USER_DECLARED_METHODS)) {
			if ((onType && Modifier.isPublic(method.getModifiers())
					|| MergedAnnotations.from(method, SearchStrategy.TYPE_HIERARCHY).isPresent(annotation))
					&& (annotation.equals(SEATA_1) || !locked.matches(method, type))) {
				return true;
			}
		}
		return false;
	}

}
