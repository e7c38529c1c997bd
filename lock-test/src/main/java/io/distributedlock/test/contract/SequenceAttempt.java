package io.distributedlock.test.contract;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.DowngradeCommand;
import io.distributedlock.spi.DowngradeReply;
import io.distributedlock.spi.ExtendCommand;
import io.distributedlock.spi.ExtendReply;
import io.distributedlock.spi.FairLockStore;
import io.distributedlock.spi.InspectableLockStore;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spi.MultiLockStore;
import io.distributedlock.spi.QueueingLockStore;
import io.distributedlock.spi.QueueingLockStore.Successor;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.Share;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.spi.SharedLockStore;

/**
 * An attempt in a {@link CommandSequence}, with the store commands for its kind of lock.
 *
 * @param name the name in the log of the sequence
 * @param instance the name of its instance
 * @param store the store of that instance
 * @param key the lock
 * @param kind the kind of lock
 * @param id the id in the store
 */
record SequenceAttempt(String name, String instance, LockStore store, LockKey key, CallerKind kind, AttemptId id) {

	private static final int TOKENS = 4;

	CompletionStage<AcquireReply> acquire(Duration ttl, boolean waits, boolean repeated, Duration timeout) {
		if (this.kind.isShared()) {
			Share share = (this.kind == CallerKind.READER) ? Share.READERS : new Share.Permits(2);
			return shared().acquireShared(new SharedAcquireCommand(this.key, this.id, share, ttl, waits, timeout));
		}
		boolean fair = this.kind == CallerKind.FAIR;
		AcquireCommand command = new AcquireCommand(this.key, this.id, ttl, fair ? 1 : TOKENS, repeated, timeout);
		if (waits && fair) {
			return ((FairLockStore) this.store).acquireInOrder(List.of(command)).thenApply((replies) -> replies.get(0));
		}
		if (waits && this.store instanceof QueueingLockStore queueing) {
			return queueing.acquireOrEnqueue(command);
		}
		return (!fair && this.store instanceof MultiLockStore multi) ? multi.acquireEach(List.of(command)).get(0)
				: this.store.acquire(command);
	}

	CompletionStage<RenewReply> renew(Duration ttl) {
		List<RenewCommand> batch = List.of(new RenewCommand(this.key, this.id, ttl, Commands.TIMEOUT));
		return (this.kind.isShared() ? shared().renewShared(batch) : this.store.renew(batch))
			.thenApply((replies) -> replies.get(0));
	}

	CompletionStage<ExtendReply> extend(Duration ttl) {
		ExtendCommand command = new ExtendCommand(this.key, this.id, ttl, TOKENS, Commands.TIMEOUT);
		return this.kind.isShared() ? shared().extendShared(command) : this.store.extend(command);
	}

	CompletionStage<ReleaseReply> release(Duration keepFor) {
		ReleaseCommand command = releaseCommand(keepFor);
		if (this.kind == CallerKind.PLAIN && this.store instanceof MultiLockStore multi) {
			return multi.releaseEach(List.of(command)).get(0);
		}
		return this.kind.isShared() ? shared().releaseShared(command) : this.store.release(command);
	}

	CompletionStage<ReleaseReply> releaseAndEnqueue(SequenceAttempt next, Duration ttl) {
		return ((QueueingLockStore) this.store).releaseAndEnqueue(releaseCommand(Duration.ZERO),
				new Successor(next.id, ttl, TOKENS));
	}

	CompletionStage<ReleaseReply> releaseInOrder(Duration ttl) {
		return ((FairLockStore) this.store).releaseInOrder(releaseCommand(Duration.ZERO), ttl);
	}

	CompletionStage<DowngradeReply> downgrade(SequenceAttempt reader, Duration ttl) {
		return shared().downgrade(new DowngradeCommand(this.key, this.id, reader.id, ttl, Commands.TIMEOUT));
	}

	CompletionStage<String> abandon() {
		AbandonCommand command = new AbandonCommand(this.key, this.id, Commands.TIMEOUT);
		return (this.kind.isShared() ? shared().abandonShared(command) : this.store.abandon(command))
			.thenApply((done) -> "Abandoned");
	}

	/** Fails unless an instance finds that the store keeps a promise to this attempt. */
	void verify(Promise promise, LockStore observer, StoreClock clock) {
		if (observer instanceof InspectableLockStore inspectable) {
			Optional<StoredLock> lock = Commands.reply(inspectable.inspect(this.key, Commands.TIMEOUT));
			promise.verify(lock.flatMap(promise::remainingIn).orElse(Duration.ZERO), clock.nanoTime(), lock);
			return;
		}
		AcquireReply reply = Commands.reply(CallerKind.PLAIN.passBy(observer, this.key, AttemptId.random()));
		promise.verify((reply instanceof AcquireReply.Refused refused) ? refused.freeIn() : Duration.ZERO,
				clock.nanoTime(), reply);
	}

	private ReleaseCommand releaseCommand(Duration keepFor) {
		return new ReleaseCommand(this.key, this.id, keepFor, Commands.TIMEOUT);
	}

	private SharedLockStore shared() {
		return (SharedLockStore) this.store;
	}

	@Override
	public String toString() {
		return this.name;
	}

}
