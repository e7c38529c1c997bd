package io.distributedlock.spring.transaction;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

import io.distributedlock.spring.connection.Classpath;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityTransaction;
import jakarta.persistence.RollbackException;

import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;
import org.springframework.orm.jpa.EntityManagerFactoryUtils;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.support.ResourceHolderSupport;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.util.ClassUtils;

/**
 * The JDBC connection or JPA entity manager that a transaction manager has bound to the
 * thread. Neither library has to be on the classpath.
 */
sealed interface DatabaseResources {

	/** Whether Spring's JPA support is on the classpath. */
	boolean JPA = Classpath.JDBC
			&& ClassUtils.isPresent("org.springframework.orm.jpa.EntityManagerHolder",
					DatabaseResources.class.getClassLoader())
			&& ClassUtils.isPresent("jakarta.persistence.EntityManager", DatabaseResources.class.getClassLoader());

	/**
	 * Begins a further transaction after the manager's own has ended.
	 * @param previousOutcome a status constant of {@link TransactionSynchronization}
	 */
	void begin(int previousOutcome);

	boolean isRollbackOnly();

	void commit();

	void rollback();

	static boolean isAmong(Collection<Object> holders) {
		return Classpath.JDBC && holders.stream()
			.anyMatch((holder) -> holder instanceof ConnectionHolder || JPA && holder instanceof EntityManagerHolder);
	}

	/**
	 * Returns the keys of a transaction's resources. A JPA transaction also binds its
	 * connection, which it does not mark as synchronized.
	 */
	static Set<Object> keysOf(Set<Object> resources) {
		Set<Object> keys = new HashSet<>(resources);
		for (Object key : resources) {
			if (JPA && key instanceof EntityManagerFactoryInfo factory && factory.getDataSource() != null) {
				keys.add(factory.getDataSource());
			}
		}
		return keys;
	}

	/**
	 * Returns the resources of a transaction for which {@link #isAmong} is true.
	 */
	static DatabaseResources of(Collection<Object> holders) {
		List<ResourceHolderSupport> all = holders.stream().map(ResourceHolderSupport.class::cast).toList();
		for (Object holder : holders) {
			if (JPA && holder instanceof EntityManagerHolder jpa) {
				return new Jpa(jpa.getEntityManager(), all);
			}
		}
		return new Jdbc(
				holders.stream().filter(ConnectionHolder.class::isInstance).map(ConnectionHolder.class::cast).toList());
	}

	/**
	 * Connections on which auto-commit is still disabled.
	 *
	 * @param holders their holders
	 */
	record Jdbc(List<ConnectionHolder> holders) implements DatabaseResources {

		static boolean anyAutoCommits(Collection<Object> resources) {
			try {
				for (Object resource : resources) {
					if (resource instanceof ConnectionHolder holder && holder.getConnectionHandle() != null
							&& holder.getConnection().getAutoCommit()) {
						return true;
					}
				}
				return false;
			}
			catch (SQLException ex) {
				// The connection failed, possibly after a statement that was committed.
				return true;
			}
		}

		// An earlier callback may have taken a snapshot. Its changes would be committed
		// when the manager restores auto-commit.
		@Override
		public void begin(int previousOutcome) {
			this.holders.forEach(ConnectionHolder::resetRollbackOnly);
			end(previousOutcome != TransactionSynchronization.STATUS_UNKNOWN);
		}

		@Override
		public boolean isRollbackOnly() {
			return this.holders.stream().anyMatch(ConnectionHolder::isRollbackOnly);
		}

		@Override
		public void commit() {
			end(true);
		}

		@Override
		public void rollback() {
			end(false);
		}

		private void end(boolean commit) {
			try {
				for (ConnectionHolder holder : this.holders) {
					Connection connection = holder.getConnection();
					if (commit) {
						connection.commit();
					}
					else {
						connection.rollback();
					}
				}
			}
			catch (SQLException ex) {
				throw new TransactionSystemException("JDBC " + (commit ? "commit" : "rollback") + " failed", ex);
			}
		}

	}

	/**
	 * An entity manager, which also controls its connection.
	 *
	 * @param entityManager the entity manager
	 * @param holders its holder and that of its connection
	 */
	record Jpa(EntityManager entityManager, List<ResourceHolderSupport> holders) implements DatabaseResources {

		@Override
		public void begin(int previousOutcome) {
			this.holders.forEach(ResourceHolderSupport::resetRollbackOnly);
			if (previousOutcome != TransactionSynchronization.STATUS_COMMITTED) {
				// The changes that were rolled back must not be flushed.
				rollback();
			}
			this.entityManager.getTransaction().begin();
		}

		@Override
		public boolean isRollbackOnly() {
			EntityTransaction transaction = this.entityManager.getTransaction();
			return transaction.isActive() && transaction.getRollbackOnly()
					|| this.holders.stream().anyMatch(ResourceHolderSupport::isRollbackOnly);
		}

		@Override
		public void commit() {
			try {
				this.entityManager.getTransaction().commit();
			}
			catch (RollbackException ex) {
				DataAccessException translated = (ex.getCause() instanceof RuntimeException cause)
						? EntityManagerFactoryUtils.convertJpaAccessExceptionIfPossible(cause) : null;
				throw (translated != null) ? translated : ex;
			}
		}

		@Override
		public void rollback() {
			if (this.entityManager.getTransaction().isActive()) {
				this.entityManager.getTransaction().rollback();
			}
			this.entityManager.clear();
		}

	}

}
