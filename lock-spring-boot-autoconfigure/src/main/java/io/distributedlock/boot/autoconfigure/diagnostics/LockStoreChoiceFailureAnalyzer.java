package io.distributedlock.boot.autoconfigure.diagnostics;

import io.distributedlock.boot.autoconfigure.engine.KnownStore;
import io.distributedlock.boot.autoconfigure.engine.LockStoreChoiceException;

import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/**
 * Shows the stores when it is not clear which one is meant.
 */
final class LockStoreChoiceFailureAnalyzer extends AbstractFailureAnalyzer<LockStoreChoiceException> {

	@Override
	protected FailureAnalysis analyze(Throwable rootFailure, LockStoreChoiceException cause) {
		String description = (cause.chosen() != null)
				? "distributed-lock.store is '" + cause.chosen()
						+ "', but there is no such lock store. The available stores are: "
						+ String.join(", ", cause.stores()) + "."
				: "There are several lock stores (" + String.join(", ", cause.stores())
						+ "), but no default store is configured.";
		return new FailureAnalysis(description,
				"Set distributed-lock.store to one of: " + String.join(", ", cause.stores())
						+ ". To use another store for an individual lock, set"
						+ " distributed-lock.locks.<name>.store, or store = \"...\" in the annotation."
						+ KnownStore.needs(cause.chosen()).map((needs) -> " " + needs).orElse(""),
				cause);
	}

}
