package io.distributedlock.boot.autoconfigure;

import io.distributedlock.LockInspector;
import io.distributedlock.boot.autoconfigure.adapter.AdapterLockName;
import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;
import io.distributedlock.text.Printable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/**
 * Logs the store of each adapter.
 *
 * @param beans the bean factory
 */
record AdapterLog(ConfigurableListableBeanFactory beans) implements SmartInitializingSingleton {

	private static final Logger logger = LoggerFactory.getLogger(AdapterLog.class);

	@Override
	public void afterSingletonsInstantiated() {
		logStore("ShedLock's LockProvider", "distributedLockProvider", "shedLockName");
		logStore("Spring Integration's LockRegistry", "distributedLockRegistry", "integrationLockName");
		logStore("Cache locking", "lockingCaches", "cacheLockName");
	}

	private void logStore(String adapter, String bean, String nameBean) {
		if (this.beans.containsLocalBean(nameBean) && isAutoConfigured(bean)) {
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

	private boolean isAutoConfigured(String bean) {
		return this.beans.containsBeanDefinition(bean)
				&& this.beans.getBeanDefinition(bean) instanceof AnnotatedBeanDefinition definition
				&& definition.getFactoryMethodMetadata() != null
				&& definition.getFactoryMethodMetadata().getDeclaringClassName().startsWith("io.distributedlock.boot");
	}

}
