package io.distributedlock.test;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

import io.distributedlock.LockKey;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.QueueingLockStore;

/**
 * A counter that loses increments unless a lock protects it, and that sees when two
 * holders overlap or a fencing token does not rise.
 */
public final class FuzzCounter {

	/** For how long nobody may get the lock. How fast a store is, is not judged here. */
	private static final Duration LIMIT = Duration.ofSeconds(60);

	private static final Duration LONGEST_PAUSE = Duration.ofMillis(100);

	// Volatile, so that stores which order nothing in this JVM's memory model are judged
	// by their locking alone; the increment is not atomic on purpose.
	private volatile long value;

	private volatile long lastToken;

	private volatile int inside;

	/**
	 * Makes a counter that starts at zero.
	 */
	public FuzzCounter() {
	}

	/**
	 * Returns the count.
	 * @return how many increments were not lost
	 */
	public long value() {
		return this.value;
	}

	/**
	 * Adds one, slowly, the way code does that trusts its lock.
	 * @param token fencing token of the lease that the caller holds
	 * @throws AssertionError if somebody else is here too, or has been here with this
	 * token or a higher one
	 */
	@SuppressWarnings("NonAtomicOperationOnVolatileField")
	public void increment(long token) {
		int others = this.inside;
		this.inside = others + 1;
		long read = this.value;
		long last = this.lastToken;
		if (ThreadLocalRandom.current().nextInt(4) == 0) {
			LockSupport.parkNanos(ThreadLocalRandom.current().nextInt(200_000));
		}
		else {
			Thread.yield();
		}
		this.lastToken = token;
		this.value = read + 1;
		this.inside = others;
		if (others != 0) {
			throw new AssertionError("Two concurrent holders: token " + token
					+ " entered the critical section while token " + last + " was in it");
		}
		if (token <= last) {
			throw new AssertionError("Token " + token + " entered the critical section after token " + last);
		}
	}

	/**
	 * Increments from many threads of several JVMs that compete for one lock. Blocks
	 * until all are done.
	 * @param jvms one engine for each JVM
	 * @param request the lock; its wait time must suffice for all to get their turn
	 * @param threads how many threads of each JVM
	 * @param rounds how often each thread increments
	 * @throws AssertionError if two holders overlapped, a token did not rise, or a caller
	 * did not get the lock
	 */
	public void run(List<? extends LockTemplate> jvms, LockRequest request, int threads, int rounds) {
		run(jvms, threads, (jvm) -> {
			for (int i = 0; i < rounds; i++) {
				jvm.executeWithoutResult(request, (lease) -> increment(lease.fencingToken()));
			}
		});
	}

	/**
	 * Increments from several JVMs that compete for one key by store commands alone.
	 */
	void runStores(List<StoreClient> clients, LockKey key, int rounds) {
		run(clients, 1, (client) -> {
			for (int i = 0; i < rounds; i++) {
				AttemptId attempt = AttemptId.random();
				increment(awaitGrant(client, key, attempt).firstToken());
				client.release(key, attempt);
			}
		});
	}

	/**
	 * Asks until it is granted. The slower the store, the longer the pauses: waiters that
	 * leave it no time would starve the holder's release.
	 */
	private static AcquireReply.Granted awaitGrant(StoreClient client, LockKey key, AttemptId attempt)
			throws InterruptedException {
		while (true) {
			long asked = System.nanoTime();
			if (ask(client, key, attempt) instanceof AcquireReply.Granted granted) {
				return granted;
			}
			long longest = Math.min(2_000_000 + 4 * (System.nanoTime() - asked), LONGEST_PAUSE.toNanos());
			TimeUnit.NANOSECONDS.sleep(ThreadLocalRandom.current().nextLong(200_000, longest));
		}
	}

	private static AcquireReply ask(StoreClient client, LockKey key, AttemptId attempt) {
		return (client.store() instanceof QueueingLockStore) ? client.queue(key, attempt)
				: client.acquire(key, attempt);
	}

	/**
	 * Runs work on several threads of each JVM, and fails as soon as one fails.
	 */
	private <T> void run(List<? extends T> jvms, int threads, Work<T> work) {
		ExecutorService executor = Executors.newCachedThreadPool();
		try {
			CompletionService<Void> results = new ExecutorCompletionService<>(executor);
			for (T jvm : jvms) {
				for (int i = 0; i < threads; i++) {
					results.submit(() -> {
						work.run(jvm);
						return null;
					});
				}
			}
			for (int i = 0; i < jvms.size() * threads; i++) {
				nextDone(results).get();
			}
		}
		catch (ExecutionException ex) {
			throw new AssertionError(ex.getCause().getMessage(), ex.getCause());
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new AssertionError("Interrupted", ex);
		}
		finally {
			executor.shutdownNow();
		}
	}

	private Future<Void> nextDone(CompletionService<Void> results) throws InterruptedException {
		while (true) {
			long before = this.value;
			Future<Void> result = results.poll(LIMIT.toNanos(), TimeUnit.NANOSECONDS);
			if (result != null) {
				return result;
			}
			if (this.value == before) {
				throw new AssertionError("No caller acquired the lock within " + LIMIT + ", after " + before
						+ " successful acquisitions");
			}
		}
	}

	/**
	 * What each thread does.
	 */
	private interface Work<T> {

		void run(T jvm) throws Exception;

	}

}
