package io.distributedlock.store.redis.recovery;

import java.util.concurrent.Executor;
import java.util.function.Consumer;

import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.SignallingLockStore.SignalReceiver;

/**
 * Passes notifications to the {@link RecordKeeper}, and then to the engine.
 *
 * @param engine the receiver of the engine
 * @param withKeeper runs an action with the keeper, if the store has connected
 * @param outageCallbacks notifies the engine of a reconnection, which wakes up all
 * waiting callers
 */
public record KeeperSignals(SignalReceiver engine, Consumer<Consumer<RecordKeeper>> withKeeper,
		Executor outageCallbacks) implements SignalReceiver {

	@Override
	public void reserved(String keyId, AttemptId attempt) {
		this.engine.reserved(keyId, attempt);
	}

	@Override
	public void revoked(String keyId, AttemptId attempt) {
		this.withKeeper.accept((keeper) -> keeper.revoked(attempt));
		this.engine.revoked(keyId, attempt);
	}

	@Override
	public void resumed() {
		this.withKeeper.accept(RecordKeeper::reconnected);
		this.outageCallbacks.execute(this.engine::resumed);
	}

}
