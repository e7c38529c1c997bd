package io.distributedlock.spring.async;

import java.util.concurrent.CancellationException;

import io.distributedlock.LockOwner;
import io.distributedlock.concurrent.Futures;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Work whose caller has given up: it goes on under its lock, and nobody would learn that
 * it failed.
 */
public final class AbandonedWork {

	private static final Logger logger = LoggerFactory.getLogger(AbandonedWork.class);

	private AbandonedWork() {
	}

	/**
	 * Says how such work ended.
	 * @param owner who did it
	 * @param failure its failure, or that its lock was lost
	 */
	public static void failed(LockOwner owner, Throwable failure) {
		Throwable cause = Futures.cause(failure);
		if (!(cause instanceof CancellationException)) {
			logger.warn(
					"{} failed after its caller had stopped waiting (because of a timeout, a"
							+ " cancellation or a client disconnect). The failure is reported only in this log.",
					owner, cause);
		}
	}

}
