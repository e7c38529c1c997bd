package io.distributedlock.engine.store;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

import io.distributedlock.LockStoreException;
import io.distributedlock.concurrent.Futures;

/**
 * Waits for answers that are certain to come within the command timeout.
 */
public final class Waits {

	private Waits() {
	}

	/**
	 * Returns the result. An interrupt does not end the wait, since the answer decides
	 * what the caller has to be told; the flag is set again afterwards.
	 */
	public static <T> T get(CompletableFuture<T> future) {
		try {
			return Futures.join(future);
		}
		catch (CompletionException ex) {
			throw unwrap(Futures.cause(ex));
		}
	}

	/**
	 * Makes of an outage that another thread has noticed one that shows where the calling
	 * thread was, so that a log without the name of the caller tells who it was. What the
	 * store said stays the cause.
	 */
	public static LockStoreException ofCaller(LockStoreException outage) {
		LockStoreException mine = new LockStoreException(outage.key(), String.valueOf(outage.getMessage()),
				outage.getCause());
		for (Throwable suppressed : outage.getSuppressed()) {
			mine.addSuppressed(suppressed);
		}
		return mine;
	}

	private static RuntimeException unwrap(Throwable cause) {
		if (cause instanceof LockStoreException outage) {
			return ofCaller(outage);
		}
		if (cause instanceof RuntimeException ex) {
			return ex;
		}
		if (cause instanceof Error error) {
			throw error;
		}
		return new IllegalStateException("Unexpected failure", cause);
	}

}
