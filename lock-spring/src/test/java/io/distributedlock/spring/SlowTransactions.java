package io.distributedlock.spring;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

import reactor.core.publisher.Mono;

import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.reactive.AbstractReactiveTransactionManager;
import org.springframework.transaction.reactive.GenericReactiveTransaction;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;

/**
 * Reactive transactions of nothing, the first of which to end does so when and how the
 * test says.
 */
final class SlowTransactions extends AbstractReactiveTransactionManager {

	private static final long serialVersionUID = 1L;

	/** How they have begun to end: "commit" or "rollback". */
	final transient List<String> ending = new CopyOnWriteArrayList<>();

	final transient CompletableFuture<Void> firstEnd = new CompletableFuture<>();

	@Override
	protected Object doGetTransaction(TransactionSynchronizationManager synchronizations) {
		return synchronizations.isActualTransactionActive();
	}

	@Override
	protected boolean isExistingTransaction(Object transaction) {
		return (Boolean) transaction;
	}

	@Override
	protected Mono<Void> doBegin(TransactionSynchronizationManager synchronizations, Object transaction,
			TransactionDefinition definition) {
		return Mono.empty();
	}

	@Override
	protected Mono<Object> doSuspend(TransactionSynchronizationManager synchronizations, Object transaction) {
		return Mono.empty();
	}

	@Override
	protected Mono<Void> doCommit(TransactionSynchronizationManager synchronizations,
			GenericReactiveTransaction transaction) {
		return end("commit");
	}

	@Override
	protected Mono<Void> doRollback(TransactionSynchronizationManager synchronizations,
			GenericReactiveTransaction transaction) {
		return end("rollback");
	}

	private Mono<Void> end(String how) {
		boolean first = this.ending.isEmpty();
		this.ending.add(how);
		return first ? Mono.fromFuture(this.firstEnd, true) : Mono.empty();
	}

}
