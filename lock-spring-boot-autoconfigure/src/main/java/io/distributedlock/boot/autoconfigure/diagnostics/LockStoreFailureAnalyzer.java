package io.distributedlock.boot.autoconfigure.diagnostics;

import io.distributedlock.boot.autoconfigure.engine.KnownStore;
import io.distributedlock.spi.StoreException;
import org.jspecify.annotations.Nullable;

import org.springframework.aot.AotDetector;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.env.Environment;

/**
 * Says what to do when the store cannot be used at start-up.
 */
final class LockStoreFailureAnalyzer extends AbstractFailureAnalyzer<StoreException> {

	private final Environment environment;

	LockStoreFailureAnalyzer(Environment environment) {
		this.environment = environment;
	}

	@Override
	protected FailureAnalysis analyze(Throwable rootFailure, StoreException cause) {
		@Nullable LockStoreSetupException start = findCause(rootFailure, LockStoreSetupException.class);
		String message = (start != null) ? start.description() : cause.getMessage();
		return new FailureAnalysis("The lock store cannot be used: " + message,
				((start != null) ? start.action() : action(cause))
						+ KnownStore.describeUnknown(this.environment.getProperty("distributed-lock.store"))
						+ " If only one instance ever runs, as in development, you can add the dependency"
						+ " io.distributedlock:lock-test and set distributed-lock.store=memory."
						+ " Note that distributed-lock.enabled=false only disables locking for methods with"
						+ " @DistributedLock. Code that uses LockTemplate still requires a store."
						+ (AotDetector.useGeneratedArtifacts() ? " " + KnownStore.AOT : ""),
				cause);
	}

	// A store that the application made itself.
	private static String action(StoreException cause) {
		return cause.isRetryable() ? "Start the server, or correct its address."
				: "Correct the problem that is described above.";
	}

}
