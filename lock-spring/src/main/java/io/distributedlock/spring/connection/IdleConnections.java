package io.distributedlock.spring.connection;

import java.util.List;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Gives back, before a thread asks for a lock, the database connection that it keeps
 * without a transaction. A persistence context that is open for a whole web request
 * ({@code spring.jpa.open-in-view}) keeps the connection of its first read: once all of
 * the pool are with callers that wait, the one that has the lock gets none, and neither
 * does a store in that database.
 * <p>
 * What was read stays, and the context takes a connection again for what it reads next.
 * That connection lacks the state that the request has set on the former one, so the
 * application must opt in. Without Hibernate, this class does nothing.
 */
public final class IdleConnections implements Runnable {

	private static final Logger logger = LoggerFactory.getLogger(IdleConnections.class);

	@Override
	public void run() {
		// While a transaction completes, its connection is not as the pool wants it yet.
		if (!Classpath.HIBERNATE || TransactionSynchronizationManager.isActualTransactionActive()) {
			return;
		}
		for (Object resource : List.copyOf(TransactionSynchronizationManager.getResourceMap().values())) {
			try {
				HibernateSessions.giveConnectionBack(HibernateSessions.find(resource));
			}
			catch (RuntimeException ex) {
				logger.debug("A connection could not be released before a lock"
						+ " was acquired. The next read will report the cause", ex);
			}
		}
	}

}
