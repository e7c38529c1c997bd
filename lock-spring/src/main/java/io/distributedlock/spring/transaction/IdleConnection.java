package io.distributedlock.spring.transaction;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

import javax.sql.DataSource;

import io.distributedlock.spring.connection.Classpath;
import io.distributedlock.spring.connection.Connections;
import io.distributedlock.spring.connection.HibernateSessions;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;
import org.springframework.orm.jpa.EntityManagerFactoryUtils;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.CannotCreateTransactionException;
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
 * @param connection the connection
 * @param readOnly whether the finished transaction was read-only
 */
record IdleConnection(Object key, Object holder, Set<Object> keys, Connection connection, boolean readOnly) {

	/**
	 * Returns {@code null} for an unknown or customized manager, and if a new connection
	 * could lead to another database.
	 */
	static @Nullable IdleConnection of(Map<Object, Object> resources, boolean readOnly, @Nullable BeanFactory beans) {
		Set<Object> keys = DatabaseResources.keysOf(resources);
		if (resources.size() != 1 || !keys.stream().allMatch(TransactionSynchronizationManager::hasResource)) {
			return null;
		}
		Object key = resources.keySet().iterator().next();
		Object holder = resources.values().iterator().next();
		Connection connection = null;
		// Behind a lazy proxy, a read-only transaction may have used a replica.
		if (holder.getClass() == ConnectionHolder.class && key instanceof DataSource source
				&& Connections.isSingle(source, !readOnly)) {
			connection = ((ConnectionHolder) holder).getConnection();
		}
		else if (Classpath.HIBERNATE && holder.getClass() == EntityManagerHolder.class
				&& key instanceof EntityManagerFactoryInfo factory
				&& Connections.isSingle(factory.getDataSource(), !readOnly)
				&& JpaManagers.openPlainSessions(key, beans)) {
			connection = HibernateSessions.lendableConnection(holder);
		}
		return (connection != null) ? new IdleConnection(key, holder, keys, connection, readOnly) : null;
	}

	<T extends @Nullable Object, E extends Throwable> T lendTo(CallScope.Body<T, E> body) throws E {
		if (this.readOnly) {
			makeWritable();
		}
		Object idle = (this.holder instanceof ConnectionHolder) ? new ConnectionHolder(this.connection)
				: HibernateSessions.openOn(this.connection, this.holder);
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

	/** The manager does the same after the last callback. */
	private void makeWritable() {
		try {
			// An earlier callback may have begun a read-only transaction.
			if (!this.connection.getAutoCommit()) {
				this.connection.commit();
			}
			this.connection.setReadOnly(false);
		}
		catch (SQLException ex) {
			throw new CannotCreateTransactionException("Could not make the caller's connection writable", ex);
		}
	}

}
