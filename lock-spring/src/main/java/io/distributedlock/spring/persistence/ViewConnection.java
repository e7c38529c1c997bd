package io.distributedlock.spring.persistence;

import org.hibernate.ConnectionReleaseMode;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.resource.jdbc.spi.LogicalConnectionImplementor;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The connection that a Hibernate session keeps from its first use until it is closed, as
 * with open-in-view. Confined to the thread of the session.
 */
final class ViewConnection {

	private final SessionImplementor session;

	private final LogicalConnectionImplementor connection;

	private boolean failed;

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
		return (found != null && found.isKept()) ? found : null;
	}

	private boolean isKept() {
		return this.connection.getConnectionHandlingMode().getReleaseMode() == ConnectionReleaseMode.ON_CLOSE;
	}

	boolean isTaken() {
		return this.connection.isPhysicallyConnected();
	}

	/** Behind a router, the moment of the request would select the database. */
	boolean mayBeTakenEarly() {
		return !TransactionSynchronizationManager.isActualTransactionActive()
				&& Database.isSingle(HibernateSessions.dataSource(this.session), false);
	}

	/** After a failure, the application's first statement reports the cause. */
	void take() {
		try {
			if (!this.failed) {
				this.connection.getPhysicalConnection();
			}
		}
		catch (RuntimeException ex) {
			this.failed = true;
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
