package io.distributedlock.store.redis.startup;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ExtendCommand;
import io.distributedlock.spi.FairLockStore;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.Share;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.spi.SharedLockStore;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.StoreFailures;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a store's real commands once on a private key. A server can permit every command
 * of the probe script, and still reply in a form that the lock scripts cannot process.
 * <p>
 * Only errors are evaluated, because a failover or a pause can end the trial lock on a
 * server that is fully supported.
 */
public final class TrialLock {

	private static final Logger logger = LoggerFactory.getLogger(TrialLock.class);

	/** Limits how long the records of an incomplete trial remain. */
	private static final Duration TTL = Duration.ofSeconds(3);

	private final LockKey key = LockKey.of("distributed-lock-probe", AttemptId.random().toString());

	private final Duration timeout;

	private TrialLock(Duration timeout) {
		this.timeout = timeout;
	}

	/**
	 * Acquires and releases each type of lock. A transient failure ends the trial without
	 * an exception, so that a full server or a missing replica does not prevent startup.
	 * @param store the store
	 * @param timeout the timeout of each command
	 * @throws StoreException if a command fails permanently
	 */
	public static void run(LockStore store, Duration timeout) {
		TrialLock trial = new TrialLock(timeout);
		try {
			trial.exclusive(store);
			if (store instanceof FairLockStore fair) {
				trial.fair(fair);
			}
			if (store instanceof SharedLockStore shared) {
				trial.shared(shared);
			}
		}
		catch (StoreException ex) {
			if (!ex.isRetryable()) {
				throw StoreFailures.reworded(ex,
						"A trial lock at startup failed. " + ex.getMessage()
								+ " The supported servers are listed in docs/reference/stores.md (Tested servers).",
						ex);
			}
			logger.debug("The trial lock at startup was not completed", ex);
		}
	}

	private void exclusive(LockStore store) {
		AttemptId holder = AttemptId.random();
		await(store.acquire(acquisition(holder)));
		awaitRenewal(store.renew(renewal(holder)));
		await(store.extend(new ExtendCommand(this.key, holder, TTL, 1, this.timeout)));
		await(store.release(release(holder)));
	}

	private void fair(FairLockStore store) {
		AttemptId holder = AttemptId.random();
		AttemptId waiter = AttemptId.random();
		await(store.acquireInOrder(List.of(acquisition(holder), acquisition(waiter))));
		await(store.abandon(new AbandonCommand(this.key, waiter, this.timeout)));
		await(store.releaseInOrder(release(holder), TTL));
	}

	private void shared(SharedLockStore store) {
		AttemptId reader = AttemptId.random();
		await(store.acquireShared(new SharedAcquireCommand(this.key, reader, Share.READERS, TTL, false, this.timeout)));
		awaitRenewal(store.renewShared(renewal(reader)));
		await(store.releaseShared(release(reader)));
	}

	private AcquireCommand acquisition(AttemptId attempt) {
		return new AcquireCommand(this.key, attempt, TTL, 1, false, this.timeout);
	}

	private List<RenewCommand> renewal(AttemptId attempt) {
		return List.of(new RenewCommand(this.key, attempt, TTL, this.timeout));
	}

	private ReleaseCommand release(AttemptId attempt) {
		return new ReleaseCommand(this.key, attempt, Duration.ZERO, this.timeout);
	}

	private static void awaitRenewal(CompletionStage<List<RenewReply>> renewal) {
		await(renewal.thenAccept((replies) -> {
			if (replies.get(0) instanceof RenewReply.Failed failed) {
				throw failed.cause();
			}
		}));
	}

	/** Needs no time limit, because a store ends each command within its timeout. */
	private static void await(CompletionStage<?> command) {
		try {
			command.toCompletableFuture().join();
		}
		catch (CompletionException ex) {
			throw (ex.getCause() instanceof StoreException failure) ? failure : ex;
		}
	}

}
