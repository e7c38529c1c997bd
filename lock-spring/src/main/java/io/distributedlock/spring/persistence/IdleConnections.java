package io.distributedlock.spring.persistence;

import java.sql.Connection;
import java.util.List;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Gives back, before a thread asks for a lock, the database connection that it keeps
 * without a transaction. A persistence context that is open for a whole web request
 * ({@code spring.jpa.open-in-view}) keeps the connection of its first read: once all of
 * the pool are with callers that wait, the one that has the lock gets none, and neither
 * does a store in that database.
 * <p>
 * What was read stays, and the context takes a connection again for what it reads next.
 */
public final class IdleConnections implements Runnable {

	private static final Logger logger = LoggerFactory.getLogger(IdleConnections.class);

	final boolean hibernate;

	private IdleConnections(boolean hibernate) {
		this.hibernate = hibernate;
	}

	/**
	 * Looks for a library that keeps connections so.
	 * @return what gives them back; does nothing if there is none
	 */
	public static IdleConnections detect() {
		return new IdleConnections(isPresent("org.springframework.orm.jpa.EntityManagerHolder")
				&& isPresent("org.hibernate.engine.spi.SessionImplementor"));
	}

	private static boolean isPresent(String type) {
		return ClassUtils.isPresent(type, IdleConnections.class.getClassLoader());
	}

	/**
	 * Returns whether the connection is not a placeholder of
	 * {@code LazyConnectionDataSourceProxy}. Unwrapping one would fetch its connection,
	 * and a routing data source would choose the database too early. Only
	 * {@code toString()} reveals that state.
	 */
	public static boolean isFetched(Connection connection) {
		return !connection.toString().contains("Lazy Connection proxy");
	}

	@Override
	public void run() {
		// While a transaction completes, its connection is not as the pool wants it yet.
		if (!this.hibernate || TransactionSynchronizationManager.isActualTransactionActive()) {
			return;
		}
		for (Object resource : List.copyOf(TransactionSynchronizationManager.getResourceMap().values())) {
			try {
				HibernateSessions.giveConnectionBack(HibernateSessions.find(resource), true);
			}
			catch (RuntimeException ex) {
				logger.debug("A connection could not be released before a lock"
						+ " was acquired. The next read will report the cause", ex);
			}
		}
	}

}
