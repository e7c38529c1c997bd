package io.distributedlock.boot.autoconfigure.diagnostics;

import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/**
 * Says what to type when locks cannot be set up with what is configured.
 */
final class LockStoreSetupFailureAnalyzer extends AbstractFailureAnalyzer<AbstractLockStoreSetupException> {

	@Override
	protected FailureAnalysis analyze(Throwable rootFailure, AbstractLockStoreSetupException cause) {
		return new FailureAnalysis(cause.description(), cause.action(), cause);
	}

}
