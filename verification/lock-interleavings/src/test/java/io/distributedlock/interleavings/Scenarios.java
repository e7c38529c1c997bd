package io.distributedlock.interleavings;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;

import io.distributedlock.Lease;
import io.distributedlock.LeaseState;
import io.distributedlock.LockLostException;
import io.distributedlock.LockMode;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.LockStoreException;
import io.distributedlock.engine.LockEngine;

/**
 * The requests and callers that the scenarios of several topics use. {@link World} checks
 * the common invariants in each scenario.
 */
abstract class Scenarios {

	static final LockRequest X = LockRequest.of("x");

	static final LockRequest Y = LockRequest.of("y");

	static final LockRequest READ = X.withMode(LockMode.READ);

	static final LockRequest FAIR = X.withFair(true);

	static final LockRequest PERMIT = X.withPermits(2);

	static final LockRequest BACKGROUND = LockRequest.of(X.key(), LockSettings.NONE.withBackgroundRelease(true));

	protected Scenarios() {
	}

	/**
	 * Returns a request for one of the kinds of lock, which have different local queues.
	 */
	static LockRequest anyKind(World world) {
		return world.choose(X, X, FAIR, PERMIT);
	}

	static LockRequest maybeReading(World world, LockRequest request) {
		return (request != X) ? request : world.choose(X, X, READ);
	}

	static LockRequest anyRequest(World world) {
		LockRequest request = world.choose(X, X, BACKGROUND);
		LockRequest writing = request.withTtl(Duration.ofSeconds(world.choose(30, 30, 10)));
		// Readers with different ttls share a queue entry, and one of them waits for a
		// re-check.
		return world.choose(writing, writing, writing.withFair(true), request.withMode(LockMode.READ))
			.withWaitTime(Duration.ofSeconds(world.choose(3, 3, 3, 0)));
	}

	static void contend(World world, LockRequest request) {
		LockEngine a = world.engine();
		LockEngine b = world.sameOrAnother(a);
		world.thread("twice", () -> {
			world.cycle(a, request);
			world.cycle(a, request);
		});
		world.thread("once", () -> world.cycle(a, request));
		world.thread("other", () -> world.cycle(b, request));
	}

	static void cycleUnless(World world, LockEngine engine, LockRequest request, Reason... expected) {
		world.uses(request);
		try {
			world.cycle(engine, request);
		}
		catch (LockNotAcquiredException ex) {
			if (!List.of(expected).contains(ex.reason())) {
				throw ex;
			}
		}
	}

	static void cycleOrLose(World world, LockEngine engine, LockRequest request) {
		Lease lease = engine.acquire(request);
		int[] callbacks = new int[1];
		lease.onLost((loss) -> world.check(++callbacks[0] == 1, "onLost ran twice"));
		world.enter(lease, request);
		world.work(lease);
		boolean seenLost = lease.state() == LeaseState.LOST || callbacks[0] > 0;
		try {
			lease.close();
			world.check(!seenLost, "close() did not report a loss that was visible before");
			world.check(lease.state() == LeaseState.RELEASED, "A closed lease is not RELEASED");
		}
		catch (LockLostException ex) {
			world.check(lease.state() == LeaseState.LOST, "A lost lease is not LOST");
		}
		world.exit(lease);
	}

	static void orShutDown(Runnable call) {
		try {
			call.run();
		}
		catch (RuntimeException ex) {
			Throwable cause = (ex instanceof CompletionException) ? ex.getCause() : ex;
			if (!(cause instanceof LockStoreException) && !(cause instanceof LockNotAcquiredException refusal
					&& refusal.reason() == Reason.SHUTTING_DOWN)) {
				throw ex;
			}
		}
	}

	/**
	 * Holds a lock for some virtual time, so that timers and late replies find it held.
	 */
	static void hold(World world, LockEngine engine, LockRequest request, int millis) {
		try (Lease lease = engine.acquire(request)) {
			world.enter(lease, request);
			if (millis > 0) {
				world.sleep(Duration.ofMillis(millis));
			}
			world.work(lease);
			world.exit(lease);
		}
	}

}
