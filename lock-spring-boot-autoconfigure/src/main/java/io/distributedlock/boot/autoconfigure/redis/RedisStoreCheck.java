package io.distributedlock.boot.autoconfigure.redis;

import io.distributedlock.LockInspector;
import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.context.SmartLifecycle;

/**
 * A startup check of the Redis store. It runs in the first lifecycle phase, when the
 * annotated locks are known and no request is served yet.
 */
abstract class RedisStoreCheck implements SmartLifecycle {

	private static final String STORE = "redis";

	private final BeanFactory beans;

	private final DistributedLockProperties properties;

	RedisStoreCheck(BeanFactory beans, DistributedLockProperties properties) {
		this.beans = beans;
		this.properties = properties;
	}

	// The store also exists if the application has Redis only for other purposes.
	final boolean isStoreUsed() {
		LockInspector inspector = this.beans.getBeanProvider(LockInspector.class).getIfUnique();
		if (inspector == null) {
			return false;
		}
		return inspector.stores().indexOf(STORE) == 0
				|| this.properties.locks().values().stream().anyMatch((lock) -> STORE.equalsIgnoreCase(lock.store()))
				|| inspector.settingsInForce().values().stream().anyMatch((lock) -> STORE.equals(lock.store()));
	}

	@Override
	public void stop() {
	}

	@Override
	public boolean isRunning() {
		return false;
	}

	@Override
	public int getPhase() {
		return Integer.MIN_VALUE;
	}

}
