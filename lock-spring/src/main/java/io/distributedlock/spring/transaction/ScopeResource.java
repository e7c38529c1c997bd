package io.distributedlock.spring.transaction;

import java.sql.Connection;

import javax.sql.DataSource;

import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.support.JdbcUtils;
import org.springframework.orm.jpa.EntityManagerFactoryUtils;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.ResourceHolderSupport;
import org.springframework.transaction.support.ResourceHolderSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * A resource of a scope that has suspended its transaction. Like one that Spring opens at
 * the first statement of such a scope, it is unbound during inner transactions.
 */
final class ScopeResource extends ResourceHolderSynchronization<ResourceHolderSupport, Object> {

	private final Runnable cleanUp;

	private ScopeResource(Object key, ResourceHolderSupport holder, Runnable cleanUp) {
		super(holder, key);
		this.cleanUp = cleanUp;
	}

	/** Binds a connection, which is closed when the scope ends. */
	static void bindConnection(DataSource dataSource, Connection connection) {
		bind(dataSource, new ConnectionHolder(connection), () -> JdbcUtils.closeConnection(connection));
	}

	/** Binds the holder of an entity manager, which is closed when the scope ends. */
	static void bindEntityManager(Object factory, Object holder) {
		bind(factory, (ResourceHolderSupport) holder,
				() -> EntityManagerFactoryUtils.closeEntityManager(((EntityManagerHolder) holder).getEntityManager()));
	}

	private static void bind(Object key, ResourceHolderSupport holder, Runnable cleanUp) {
		holder.setSynchronizedWithTransaction(true);
		TransactionSynchronizationManager.bindResource(key, holder);
		TransactionSynchronizationManager.registerSynchronization(new ScopeResource(key, holder, cleanUp));
	}

	@Override
	protected void releaseResource(ResourceHolderSupport holder, Object key) {
		this.cleanUp.run();
	}

}
