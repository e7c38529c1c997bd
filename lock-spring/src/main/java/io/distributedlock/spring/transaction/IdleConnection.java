package io.distributedlock.spring.transaction;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;

import io.distributedlock.spring.persistence.IdleConnections;
import org.jspecify.annotations.Nullable;

import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;
import org.springframework.orm.jpa.EntityManagerFactoryUtils;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The connection of a finished transaction, which Spring keeps until the callbacks have
 * run. A locked method with {@code REQUIRES_NEW} would request a second connection from a
 * pool that waiting callbacks may have filled.
 * <p>
 * Spring's managers begin a transaction on a resource that is bound to the thread without
 * one, as they do for open-in-view. The method therefore keeps its own transaction, with
 * its declared attributes and rollback rules.
 *
 * @param key the data source or entity manager factory
 * @param holder the holder of the finished transaction
 * @param keys all keys that the manager has bound
 */
record IdleConnection(Object key, Object holder, Set<Object> keys) {

	/**
	 * Returns {@code null} for an unknown manager, and if a new connection could lead to
	 * another database.
	 */
	static @Nullable IdleConnection of(Map<Object, Object> resources) {
		if (resources.size() != 1) {
			return null;
		}
		Object key = resources.keySet().iterator().next();
		Object holder = resources.values().iterator().next();
		Set<Object> keys = DatabaseResources.keysOf(resources);
		boolean single = holder.getClass() == ConnectionHolder.class && IdleConnections.isSinglePool(key)
				|| DatabaseResources.JPA && holder.getClass() == EntityManagerHolder.class
						&& key instanceof EntityManagerFactoryInfo factory
						&& IdleConnections.isSinglePool(factory.getDataSource());
		return (single && keys.stream().allMatch(TransactionSynchronizationManager::hasResource))
				? new IdleConnection(key, holder, keys) : null;
	}

	<T extends @Nullable Object, E extends Throwable> T lendTo(CallScope.Body<T, E> body) throws E {
		Object idle = (this.holder instanceof ConnectionHolder jdbc) ? new ConnectionHolder(jdbc.getConnection())
				: IdleConnections.lend(this.holder);
		if (idle == null) {
			return body.run();
		}
		Map<Object, Object> finished = new HashMap<>();
		this.keys.forEach((each) -> finished.put(each, TransactionSynchronizationManager.unbindResource(each)));
		TransactionSynchronizationManager.bindResource(this.key, idle);
		try {
			return body.run();
		}
		finally {
			this.keys.forEach(TransactionSynchronizationManager::unbindResourceIfPossible);
			finished.forEach(TransactionSynchronizationManager::bindResource);
			if (!(idle instanceof ConnectionHolder)) {
				EntityManagerFactoryUtils.closeEntityManager(((EntityManagerHolder) idle).getEntityManager());
			}
		}
	}

}
