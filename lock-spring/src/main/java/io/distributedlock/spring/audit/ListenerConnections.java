package io.distributedlock.spring.audit;

import java.util.ArrayList;
import java.util.List;

import io.distributedlock.spring.connection.Classpath;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.spring.method.MethodStyle;
import io.distributedlock.spring.transaction.AfterCommitListeners;
import io.distributedlock.text.Printable;

import org.springframework.beans.factory.BeanFactory;

/**
 * Rejects locked listeners that would lose events when their callers fill the connection
 * pool.
 */
public final class ListenerConnections {

	private static final String REMEDY = "Remove @Transactional from the listener, and move its body to a method of"
			+ " another bean that has @Transactional without REQUIRES_NEW. If a caller's transaction is read-only, or"
			+ " the body needs another database or tenant than its caller, also add @Async to the listener and"
			+ " @EnableAsync to the application. The listener must then select the database or tenant from the event.";

	private ListenerConnections() {
	}

	public static List<Finding> check(Class<?> type, List<MethodLock> locks, BeanFactory beans) {
		List<Finding> findings = new ArrayList<>();
		for (MethodLock lock : locks) {
			LockOperation operation = lock.operation();
			String reason = (Classpath.JDBC && operation.style() == MethodStyle.BLOCKING)
					? AfterCommitListeners.reasonForSecondConnection(operation.method(), type, beans) : null;
			if (reason != null) {
				findings.add(Finding.error(operation.location(),
						"the listener keeps its caller's connection while it waits for the lock '"
								+ Printable.of(operation.name()) + "', and REQUIRES_NEW needs a second one, because "
								+ reason + ". Concurrent callers could exhaust the pool and lose their events.",
						REMEDY));
			}
		}
		return findings;
	}

}
