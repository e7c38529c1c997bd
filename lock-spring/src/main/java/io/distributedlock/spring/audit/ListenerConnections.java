package io.distributedlock.spring.audit;

import java.util.List;
import java.util.stream.Stream;

import io.distributedlock.spring.connection.Classpath;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.spring.method.MethodStyle;
import io.distributedlock.spring.transaction.AfterCommitListeners;
import io.distributedlock.text.Printable;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/**
 * Rejects a locked after-commit listener with {@code REQUIRES_NEW} that would lose events
 * when its callers fill the connection pool.
 */
public final class ListenerConnections {

	private static final String MOVE_BODY = "Remove @Transactional from the listener, and move its body to a method of"
			+ " another bean that has @Transactional without REQUIRES_NEW.";

	private static final String ASYNC = " If a caller's transaction is read-only, or the new transaction needs another"
			+ " database or tenant than its caller, also add @Async to the listener and @EnableAsync to the"
			+ " application. The listener must then select the database or tenant from the event.";

	private final ConfigurableListableBeanFactory beans;

	public ListenerConnections(ConfigurableListableBeanFactory beans) {
		this.beans = beans;
	}

	public List<Finding> check(Class<?> type, List<MethodLock> locks) {
		return locks.stream()
			.map(MethodLock::operation)
			.filter((operation) -> isListenerWithNewTransaction(operation, type))
			.flatMap((operation) -> check(operation, type))
			.toList();
	}

	private boolean isListenerWithNewTransaction(LockOperation operation, Class<?> type) {
		return Classpath.JDBC && operation.style() == MethodStyle.BLOCKING
				&& AfterCommitListeners.isListener(operation.method(), type, this.beans)
				&& new TransactionAttributes().requiresNew(operation.method(), type);
	}

	private Stream<Finding> check(LockOperation operation, Class<?> type) {
		String reason = AfterCommitListeners.reasonForSecondConnection(operation.method(), type, this.beans);
		if (reason == null) {
			return Stream.empty();
		}
		String problem = "the listener keeps its caller's connection while it waits for the lock '"
				+ Printable.of(operation.name()) + "', and REQUIRES_NEW needs a second one, because " + reason
				+ ". Concurrent callers could exhaust the pool and lose their events.";
		return Stream.of(Finding.error(operation.location(), problem, MOVE_BODY + ASYNC));
	}

}
