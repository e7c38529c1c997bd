package io.distributedlock.engine.acquire;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.LockException;
import io.distributedlock.LockLostException;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LockOutcome;
import io.distributedlock.LockOwner;
import io.distributedlock.LockStoreException;
import io.distributedlock.engine.gate.LeaseHandle;
import io.distributedlock.engine.gate.Refusals;
import io.distributedlock.engine.settings.Profile;
import io.distributedlock.engine.store.StoreBatch;
import io.distributedlock.engine.store.Waits;
import org.jspecify.annotations.Nullable;

/**
 * Tries each of many locks once, on the calling thread.
 */
public final class EachAcquire {

	private final AcquireContext context;

	private final LockOwner owner;

	private final List<Target> targets;

	public EachAcquire(AcquireContext context, LockOwner owner, List<Target> targets) {
		this.context = context;
		this.owner = owner;
		this.targets = targets;
	}

	public List<LockOutcome> run() {
		if (Thread.currentThread().isInterrupted()) {
			throw interrupted();
		}
		BatchTry batch = new BatchTry(this.context, this.owner, this.targets);
		batch.start();
		if (!batch.await()) {
			discard(batch);
			throw interrupted();
		}
		for (BatchTry.Part part : batch.parts()) {
			endIfHopeless(batch, part.failure());
		}
		List<@Nullable RuntimeException> failures = lengthen(batch);
		for (RuntimeException failure : failures) {
			endIfHopeless(batch, failure);
		}
		List<LockOutcome> outcomes = new ArrayList<>(this.targets.size());
		for (int i = 0; i < this.targets.size(); i++) {
			outcomes.add(outcome(batch.parts().get(i), failures.get(i)));
		}
		return outcomes;
	}

	/**
	 * Bad input, or a lock that the caller has lost and works under: nothing is done of
	 * the whole.
	 */
	private void endIfHopeless(BatchTry batch, @Nullable Throwable failure) {
		if (failure instanceof RuntimeException ex
				&& (!(ex instanceof LockException) || ex instanceof LockLostException)) {
			discard(batch);
			throw ex;
		}
	}

	/**
	 * Nested leases that want a longer ttl get it, or do not begin (rule E11).
	 */
	private List<@Nullable RuntimeException> lengthen(BatchTry batch) {
		List<@Nullable CompletableFuture<Void>> extensions = new ArrayList<>();
		for (BatchTry.Part part : batch.parts()) {
			LeaseHandle lease = part.lease();
			Profile profile = part.target.profile();
			extensions.add((lease != null && lease.isNested() && lease.wantsLonger(profile))
					? lease.lengthen(profile.storeTtl()) : null);
		}
		List<@Nullable RuntimeException> failures = new ArrayList<>();
		for (CompletableFuture<Void> extension : extensions) {
			RuntimeException failure = null;
			if (extension != null) {
				try {
					Waits.get(extension);
				}
				catch (RuntimeException ex) {
					failure = ex;
				}
			}
			failures.add(failure);
		}
		return failures;
	}

	private LockOutcome outcome(BatchTry.Part part, @Nullable RuntimeException failure) {
		LeaseHandle lease = part.lease();
		if (lease != null && failure != null) {
			Waits.get(lease.discard());
		}
		else if (lease != null) {
			lease.open();
			if (!lease.isNested()) {
				this.context.listeners().acquired(lease, part.waited());
			}
			return new LockOutcome.Granted(lease);
		}
		Throwable why = (failure != null) ? failure : part.failure();
		String store = part.target.gates().name();
		if (why instanceof LockException known) {
			this.context.tellOfFailure(part.target.key(), store, known, part.waited());
		}
		if (why instanceof LockNotAcquiredException refused) {
			return new LockOutcome.Refused(part.target.key(), refused);
		}
		return new LockOutcome.Failed(part.target.key(), outage(part, why));
	}

	private static LockStoreException outage(BatchTry.Part part, @Nullable Throwable why) {
		return (why instanceof LockStoreException outage) ? outage : Refusals.storeFailed(part.target.gates().calls(),
				part.target.key(),
				part.target.gates().calls().failure((why != null) ? why : new IllegalStateException("No lease")));
	}

	private void discard(BatchTry batch) {
		List<CompletableFuture<Boolean>> discarded = new ArrayList<>();
		StoreBatch.collect(() -> {
			for (BatchTry.Part part : batch.parts()) {
				LeaseHandle lease = part.lease();
				if (lease != null) {
					discarded.add(lease.discard());
				}
			}
		});
		discarded.forEach(Waits::get);
	}

	private LockNotAcquiredException interrupted() {
		Target first = this.targets.get(0);
		LockNotAcquiredException refusal = Refusals.refused(first.key(), Reason.INTERRUPTED, Duration.ZERO);
		this.context.tellOfFailure(first.key(), first.gates().name(), refusal, Duration.ZERO);
		return refusal;
	}

}
