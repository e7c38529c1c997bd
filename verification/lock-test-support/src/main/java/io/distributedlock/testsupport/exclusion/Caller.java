package io.distributedlock.testsupport.exclusion;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ExtendCommand;
import io.distributedlock.spi.ExtendReply;
import io.distributedlock.spi.FairLockStore;
import io.distributedlock.spi.QueueingLockStore.Successor;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.spi.SharedLockStore;
import io.distributedlock.testsupport.AbstractStoreFixture;
import io.distributedlock.testsupport.TestTimes;
import org.assertj.core.api.Assertions;

/**
 * One attempt for one lock. It sends the commands that the engine sends for its kind.
 */
public final class Caller {

	/** The mutation tests shorten the timeout, because many faults prevent a reply. */
	public static final Duration TIMEOUT = Duration
		.ofMillis(Long.getLong("lock.test.timeout-millis", TestTimes.TIMEOUT.toMillis()));

	private static final int TOKENS = 8;

	private final SharedLockStore store;

	private final LockKey key;

	private final Kind kind;

	private final AttemptId successor = AttemptId.random();

	private volatile AttemptId attempt = AttemptId.random();

	private volatile long firstToken;

	private volatile long lastToken;

	private Duration ttl;

	private boolean repeated;

	public Caller(SharedLockStore store, LockKey key, Kind kind, Duration ttl) {
		this.store = store;
		this.key = key;
		this.kind = kind;
		this.ttl = ttl;
	}

	public SharedLockStore store() {
		return this.store;
	}

	public LockKey key() {
		return this.key;
	}

	public Kind kind() {
		return this.kind;
	}

	public AttemptId attempt() {
		return this.attempt;
	}

	public Duration ttl() {
		return this.ttl;
	}

	public long firstToken() {
		return this.firstToken;
	}

	public long lastToken() {
		return this.lastToken;
	}

	public Caller withTtl(Duration ttl) {
		this.ttl = ttl;
		return this;
	}

	/**
	 * Acquires a lock that must be available.
	 */
	public Caller acquired() {
		Assertions.assertThat(succeeds(Command.ACQUIRE)).as("acquisition of %s", this).isTrue();
		return this;
	}

	/**
	 * Joins the queue of a lock that must be taken.
	 */
	public Caller queued() {
		Assertions.assertThat(succeeds(Command.ENQUEUE)).as("acquisition of %s", this).isFalse();
		return this;
	}

	/**
	 * Releases a lock that must be held.
	 */
	public Caller released() {
		Assertions.assertThat(succeeds(Command.RELEASE)).as("release of %s", this).isTrue();
		return this;
	}

	void enqueueSuccessor() {
		AbstractStoreFixture.get(fair()
			.acquireInOrder(List.of(new AcquireCommand(this.key, this.successor, this.ttl, 1, false, TIMEOUT))));
	}

	public boolean succeeds(Command command) {
		return AbstractStoreFixture.get(send(command));
	}

	/**
	 * Sends a command. The result is whether the store confirms that the caller has the
	 * lock, or had it until this command.
	 */
	public CompletableFuture<Boolean> send(Command command) {
		CompletionStage<Boolean> reply = switch (command) {
			case ACQUIRE, ENQUEUE -> acquire(command == Command.ENQUEUE).thenApply(this::acquired);
			case RENEW -> renew().thenApply((replies) -> renewed(replies.get(0)));
			case EXTEND -> extend().thenApply(this::extended);
			case HAND_OVER -> handOver().thenApply(this::handedOver);
			case RELEASE -> release(Duration.ZERO).thenApply(ReleaseReply.Released.class::isInstance);
			case KEEP -> release(this.ttl).thenApply(ReleaseReply.Released.class::isInstance);
			case ABANDON -> abandon().thenApply((done) -> false);
		};
		return reply.toCompletableFuture();
	}

	private CompletionStage<AcquireReply> acquire(boolean enqueue) {
		AcquireCommand command = new AcquireCommand(this.key, this.attempt, this.ttl,
				(this.kind == Kind.FAIR) ? 1 : TOKENS, this.repeated, TIMEOUT);
		this.repeated = true;
		return switch (this.kind) {
			case EXCLUSIVE -> enqueue ? this.store.acquireOrEnqueue(command) : this.store.acquire(command);
			case FAIR -> fair().acquireInOrder(List.of(command)).thenApply((replies) -> replies.get(0));
			default -> this.store.acquireShared(
					new SharedAcquireCommand(this.key, this.attempt, this.kind.share(), this.ttl, enqueue, TIMEOUT));
		};
	}

	private CompletionStage<List<RenewReply>> renew() {
		List<RenewCommand> commands = List.of(new RenewCommand(this.key, this.attempt, this.ttl, TIMEOUT));
		return this.kind.isShared() ? this.store.renewShared(commands) : this.store.renew(commands);
	}

	private CompletionStage<ExtendReply> extend() {
		ExtendCommand command = new ExtendCommand(this.key, this.attempt, this.ttl, TOKENS, TIMEOUT);
		return this.kind.isShared() ? this.store.extendShared(command) : this.store.extend(command);
	}

	private CompletionStage<ReleaseReply> handOver() {
		ReleaseCommand command = new ReleaseCommand(this.key, this.attempt, Duration.ZERO, TIMEOUT);
		return (this.kind == Kind.FAIR) ? fair().releaseInOrder(command, this.ttl)
				: this.store.releaseAndEnqueue(command, new Successor(this.successor, this.ttl, TOKENS));
	}

	private CompletionStage<ReleaseReply> release(Duration keepFor) {
		ReleaseCommand command = new ReleaseCommand(this.key, this.attempt, keepFor, TIMEOUT);
		if (this.kind == Kind.FAIR && keepFor.isZero()) {
			return fair().releaseInOrder(command, this.ttl);
		}
		return this.kind.isShared() ? this.store.releaseShared(command) : this.store.release(command);
	}

	private CompletionStage<?> abandon() {
		AbandonCommand command = new AbandonCommand(this.key, this.attempt, TIMEOUT);
		return this.kind.isShared() ? this.store.abandonShared(command) : this.store.abandon(command);
	}

	private FairLockStore fair() {
		return (FairLockStore) this.store;
	}

	private boolean acquired(AcquireReply reply) {
		return reply instanceof AcquireReply.Granted granted && received(granted.firstToken(), granted.tokens());
	}

	private boolean renewed(RenewReply reply) {
		if (reply instanceof RenewReply.Failed failed) {
			throw failed.cause();
		}
		return reply instanceof RenewReply.Renewed;
	}

	private boolean extended(ExtendReply reply) {
		return reply instanceof ExtendReply.Extended extended && received(extended.firstToken(), extended.tokens());
	}

	private boolean handedOver(ReleaseReply reply) {
		this.attempt = this.successor;
		if (reply instanceof ReleaseReply.Passed passed) {
			return received(passed.token(), 1);
		}
		return reply instanceof ReleaseReply.Succeeded next && received(next.firstToken(), next.tokens());
	}

	private boolean received(long first, int count) {
		this.firstToken = first;
		this.lastToken = first + count - 1;
		return true;
	}

	@Override
	public String toString() {
		return this.kind + " lock " + this.key.toDisplayString();
	}

}
