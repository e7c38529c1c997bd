package io.distributedlock.interleavings;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;

import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.DowngradeCommand;
import io.distributedlock.spi.DowngradeReply;
import io.distributedlock.spi.ExtendCommand;
import io.distributedlock.spi.ExtendReply;
import io.distributedlock.spi.FairLockStore;
import io.distributedlock.spi.MessagingLockStore;
import io.distributedlock.spi.MultiLockStore;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.spi.SharedLockStore;
import io.distributedlock.spi.SignallingLockStore;
import io.distributedlock.spi.SuspendableLockStore;
import io.distributedlock.test.CommandKind;
import io.distributedlock.test.InMemoryLockStore;

/**
 * A store with all capabilities. It loses its notifications while it is suspended.
 */
final class FullConnection extends Connection implements SharedLockStore, FairLockStore, SignallingLockStore,
		MessagingLockStore, MultiLockStore, SuspendableLockStore {

	private SignalReceiver receiver;

	private boolean suspended;

	FullConnection(InMemoryLockStore store, World world) {
		super(store, world);
	}

	@Override
	public void suspend() {
		this.suspended = true;
	}

	@Override
	public void resume() {
		if (this.suspended) {
			this.suspended = false;
			this.receiver.resumed();
		}
	}

	@Override
	public void subscribe(SignalReceiver receiver) {
		this.receiver = receiver;
		store().subscribe(new SignalReceiver() {

			@Override
			public void reserved(String keyId, AttemptId attempt) {
				if (!FullConnection.this.suspended) {
					receiver.reserved(keyId, attempt);
				}
			}

			@Override
			public void revoked(String keyId, AttemptId attempt) {
				if (!FullConnection.this.suspended) {
					receiver.revoked(keyId, attempt);
				}
			}

			@Override
			public void resumed() {
				receiver.resumed();
			}

		});
	}

	@Override
	public Duration reservation() {
		return store().reservation();
	}

	@Override
	public CompletionStage<AcquireReply> acquireOrEnqueue(AcquireCommand command) {
		return send(CommandKind.ACQUIRE_OR_ENQUEUE, command.timeout(), () -> store().acquireOrEnqueue(command));
	}

	@Override
	public CompletionStage<ReleaseReply> releaseAndEnqueue(ReleaseCommand command, Successor successor) {
		return send(CommandKind.RELEASE_AND_ENQUEUE, command.timeout(),
				() -> store().releaseAndEnqueue(command, successor));
	}

	@Override
	public CompletionStage<List<AcquireReply>> acquireInOrder(List<AcquireCommand> commands) {
		return send(CommandKind.ACQUIRE_IN_ORDER, commands.get(0).timeout(), () -> store().acquireInOrder(commands));
	}

	@Override
	public CompletionStage<ReleaseReply> releaseInOrder(ReleaseCommand command, Duration ttl) {
		return send(CommandKind.RELEASE_IN_ORDER, command.timeout(), () -> store().releaseInOrder(command, ttl));
	}

	@Override
	public CompletionStage<AcquireReply> acquireShared(SharedAcquireCommand command) {
		return send(CommandKind.ACQUIRE_SHARED, command.timeout(), () -> store().acquireShared(command));
	}

	@Override
	public CompletionStage<List<RenewReply>> renewShared(List<RenewCommand> commands) {
		return send(CommandKind.RENEW_SHARED, commands.get(0).timeout(), () -> store().renewShared(commands));
	}

	@Override
	public CompletionStage<ExtendReply> extendShared(ExtendCommand command) {
		return send(CommandKind.EXTEND_SHARED, command.timeout(), () -> store().extendShared(command));
	}

	@Override
	public CompletionStage<ReleaseReply> releaseShared(ReleaseCommand command) {
		return send(CommandKind.RELEASE_SHARED, command.timeout(), () -> store().releaseShared(command));
	}

	@Override
	public CompletionStage<Void> abandonShared(AbandonCommand command) {
		return send(CommandKind.ABANDON_SHARED, command.timeout(), () -> store().abandonShared(command));
	}

	@Override
	public CompletionStage<DowngradeReply> downgrade(DowngradeCommand command) {
		return send(CommandKind.DOWNGRADE, command.timeout(), () -> store().downgrade(command));
	}

	@Override
	public List<CompletionStage<AcquireReply>> acquireEach(List<AcquireCommand> commands) {
		return commands.stream().map(this::acquire).toList();
	}

	@Override
	public List<CompletionStage<ReleaseReply>> releaseEach(List<ReleaseCommand> commands) {
		return commands.stream().map(this::release).toList();
	}

	@Override
	public String instanceId() {
		return store().instanceId();
	}

	@Override
	public int longestMessage() {
		return store().longestMessage();
	}

	@Override
	public void receiveMessages(MessageReceiver receiver) {
		store().receiveMessages(receiver);
	}

	@Override
	public void send(String instanceId, String message) {
		store().send(instanceId, message);
	}

}
