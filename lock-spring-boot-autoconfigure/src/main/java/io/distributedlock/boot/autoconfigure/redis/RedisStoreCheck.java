package io.distributedlock.boot.autoconfigure.redis;

import io.distributedlock.LockInspector;
import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;
import io.distributedlock.spring.audit.Application;
import io.distributedlock.spring.audit.StartupCheck;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/**
 * A startup check of the Redis store.
 */
abstract class RedisStoreCheck implements StartupCheck {

	private static final String STORE = "redis";

	final ConfigurableListableBeanFactory beans;

	final DistributedLockProperties properties;

	RedisStoreCheck(ConfigurableListableBeanFactory beans, DistributedLockProperties properties) {
		this.beans = beans;
		this.properties = properties;
	}

	// The store also exists if the application has Redis only for other purposes.
	final boolean isStoreUsed(Application application) {
		LockInspector inspector = this.beans.getBeanProvider(LockInspector.class).getIfUnique();
		if (inspector == null) {
			return false;
		}
		return inspector.stores().indexOf(STORE) == 0
				|| this.properties.locks().values().stream().anyMatch((lock) -> STORE.equalsIgnoreCase(lock.store()))
				|| application.operations().anyMatch((lock) -> STORE.equalsIgnoreCase(lock.settings().store()))
				|| inspector.settingsInForce().values().stream().anyMatch((lock) -> STORE.equals(lock.store()));
	}

}
