package io.distributedlock.spring.audit;

import java.util.stream.Stream;

import io.distributedlock.spring.connection.Classpath;
import io.distributedlock.spring.job.MethodLock;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.spring.method.MethodStyle;
import io.distributedlock.spring.transaction.AfterCommitListeners;
import io.distributedlock.text.Printable;

/**
 * Rejects a locked after-commit listener with {@code REQUIRES_NEW} that would lose events
 * when its callers fill the connection pool.
 */
final class ListenerConnections {

	private static final String MOVE_BODY = "Remove @Transactional from the listener, and move its body to a method of"
			+ " another bean that has @Transactional without REQUIRES_NEW.";

	private static final String ASYNC = " If a caller's transaction is read-only, or the new transaction needs another"
			+ " database or tenant than its caller, also add @Async to the listener and @EnableAsync to the"
			+ " application. The listener must then select the database or tenant from the event.";

	private ListenerConnections() {
	}

	static Stream<Finding> check(AuditedBean bean) {
		return bean.locks()
			.stream()
			.map(MethodLock::operation)
			.filter((operation) -> !bean.unfinished() && isListenerWithNewTransaction(operation, bean))
			.flatMap((operation) -> check(operation, bean));
	}

	private static boolean isListenerWithNewTransaction(LockOperation operation, AuditedBean bean) {
		return Classpath.JDBC && operation.style() == MethodStyle.BLOCKING
				&& AfterCommitListeners.isListener(operation.method(), bean.type(), bean.factory())
				&& new TransactionAttributes().requiresNew(operation.method(), bean.type());
	}

	private static Stream<Finding> check(LockOperation operation, AuditedBean bean) {
		String reason = AfterCommitListeners.reasonForSecondConnection(operation.method(), bean.type(), bean.factory());
		if (reason == null) {
			return Stream.empty();
		}
		String problem = "the listener keeps its caller's connection while it waits for the lock '"
				+ Printable.of(operation.name()) + "', and REQUIRES_NEW needs a second one from the same pool, because "
				+ reason + ". Concurrent callers could exhaust the pool and lose their events.";
		return Stream.of(Finding.error(operation.location(), problem, MOVE_BODY + ASYNC));
	}

}
