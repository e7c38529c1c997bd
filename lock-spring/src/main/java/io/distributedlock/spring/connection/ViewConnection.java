package io.distributedlock.spring.connection;

import java.util.Objects;

import io.distributedlock.text.Printable;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.resource.jdbc.spi.LogicalConnectionImplementor;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The connection that a Hibernate session keeps from its first use until it is closed, as
 * with open-in-view. Confined to the thread of the session.
 */
final class ViewConnection {

	private final SessionImplementor session;

	private final LogicalConnectionImplementor connection;

	private @Nullable RuntimeException failure;

	private ViewConnection(SessionImplementor session) {
		this.session = session;
		this.connection = session.getJdbcCoordinator().getLogicalConnection();
	}

	/** Returns {@code null} unless the thread has exactly one such session. */
	static @Nullable ViewConnection current() {
		ViewConnection found = null;
		for (Object resource : TransactionSynchronizationManager.getResourceMap().values()) {
			SessionImplementor session = HibernateSessions.find(resource);
			if (session != null) {
				if (found != null) {
					return null;
				}
				found = new ViewConnection(session);
			}
		}
		return (found != null && HibernateSessions.keepsConnection(found.session)) ? found : null;
	}

	boolean isTaken() {
		return this.connection.isPhysicallyConnected();
	}

	/** Behind a router, the moment of the request would select the database. */
	boolean mayBeTakenEarly() {
		return !TransactionSynchronizationManager.isActualTransactionActive()
				&& Connections.isSingle(HibernateSessions.dataSource(this.session), false);
	}

	boolean hasFailed() {
		return this.failure != null;
	}

	/** Returns what the transaction manager would throw after the same failure. */
	RuntimeException failureOfTransaction(String lockName) {
		return new CannotCreateTransactionException("The transaction under the lock '" + Printable.of(lockName)
				+ "' could not obtain a database connection", Objects.requireNonNull(this.failure));
	}

	/** Makes no further attempt after a failure. */
	void take() {
		try {
			if (this.failure == null) {
				this.connection.getPhysicalConnection();
			}
		}
		catch (RuntimeException ex) {
			this.failure = ex;
			LoggerFactory.getLogger(ViewConnection.class).debug("No connection was available for a locked call", ex);
		}
	}

	/** Returns the connection of {@link #take()}, which is unused and so has no state. */
	void giveBack() {
		if (isTaken()) {
			this.connection.manualDisconnect();
		}
	}

}
