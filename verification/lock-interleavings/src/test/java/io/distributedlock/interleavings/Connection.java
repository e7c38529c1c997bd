package io.distributedlock.interleavings;

import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.ExtendCommand;
import io.distributedlock.spi.ExtendReply;
import io.distributedlock.spi.InspectableLockStore;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.InMemoryLockStore;

/**
 * A store without a queue, whose commands are subject to the faults of a scenario.
 * {@code FaultyLockStore} is not used, because its timers run on the JDK's common pool,
 * which the scheduler does not control.
 */
class Connection implements InspectableLockStore {

	/** The commands that a store must not execute after their timeout. */
	private static final Set<CommandKind> BOUND_TO_TIMEOUT = EnumSet.of(CommandKind.ACQUIRE,
			CommandKind.ACQUIRE_OR_ENQUEUE, CommandKind.RELEASE_AND_ENQUEUE, CommandKind.ACQUIRE_IN_ORDER,
			CommandKind.RELEASE_IN_ORDER, CommandKind.ACQUIRE_SHARED);

	private final InMemoryLockStore store;

	private final World world;

	Connection(InMemoryLockStore store, World world) {
		this.store = store;
		this.world = world;
	}

	final InMemoryLockStore store() {
		return this.store;
	}

	final <T> CompletionStage<T> send(CommandKind kind, Duration timeout, Supplier<CompletionStage<T>> command) {
		Fault fault = this.world.fault(kind);
		if (fault == Fault.NONE) {
			return command.get();
		}
		CompletableFuture<T> reply = new CompletableFuture<>();
		Duration late = timeout.multipliedBy(45).dividedBy(100);
		Runnable fail = () -> reply
			.completeExceptionally(new StoreException("Injected " + fault, fault != Fault.NOT_SENT, true, null));
		Runnable execute = () -> forward(command.get(), reply, Runnable::run);
		switch (fault) {
			case NOT_SENT -> fail.run();
			case FAILED_REPLY -> command.get().whenComplete((ignored, failure) -> fail.run());
			case LOST_REQUEST -> this.world.after(timeout, fail);
			case LOST_REPLY -> {
				command.get();
				this.world.after(timeout, fail);
			}
			case OVERTAKEN_REQUEST -> this.world.overtaken(execute);
			case OVERTAKEN_REPLY -> forward(command.get(), reply, this.world::overtaken);
			case LATE_REQUEST -> {
				this.world.after(BOUND_TO_TIMEOUT.contains(kind) ? late : timeout.plus(late), execute);
				this.world.after(timeout, fail);
			}
			case LATE_REPLY -> forward(command.get(), reply, (delivery) -> this.world.after(late, delivery));
			default -> throw new IllegalStateException(fault.name());
		}
		return reply;
	}

	private static <T> void forward(CompletionStage<T> result, CompletableFuture<T> reply, Executor delivery) {
		result.whenComplete((value, failure) -> delivery.execute(() -> {
			if (failure != null) {
				reply.completeExceptionally(failure);
			}
			else {
				reply.complete(value);
			}
		}));
	}

	@Override
	public String name() {
		return store().name();
	}

	@Override
	public CompletionStage<AcquireReply> acquire(AcquireCommand command) {
		return send(CommandKind.ACQUIRE, command.timeout(), () -> store().acquire(command));
	}

	@Override
	public CompletionStage<List<RenewReply>> renew(List<RenewCommand> commands) {
		return send(CommandKind.RENEW, commands.get(0).timeout(), () -> store().renew(commands));
	}

	@Override
	public CompletionStage<ReleaseReply> release(ReleaseCommand command) {
		return send(CommandKind.RELEASE, command.timeout(), () -> store().release(command));
	}

	@Override
	public CompletionStage<ExtendReply> extend(ExtendCommand command) {
		return send(CommandKind.EXTEND, command.timeout(), () -> store().extend(command));
	}

	@Override
	public CompletionStage<Void> abandon(AbandonCommand command) {
		return send(CommandKind.ABANDON, command.timeout(), () -> store().abandon(command));
	}

	@Override
	public CompletionStage<Optional<StoredLock>> inspect(LockKey key, Duration timeout) {
		return store().inspect(key, timeout);
	}

	@Override
	public CompletionStage<Boolean> forceRelease(LockKey key, long token, Duration timeout) {
		return store().forceRelease(key, token, timeout);
	}

	@Override
	public void close() {
		store().close();
	}

}
