package io.distributedlock.spring.transaction;

import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.Objects;

import javax.sql.DataSource;

import io.distributedlock.spring.connection.Classpath;
import io.distributedlock.spring.connection.Connections;
import io.distributedlock.spring.connection.HibernateSessions;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.JdbcTransactionObjectSupport;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.ResourceTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ReflectionUtils;

/**
 * The connection of a finished transaction, which Spring keeps until the callbacks have
 * run. The holder of a lock uses it only if the pool is full, because waiting callbacks
 * may have filled it. Otherwise, the holder receives a spare connection of the pool.
 *
 * @param key the data source or entity manager factory
 * @param dataSource the source of the connection
 * @param holder the holder of the finished transaction
 * @param connection the connection
 * @param finished the finished transaction
 */
record IdleConnection(Object key, DataSource dataSource, Object holder, Connection connection,
		DefaultTransactionStatus finished) {

	/**
	 * Returns {@code null} for an unknown or customized manager, while a callback reads a
	 * result, and if a new connection could lead to another database.
	 */
	static @Nullable IdleConnection of(Map<Object, Object> resources, DefaultTransactionStatus finished,
			@Nullable BeanFactory beans) {
		if (resources.size() != 1) {
			return null;
		}
		Object key = resources.keySet().iterator().next();
		Object holder = resources.values().iterator().next();
		DataSource dataSource = null;
		Connection connection = null;
		if (holder.getClass() == ConnectionHolder.class && key instanceof DataSource source && !isInUse(holder)) {
			dataSource = source;
			connection = ((ConnectionHolder) holder).getConnection();
		}
		else if (Classpath.HIBERNATE && holder.getClass() == EntityManagerHolder.class
				&& key instanceof EntityManagerFactoryInfo factory && JpaManagers.openPlainSessions(key, beans)) {
			dataSource = factory.getDataSource();
			connection = HibernateSessions.lendableConnection(holder);
		}
		// Behind a lazy proxy, a read-only transaction may have used a replica.
		if (dataSource == null || connection == null || !Connections.isSingle(dataSource, !finished.isReadOnly())) {
			return null;
		}
		// The next statement selects the database of a connection that is not fetched.
		return Connections.isFetched(connection) ? new IdleConnection(key, dataSource, holder, connection, finished)
				: null;
	}

	private static boolean isInUse(@Nullable Object holder) {
		return holder instanceof ConnectionHolder jdbc && jdbc.isOpen();
	}

	/**
	 * Commits the statements that callbacks have executed before the lock.
	 * @return false if a callback still uses the connection, for example for a cursor
	 */
	boolean commitEarlierStatements() {
		try {
			if (this.connection.getAutoCommit()) {
				return true;
			}
			// A JPA transaction also offers its connection to JDBC code.
			if (isInUse(TransactionSynchronizationManager.getResource(this.dataSource))) {
				return false;
			}
			this.connection.commit();
			return true;
		}
		catch (SQLException ex) {
			throw failure(ex);
		}
	}

	/** Returns whether the connection is known to have no uncommitted statement. */
	boolean isEmpty() {
		try {
			return this.connection.getAutoCommit() || TransactionSnapshot.isKnownToBeEmpty(this.connection);
		}
		catch (SQLException ex) {
			throw failure(ex);
		}
	}

	/** Returns whether a manager would open an equivalent resource for a transaction. */
	boolean suits(ResourceTransactionManager manager) {
		return manager.getResourceFactory() == this.key && (isJdbc() || !JpaManagers.isCustomized(manager));
	}

	/**
	 * Makes a transaction that is about to begin use a {@link Loan}. Its manager treats
	 * the new holder like one that it has created, so the transaction keeps its declared
	 * attributes, its rollback rules and a separate persistence context.
	 * @param transaction the manager's transaction object, whose class is not public
	 * @return null if that object accepts no holder
	 */
	@Nullable Loan lendTo(Object transaction) {
		Method setter = ReflectionUtils.findMethod(transaction.getClass(),
				isJdbc() ? "setConnectionHolder" : "setEntityManagerHolder", this.holder.getClass(), boolean.class);
		if (setter == null || !setter.trySetAccessible()) {
			return null;
		}
		try {
			Loan loan = borrow();
			Object lent = isJdbc() ? new ConnectionHolder(loan.endingOnClose())
					: HibernateSessions.openOn(loan.connection(), this.holder, loan::end);
			ReflectionUtils.invokeMethod(setter, transaction, lent, true);
			return loan;
		}
		catch (SQLException ex) {
			throw failure(ex);
		}
	}

	/**
	 * Makes the statements of the current scope, which has no transaction, use a
	 * {@link Loan} with auto-commit.
	 */
	void lendToScope() {
		// The critical section can select another tenant before its first statement.
		if (!isJdbc() && HibernateSessions.hasTenant(this.holder)) {
			return;
		}
		try {
			Loan loan = borrow();
			ScopeResource.bindConnection(this.dataSource, loan, this.connection);
			if (!isJdbc()) {
				ScopeResource.bindEntityManager(this.key,
						HibernateSessions.openOn(loan.connection(), this.holder, null));
			}
		}
		catch (SQLException ex) {
			throw failure(ex);
		}
	}

	private Loan borrow() throws SQLException {
		if ((!isJdbc() && HibernateSessions.hasTenantProvider(this.holder))
				|| Connections.isIntercepted(this.dataSource)) {
			// Other code may have prepared this connection for the tenant of this thread.
			resetAttributes();
			return Loan.ofTenant(this.connection);
		}
		DataSource pool = Objects.requireNonNull(Connections.poolOf(this.dataSource, true));
		Connection spare = SpareConnection.borrow(this.dataSource, pool);
		if (spare != null) {
			return Loan.ofSpare(spare);
		}
		resetAttributes();
		return Loan.ofIdle(this.connection, pool);
	}

	private boolean isJdbc() {
		return this.holder instanceof ConnectionHolder;
	}

	/** Restores the pool's settings, as the manager does after the last callback. */
	private void resetAttributes() throws SQLException {
		if (this.finished.isReadOnly()) {
			this.connection.setReadOnly(false);
		}
		if (previousIsolationLevel() instanceof Integer level) {
			this.connection.setTransactionIsolation(level);
		}
	}

	private @Nullable Object previousIsolationLevel() {
		Object transaction = this.finished.getTransaction();
		if (isJdbc()) {
			return (transaction instanceof JdbcTransactionObjectSupport jdbc) ? jdbc.getPreviousIsolationLevel() : null;
		}
		// Spring's JPA support has no getter for the level.
		Object data = PrivateField.JPA_TRANSACTION_DATA.readIfInstance(transaction);
		return PrivateField.HIBERNATE_PREVIOUS_ISOLATION.readIfInstance(data);
	}

	private static RuntimeException failure(SQLException cause) {
		return new CannotCreateTransactionException("Could not reuse the connection of the finished transaction",
				cause);
	}

}
