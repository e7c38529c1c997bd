package io.distributedlock.sample.run;

import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

import io.distributedlock.Lease;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.LockTemplate;
import org.jspecify.annotations.Nullable;

import org.springframework.stereotype.Component;

/**
 * Admits one run at a time across all instances, because two runs would distort each
 * other's results. A distributed lock excludes other runs. The reference names the run of
 * this instance, and also excludes the next one if that run has lost its lock.
 */
@Component
public class CurrentRun {

	/** The name of a load test that is not part of a scenario. */
	public static final String LOAD_TEST = "load-test";

	/** The explanation for a run that has lost its lock. */
	public static final String LOST = "The run was ended, because its lock could not be renewed."
			+ " Check /actuator/health for a lock store that is not responding.";

	private static final LockRequest LOCK = LockRequest.of("run")
		.withTtl(Duration.ofSeconds(10))
		.withWaitTime(Duration.ofSeconds(1));

	private final LockTemplate locks;

	private final AtomicReference<@Nullable Claim> current = new AtomicReference<>();

	CurrentRun(LockTemplate locks) {
		this.locks = locks;
	}

	/** Returns the name of the run on this instance, or null if there is none. */
	public @Nullable String name() {
		Claim claim = this.current.get();
		return (claim != null) ? claim.name : null;
	}

	/**
	 * Starts a run, which ends when any thread closes the claim.
	 * @throws RunInProgressException if another run has not ended
	 */
	public Claim claim(String name) {
		Claim claim = new Claim(name, acquire());
		if (!this.current.compareAndSet(null, claim)) {
			claim.lease.release();
			throw new RunInProgressException(name());
		}
		return claim;
	}

	/**
	 * Performs a short action that must not overlap a run.
	 * @throws RunInProgressException if a run has not ended
	 */
	public <T> T betweenRuns(Supplier<T> action) {
		Lease lease = acquire();
		try {
			return action.get();
		}
		finally {
			lease.release();
		}
	}

	private Lease acquire() {
		String running = name();
		if (running != null) {
			throw new RunInProgressException(running);
		}
		try {
			// The lease of an asynchronous call is not bound to the calling thread.
			return this.locks.acquireAsync(LOCK).join();
		}
		catch (CompletionException ex) {
			if (ex.getCause() instanceof LockNotAcquiredException) {
				throw new RunInProgressException(name());
			}
			throw (ex.getCause() instanceof RuntimeException cause) ? cause : ex;
		}
	}

	/** The right of one run to use the shop. */
	public final class Claim implements AutoCloseable {

		private final String name;

		private final Lease lease;

		private Claim(String name, Lease lease) {
			this.name = name;
			this.lease = lease;
		}

		public boolean isHeld() {
			return this.lease.isHeld();
		}

		public void onLost(Runnable callback) {
			this.lease.onLost((loss) -> callback.run());
		}

		@Override
		public void close() {
			CurrentRun.this.current.compareAndSet(this, null);
			this.lease.release();
		}

	}

}
