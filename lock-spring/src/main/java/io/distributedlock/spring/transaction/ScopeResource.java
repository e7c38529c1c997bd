package io.distributedlock.spring.transaction;

import java.sql.Connection;
import java.sql.SQLException;

import javax.sql.DataSource;

import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.orm.jpa.EntityManagerFactoryUtils;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.TransactionSystemException;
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

	/**
	 * Binds a loan, and enables its auto-commit until the scope ends.
	 * @param idle the connection of the finished transaction. Its auto-commit shows inner
	 * transactions that it has no uncommitted statement.
	 */
	static void bindConnection(DataSource dataSource, Loan loan, Connection idle) throws SQLException {
		boolean idleAutoCommit = idle.getAutoCommit();
		boolean loanAutoCommit = loan.connection().getAutoCommit();
		bind(dataSource, new ConnectionHolder(loan.connection()), () -> {
			try {
				restoreAutoCommit(idle, idleAutoCommit);
				restoreAutoCommit(loan.connection(), loanAutoCommit);
			}
			finally {
				loan.end();
			}
		});
		idle.setAutoCommit(true);
		loan.connection().setAutoCommit(true);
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

	private static void restoreAutoCommit(Connection connection, boolean autoCommit) {
		try {
			connection.setAutoCommit(autoCommit);
		}
		catch (SQLException ex) {
			throw new TransactionSystemException("Could not restore the auto-commit mode of the connection", ex);
		}
	}

	@Override
	protected void releaseResource(ResourceHolderSupport holder, Object key) {
		this.cleanUp.run();
	}

}
