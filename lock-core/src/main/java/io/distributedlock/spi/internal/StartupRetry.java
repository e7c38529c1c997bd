package io.distributedlock.spi.internal;

import java.time.Duration;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Retries a startup step, so that one dropped connection does not stop the application.
 *
 * @param attempts the maximum number of attempts
 * @param pause the delay before each retry
 * @param period the time after which a failure is no longer retried
 * @param fromFirstFailure whether the period excludes the first attempt
 * @param retryable selects the failures to retry
 * @param log writes to the store's logger
 */
public record StartupRetry(int attempts, Duration pause, Duration period, boolean fromFirstFailure,
		Predicate<RuntimeException> retryable, BiConsumer<String, Throwable> log) {

	/** Runs a step that is safe to repeat, and throws its last failure. */
	public <T> T run(Supplier<T> step) {
		long start = System.nanoTime();
		for (int attempt = 1;; attempt++) {
			try {
				return step.get();
			}
			catch (RuntimeException ex) {
				long now = System.nanoTime();
				if (attempt == 1 && this.fromFirstFailure) {
					start = now;
				}
				if (attempt == this.attempts || now - start >= this.period.toNanos() || !this.retryable.test(ex)) {
					throw ex;
				}
				try {
					Thread.sleep(this.pause.toMillis());
				}
				catch (InterruptedException interrupted) {
					Thread.currentThread().interrupt();
					throw ex;
				}
				this.log.accept("Repeating a startup step after a connection failure", ex);
			}
		}
	}

}
