package io.distributedlock.store.redis.redlock;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;

import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.store.redis.dispatch.Operation;
import io.distributedlock.store.redis.operation.AcquireOperation;
import io.distributedlock.store.redis.operation.HolderRecord;
import io.distributedlock.store.redis.operation.RestoreOperation;
import io.distributedlock.store.redis.operation.StoreContext;
import io.distributedlock.store.redis.operation.VerifyOperation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restores the records of a batch of renewed locks on one server that lacks them (rule
 * R15). It runs in the background. A lock that drops out at any step is tried again after
 * its next renewal.
 * <ol>
 * <li><b>Reserve</b>: acquire the lock on that server under a new id. This placeholder
 * keeps competitors away, but no command of the holder counts it.</li>
 * <li><b>Pause</b> for one node timeout. A release or forced release that had passed the
 * server before the reservation has then been confirmed or has timed out.</li>
 * <li><b>Verify</b> that a majority still has the holder's record.</li>
 * <li><b>Replace</b> the placeholder with that record.</li>
 * </ol>
 * This is safe with any delay. The majority is verified while the placeholder exists, and
 * the last step requires the same placeholder. The server has therefore been reserved for
 * the holder since a moment at which the lock was still held, and it cannot have voted
 * for a competitor or for a release since. {@code verification/models/redlockrestore.pml}
 * fails if a step is omitted or moved.
 * <p>
 * Each step starts when the previous one has completed. Only {@link #ended} is called
 * concurrently, and it serves to remove leftovers early, not to keep the lock exclusive.
 */
final class RedlockRestore {

	private static final Logger logger = LoggerFactory.getLogger(RedlockRestore.class);

	/** Each takes one node timeout at most. */
	private static final int STEPS = 4;

	private final RedlockContext context;

	private final RedlockNodes nodes;

	private final RedlockNode target;

	private final List<RenewCommand> locks;

	private final AttemptId placeholder = AttemptId.random();

	private final Duration placeholderTtl;

	private final Set<AttemptId> held = ConcurrentHashMap.newKeySet();

	/**
	 * Prepares a restoration.
	 * @param target the server that lacks the records
	 * @param locks the renewals that succeeded without it, with the ids that the servers
	 * know
	 */
	RedlockRestore(RedlockContext context, RedlockNode target, List<RenewCommand> locks) {
		this.context = context;
		this.nodes = context.nodes();
		this.target = target;
		this.locks = locks;
		this.placeholderTtl = Duration.ofNanos(this.nodes.nodeTimeout()).multipliedBy(STEPS);
		locks.forEach((lock) -> this.held.add(lock.attempt()));
	}

	void start() {
		this.context.attempts().restoring(this);
		reserve().thenCompose(this::pause)
			.thenCompose(this::verify)
			.thenCompose(this::replace)
			.whenComplete((restored, failure) -> {
				this.context.attempts().restored(this);
				logger.debug("Restored {} of {} locks on the Redlock server {}",
						(restored != null) ? restored.size() : 0, this.locks.size(), this.target, failure);
			});
	}

	/**
	 * Notes that a lock was released or lost.
	 */
	void ended(AttemptId attempt) {
		this.held.remove(attempt);
	}

	private CompletableFuture<List<RenewCommand>> reserve() {
		long deadline = deadline();
		Duration timeout = Duration.ofNanos(this.nodes.nodeTimeout());
		List<CompletableFuture<AcquireReply>> replies = send(this.target, this.locks, deadline,
				(server, lock) -> new AcquireOperation(server,
						new AcquireCommand(lock.key(), this.placeholder, this.placeholderTtl, 1, false, timeout), false,
						deadline));
		// A placeholder whose reply is lost expires.
		return proceed(this.locks, replies, (lock, reply) -> (reply instanceof AcquireReply.Granted) ? lock : null);
	}

	private CompletableFuture<List<RenewCommand>> pause(List<RenewCommand> reserved) {
		CompletableFuture<List<RenewCommand>> paused = new CompletableFuture<>();
		this.context.timer().schedule(() -> paused.complete(reserved), this.nodes.nodeTimeout(), TimeUnit.NANOSECONDS);
		return paused;
	}

	private CompletableFuture<List<Verified>> verify(List<RenewCommand> reserved) {
		long deadline = deadline();
		List<RedlockTally<Optional<HolderRecord>, HolderRecord>> tallies = new ArrayList<>(reserved.size());
		reserved.forEach((lock) -> tallies
			.add(new RedlockTally<>(this.nodes, "The lock could not be verified", (votes, pending) -> agreed(votes))));
		for (RedlockNode node : this.nodes.all()) {
			List<CompletableFuture<Optional<HolderRecord>>> replies = send(node, reserved, deadline,
					(server, lock) -> new VerifyOperation(server, lock.key(), lock.attempt(), deadline));
			for (int i = 0; i < replies.size(); i++) {
				replies.get(i).whenComplete(tallies.get(i)::vote);
			}
		}
		return proceed(reserved, tallies.stream().map(RedlockTally::result).toList(), (lock, record) -> {
			if (record != null && this.held.contains(lock.attempt())) {
				return new Verified(lock, record);
			}
			removePlaceholder(lock);
			return null;
		});
	}

	/**
	 * Returns the record to copy, or null without a majority. The tokens were confirmed
	 * by a majority, so the highest record of any majority includes them.
	 */
	private @Nullable HolderRecord agreed(List<Optional<HolderRecord>> votes) {
		List<HolderRecord> records = votes.stream().flatMap(Optional::stream).toList();
		return (records.size() >= this.nodes.quorum())
				? records.stream().max(Comparator.comparingLong(HolderRecord::lastToken)).orElseThrow() : null;
	}

	private CompletableFuture<List<Verified>> replace(List<Verified> verified) {
		long deadline = deadline();
		List<CompletableFuture<Boolean>> replies = send(this.target, verified, deadline,
				(server, each) -> new RestoreOperation(server, each.lock().key(), this.placeholder, each.record(),
						each.lock().ttl(), deadline));
		return proceed(verified, replies, (each, replaced) -> {
			RenewCommand lock = each.lock();
			if (replaced == null) {
				removePlaceholder(lock);
			}
			if (!this.held.contains(lock.attempt())) {
				// The release may have reached the server before the record did.
				this.context.sweeper(this.target).takeBack(lock.key(), lock.attempt(), lock.ttl());
			}
			return Boolean.TRUE.equals(replaced) ? each : null;
		});
	}

	private void removePlaceholder(RenewCommand lock) {
		this.context.sweeper(this.target).takeBack(lock.key(), this.placeholder, this.placeholderTtl);
	}

	private long deadline() {
		return System.nanoTime() + this.nodes.nodeTimeout();
	}

	private <T, R> List<CompletableFuture<R>> send(RedlockNode node, List<T> items, long deadline,
			BiFunction<StoreContext, T, Operation<R>> operation) {
		// An empty batch must not use up the one probe of a silent server.
		return items.isEmpty() ? List.of()
				: this.nodes.askAll(node, items.size(), (asked) -> asked.sendTogether(items, deadline, operation));
	}

	/**
	 * Waits for all replies of a step and returns the input of the next one.
	 * @param next receives each item with its reply, or with null after a failure, and
	 * returns null to drop the item
	 */
	private static <T, R, N> CompletableFuture<List<N>> proceed(List<T> items, List<CompletableFuture<R>> replies,
			BiFunction<T, @Nullable R, @Nullable N> next) {
		return CompletableFuture.allOf(replies.toArray(CompletableFuture<?>[]::new)).handle((done, anyFailure) -> {
			List<N> remaining = new ArrayList<>(items.size());
			for (int i = 0; i < items.size(); i++) {
				N result = next.apply(items.get(i), replies.get(i).exceptionally((failure) -> null).join());
				if (result != null) {
					remaining.add(result);
				}
			}
			return remaining;
		});
	}

	private record Verified(RenewCommand lock, HolderRecord record) {
	}

}
