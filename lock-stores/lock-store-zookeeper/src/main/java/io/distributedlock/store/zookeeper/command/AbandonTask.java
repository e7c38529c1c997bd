package io.distributedlock.store.zookeeper.command;

import java.util.concurrent.CompletableFuture;

import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.zookeeper.key.Grant;
import io.distributedlock.store.zookeeper.key.KeyTask;
import io.distributedlock.store.zookeeper.key.LocalKey;
import io.distributedlock.store.zookeeper.key.StoreContext;
import io.distributedlock.store.zookeeper.session.SessionKeeper;

/**
 * Takes away whatever an attempt has. What this JVM does not know of is not there:
 * commands of a key are worked off in order, and each leaves nothing that it does not
 * remember.
 */
public final class AbandonTask extends KeyTask<Boolean> {

	private final AbandonCommand command;

	public AbandonTask(StoreContext context, AbandonCommand command) {
		super(context, command.key(), command.timeout());
		this.command = command;
	}

	@Override
	protected AttemptId abandons() {
		return this.command.attempt();
	}

	@Override
	protected CompletableFuture<Boolean> work() {
		Grant grant = local().grant(this.command.attempt());
		LocalKey.Place place = local().place(this.command.attempt());
		if (grant == null && place == null) {
			return done(true);
		}
		SessionKeeper keeper = (grant != null) ? grant.keeper() : place.keeper();
		return connection(keeper).thenCompose(removal(this.command.attempt(), keeper).work());
	}

}
