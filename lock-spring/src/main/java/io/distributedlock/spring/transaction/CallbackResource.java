package io.distributedlock.spring.transaction;

import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;

import javax.sql.DataSource;

import io.distributedlock.datasource.KnownDataSource;
import io.distributedlock.spring.connection.Classpath;
import io.distributedlock.spring.connection.HibernateSessions;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ReflectionUtils;

/**
 * A database for which a locked callback receives connections of an
 * {@link OverflowingPool}. The connection of the finished transaction is never used,
 * because no query reveals the state that the caller has left on it.
 *
 * @param key the data source or entity manager factory
 * @param dataSource the data source, as the application uses it
 * @param pool the pool behind that data source
 */
record CallbackResource(Object key, DataSource dataSource, OverflowingPool pool) {

	/**
	 * Returns {@code null} unless the resource's connections and sessions are known to be
	 * created without code of the application, which could select a tenant.
	 */
	static @Nullable CallbackResource of(Object key, boolean readOnly, @Nullable BeanFactory beans) {
		DataSource dataSource = dataSourceOf(key);
		DataSource pool = poolOf(dataSource, readOnly);
		if (beans == null || dataSource == null || pool == null || key != dataSource && !hasPlainSessions(key, beans)) {
			return null;
		}
		OverflowingPools pools = beans.getBeanProvider(OverflowingPools.class).getIfUnique();
		return (pools != null) ? new CallbackResource(key, dataSource, pools.of(pool)) : null;
	}

	static @Nullable DataSource dataSourceOf(@Nullable Object key) {
		if (DatabaseResources.JPA && key instanceof EntityManagerFactoryInfo factory) {
			return factory.getDataSource();
		}
		return (key instanceof DataSource source) ? source : null;
	}

	private static @Nullable DataSource poolOf(@Nullable DataSource source, boolean readOnly) {
		if (source == null) {
			return null;
		}
		KnownDataSource known = KnownDataSource.ofExactClass(source.getClass());
		if (known == KnownDataSource.TRANSACTION_AWARE_PROXY || known == KnownDataSource.LAZY_PROXY
				&& !(readOnly && PrivateField.READ_ONLY_DATA_SOURCE.read(source) != null)) {
			return poolOf(((DelegatingDataSource) source).getTargetDataSource(), readOnly);
		}
		return (known == KnownDataSource.HIKARI) ? source : null;
	}

	private static boolean hasPlainSessions(Object factory, BeanFactory beans) {
		return Classpath.HIBERNATE && JpaManagers.openPlainSessions(factory, beans)
				&& HibernateSessions.usesDataSource(factory);
	}

	/**
	 * Supplies a transaction that is about to begin. Its manager treats the new holder
	 * like one that it has created, so the transaction keeps its declared attributes, its
	 * rollback rules and a separate persistence context.
	 * @param transaction the manager's transaction object, whose class is not public
	 * @return false if that object accepts no holder, or the manager is customized
	 */
	boolean supply(Object manager, Object transaction) {
		Method setter = isJdbc()
				? ReflectionUtils.findMethod(transaction.getClass(), "setConnectionHolder", ConnectionHolder.class,
						boolean.class)
				: ReflectionUtils.findMethod(transaction.getClass(), "setEntityManagerHolder",
						EntityManagerHolder.class, boolean.class);
		if (setter == null || !setter.trySetAccessible() || !isJdbc() && JpaManagers.isCustomized(manager)) {
			return false;
		}
		Connection connection = connection(false);
		Object holder = isJdbc() ? new ConnectionHolder(connection) : HibernateSessions.openOn(connection, this.key);
		ReflectionUtils.invokeMethod(setter, transaction, holder, true);
		return true;
	}

	/** Supplies the statements of the current scope, which has no transaction. */
	void supplyScope() {
		// The critical section can select another tenant before its first statement.
		if (TransactionSynchronizationManager.hasResource(this.dataSource)
				|| !isJdbc() && HibernateSessions.hasTenants(this.key)) {
			return;
		}
		Connection connection = connection(true);
		ScopeResource.bindConnection(this.dataSource, connection);
		if (!isJdbc()) {
			ScopeResource.bindEntityManager(this.key, HibernateSessions.openOn(connection, this.key));
		}
	}

	private Connection connection(boolean enableAutoCommit) {
		try {
			Connection connection = this.pool.lazyConnection();
			if (enableAutoCommit) {
				connection.setAutoCommit(true);
			}
			return connection;
		}
		catch (SQLException ex) {
			throw new CannotCreateTransactionException("Could not open a connection for a locked callback", ex);
		}
	}

	private boolean isJdbc() {
		return this.key == this.dataSource;
	}

}
