package io.distributedlock.spring.reactive;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

import org.jspecify.annotations.Nullable;
import reactor.util.context.ContextView;

/**
 * The reactive transactions that begin behind the lock of one subscription. There may be
 * several at once: a retry begins the next while the one that it gave up is still ending.
 * <p>
 * Spring's transactions need not be on the classpath, so {@link ReactiveTransactionGuard}
 * is touched only when a context has one.
 */
final class OwnTransactions {

	private static final String TRANSACTION = "org.springframework.transaction.reactive.TransactionContext";

	private final ReactiveWork whole;

	// The name of the caller's transaction, which the lock does not wait for.
	private final @Nullable String callers;

	private final Queue<ReactiveTransactionGuard> joined = new ConcurrentLinkedQueue<>();

	private volatile boolean committed;

	OwnTransactions(ReactiveWork whole, ContextView caller) {
		this.whole = whole;
		this.callers = nameOfTransaction(caller);
	}

	/**
	 * Tells whether a subscription has a transaction of Spring around it.
	 */
	static boolean isInTransaction(ContextView context) {
		return context.stream()
			.anyMatch((entry) -> entry.getKey() instanceof Class<?> type && type.getName().equals(TRANSACTION));
	}

	static @Nullable String nameOfTransaction(ContextView context) {
		return isInTransaction(context) ? ReactiveTransactionGuard.nameOfTransaction(context) : null;
	}

	/**
	 * Joins the transaction around a subscription to the method's result, unless it is
	 * the caller's.
	 */
	void join(ContextView context) {
		String name = nameOfTransaction(context);
		if (name != null && !name.equals(this.callers)) {
			this.joined.add(ReactiveTransactionGuard.join(this.whole, context));
		}
	}

	/**
	 * Returns whether a read-write transaction has committed, or may have.
	 */
	boolean hasCommitted() {
		firstOpen();
		return this.committed;
	}

	boolean areOver() {
		return firstOpen() == null;
	}

	void whenOver(Runnable action) {
		ReactiveTransactionGuard open = firstOpen();
		if (open == null) {
			action.run();
		}
		else {
			open.whenOver(() -> whenOver(action));
		}
	}

	private @Nullable ReactiveTransactionGuard firstOpen() {
		for (ReactiveTransactionGuard guard : this.joined) {
			if (!guard.isOver()) {
				return guard;
			}
			if (guard.mayHaveCommitted()) {
				this.committed = true;
			}
			this.joined.remove(guard);
		}
		return null;
	}

}
