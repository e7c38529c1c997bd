package io.distributedlock.spring.audit;

import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

import io.distributedlock.spring.connection.Classpath;
import io.distributedlock.spring.method.LockOperation;
import io.distributedlock.spring.method.MethodStyle;
import io.distributedlock.spring.transaction.AfterCommitListeners;
import io.distributedlock.text.Printable;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.function.SingletonSupplier;

/**
 * Rejects after-commit listeners that would lose events when their callers fill the
 * connection pool. The lock and {@code REQUIRES_NEW} can each be on the listener, or on a
 * method that it calls.
 */
public final class ListenerConnections {

	private static final String MOVE_BODY = "Remove @Transactional from the listener, and move its body to a method of"
			+ " another bean that has @Transactional without REQUIRES_NEW.";

	private static final String ASYNC = " If a caller's transaction is read-only, or the new transaction needs another"
			+ " database or tenant than its caller, also add @Async to the listener and @EnableAsync to the"
			+ " application. The listener must then select the database or tenant from the event.";

	private final ConfigurableListableBeanFactory beans;

	private final BeanCalls calls;

	// Found only once, so that a lazy listener that has passed startup is never rejected
	// at its first event, when Spring would only log the failure.
	private final Supplier<List<Listener>> listeners = SingletonSupplier.of(this::findListeners);

	public ListenerConnections(ConfigurableListableBeanFactory beans) {
		this.beans = beans;
		this.calls = new BeanCalls(beans);
	}

	public List<Finding> check(Class<?> type, List<MethodLock> locks) {
		return locks.stream()
			.map(MethodLock::operation)
			.filter((operation) -> Classpath.JDBC && operation.style() == MethodStyle.BLOCKING)
			.flatMap((operation) -> check(operation, new BeanMethod(type, operation.method())))
			.toList();
	}

	private Stream<Finding> check(LockOperation operation, BeanMethod locked) {
		if (isListener(locked)) {
			return (beginsNewTransaction(locked) ? Stream.of(locked)
					: callees(locked).filter(this::beginsNewTransaction))
				.flatMap((transactional) -> check(operation, locked, transactional));
		}
		if (!beginsNewTransaction(locked)) {
			return Stream.empty();
		}
		return this.listeners.get()
			.stream()
			.filter((listener) -> listener.callees().contains(locked))
			.flatMap((listener) -> check(operation, listener.method(), locked));
	}

	private Stream<Finding> check(LockOperation operation, BeanMethod listener, BeanMethod transactional) {
		String remedy = listener.equals(transactional) ? MOVE_BODY
				: "Let the listener call a method that has @Transactional without REQUIRES_NEW.";
		return Stream
			.ofNullable(AfterCommitListeners.reasonForSecondConnection(transactional.method(), transactional.type(),
					this.beans))
			.map((reason) -> Finding.error(operation.location(),
					"the listener " + listener + " keeps its caller's connection while it waits for the lock '"
							+ Printable.of(operation.name()) + "', and REQUIRES_NEW on " + transactional
							+ " needs a second one, because " + reason
							+ ". Concurrent callers could exhaust the pool and lose their events.",
					remedy + ASYNC));
	}

	private Stream<BeanMethod> callees(BeanMethod method) {
		return this.listeners.get()
			.stream()
			.filter((listener) -> listener.method().equals(method))
			.flatMap((listener) -> listener.callees().stream());
	}

	private List<Listener> findListeners() {
		return this.calls.allMethods()
			.filter(this::isListener)
			.map((method) -> new Listener(method, this.calls.callees(method)))
			.toList();
	}

	private boolean isListener(BeanMethod method) {
		return AfterCommitListeners.isListener(method.method(), method.type(), this.beans);
	}

	private boolean beginsNewTransaction(BeanMethod method) {
		return new TransactionAttributes().requiresNew(method.method(), method.type())
				&& !AfterCommitListeners.isAsynchronous(method.method(), method.type(), this.beans);
	}

	private record Listener(BeanMethod method, List<BeanMethod> callees) {
	}

}
