package io.distributedlock.boot.autoconfigure.jdbc;

import java.util.function.Consumer;

import io.distributedlock.store.jdbc.JdbcLockStore;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.SmartLifecycle;

/**
 * Returns the connection that the store keeps to the pool before the pool stops. With
 * CRaC on the classpath, Spring Boot stops HikariCP in phase 0, which is earlier than the
 * engine, and waits until all connections are returned.
 */
final class JdbcLockStoreLifecycle implements SmartLifecycle {

	private final ConfigurableListableBeanFactory beanFactory;

	private volatile boolean running;

	JdbcLockStoreLifecycle(ConfigurableListableBeanFactory beanFactory) {
		this.beanFactory = beanFactory;
	}

	@Override
	public void start() {
		this.running = true;
		forEachStore(JdbcLockStore::resume);
	}

	@Override
	public void stop() {
		this.running = false;
		forEachStore(JdbcLockStore::suspend);
	}

	private void forEachStore(Consumer<JdbcLockStore> action) {
		for (String name : this.beanFactory.getBeanNamesForType(JdbcLockStore.class, false, false)) {
			if (this.beanFactory.getSingleton(name) instanceof JdbcLockStore store) {
				action.accept(store);
			}
		}
	}

	@Override
	public boolean isRunning() {
		return this.running;
	}

	@Override
	public boolean isPauseable() {
		return false;
	}

	@Override
	public int getPhase() {
		return 1;
	}

}
