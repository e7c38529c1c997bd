package io.distributedlock.boot.autoconfigure;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

import io.distributedlock.LockInspector;
import io.distributedlock.boot.autoconfigure.adapter.AdapterOrder;
import io.distributedlock.text.Printable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionEvaluationReport;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.util.ClassUtils;

/**
 * Logs the store of each adapter, and warns if another starter declares the same kind of
 * bean. The warning precedes the creation of that bean, which can fail the startup.
 *
 * @param beans the bean factory
 */
record AdapterLog(
		ConfigurableListableBeanFactory beans) implements BeanFactoryPostProcessor, SmartInitializingSingleton {

	/** The released name for messages about adapters. */
	private static final Logger logger = LoggerFactory.getLogger(DeclaredLocksCheck.class);

	private static final String WARNING = "The auto-configuration %s also declares a %s, so a lock may have two holders."
			+ " The bean in use is '%s'%s. To use this library's adapter, declare a Distributed%2$s bean. If the other"
			+ " bean remains and is no decorator, add @Primary to yours, or exclude its starter if it is primary itself."
			+ " To use the other bean alone, enable it and set distributed-lock.%s.enabled=false.";

	@Override
	public void postProcessBeanFactory(ConfigurableListableBeanFactory beanFactory) {
		warn("net.javacrumbs.shedlock.core.LockProvider", "distributedLockProvider", "shedLockFallback", "shedlock");
		warn("org.springframework.integration.support.locks.LockRegistry", "distributedLockRegistry",
				"integrationLockFallback", "integration");
	}

	private void warn(String typeName, String adapter, String fallback, String property) {
		if (!this.beans.containsBeanDefinition(adapter) && !this.beans.containsBeanDefinition(fallback)) {
			return;
		}
		try {
			ClassLoader loader = this.beans.getBeanClassLoader();
			Class<?> type = ClassUtils.forName(typeName, loader);
			List<String> starters = ImportCandidates.load(AutoConfiguration.class, loader).getCandidates();
			// The application's beans are registered before those of any starter.
			List<String> ofStarters = Stream.of(this.beans.getBeanDefinitionNames())
				.dropWhile((bean) -> !starters.contains(source(bean)) && !bean.equals("lockPropertiesCheck"))
				.toList();
			List<String> used = List
				.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(this.beans, type, true, false));
			Set<String> others = ofStarters.containsAll(used) ? declaring(type, adapter, starters, used) : Set.of();
			String unless = (used.size() > 1) ? ", whichever is primary"
					: used.contains(adapter) ? "" : ", unless a later INFO message reports its replacement";
			if (!others.isEmpty()) {
				logger.warn(WARNING.formatted(String.join(" and ", others), type.getSimpleName(),
						String.join("' or '", used), unless, property));
			}
		}
		catch (ClassNotFoundException | RuntimeException | LinkageError ex) {
			logger.debug("No other starter was checked for a {}", typeName, ex);
		}
	}

	/** Returns the other configurations with such a bean, even if it is inactive. */
	private Set<String> declaring(Class<?> type, String adapter, List<String> starters, List<String> used) {
		ConditionEvaluationReport report = ConditionEvaluationReport.get(this.beans);
		Set<String> others = new TreeSet<>(report.getUnconditionalClasses());
		// Only its condition reveals a selected configuration that the adapter replaced.
		report.getConditionAndOutcomesBySource().forEach((source, outcomes) -> outcomes.forEach((each) -> {
			if (starters.contains(source.split("#")[0])
					|| String.valueOf(each.getOutcome().getMessage()).contains(adapter)) {
				others.add(source.split("#")[0]);
			}
		}));
		others.removeIf((name) -> !AdapterOrder.isDeclared(type, true, name));
		used.stream().filter((bean) -> !bean.equals(adapter)).map(this::source).forEach(others::add);
		return others;
	}

	@Override
	public void afterSingletonsInstantiated() {
		logStore("ShedLock's LockProvider", "distributedLockProvider", "shedLockName");
		logStore("Spring Integration's LockRegistry", "distributedLockRegistry", "integrationLockName");
		logStore("Cache locking", "lockingCaches", "cacheLockName");
	}

	private void logStore(String adapter, String bean, String nameBean) {
		// AdapterFallback registers the name without a definition.
		if (this.beans.containsLocalBean(nameBean) && (!this.beans.containsBeanDefinition(nameBean)
				|| source(bean).startsWith("io.distributedlock.boot"))) {
			String name = this.beans.getBean(nameBean, AdapterLockName.class).value();
			this.beans.getBeanProvider(LockInspector.class)
				.ifAvailable((inspector) -> this.beans.getBean(DistributedLockProperties.class)
					.entryFor(name)
					.map(DistributedLockProperties.Lock::store)
					.or(() -> inspector.stores().stream().findFirst())
					.ifPresent((store) -> logger.info("{} uses the lock store '{}' and the lock name '{}'", adapter,
							store, Printable.of(name))));
		}
	}

	/** Returns the class that declares a bean, or else a reference to the bean. */
	private String source(String bean) {
		return (this.beans.containsBeanDefinition(bean)
				&& this.beans.getBeanDefinition(bean) instanceof AnnotatedBeanDefinition definition
				&& definition.getFactoryMethodMetadata() != null)
						? definition.getFactoryMethodMetadata().getDeclaringClassName() : "of '" + bean + "'";
	}

}
