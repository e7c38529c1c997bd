package io.distributedlock.sample;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.ExtendCommand;
import io.distributedlock.spi.ExtendReply;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;

/**
 * A lock store that is no lock store: everybody who asks gets the lock, with a token that
 * rises as it should.
 */
final class GrantsEverybodyStore implements LockStore {

	// Microseconds since 1970, as the real store counts.
	private static final AtomicLong TOKENS = new AtomicLong(System.currentTimeMillis() * 1000);

	@Override
	public String name() {
		return "everybody";
	}

	@Override
	public CompletionStage<AcquireReply> acquire(AcquireCommand command) {
		long token = TOKENS.incrementAndGet();
		AcquireReply granted = new AcquireReply.Granted(token, 1);
		// Some answers are late, so that holders overtake each other on any machine.
		return (token % 25 != 0) ? CompletableFuture.completedFuture(granted)
				: new CompletableFuture<AcquireReply>().completeOnTimeout(granted, 100, TimeUnit.MILLISECONDS);
	}

	@Override
	public CompletionStage<List<RenewReply>> renew(List<RenewCommand> commands) {
		return CompletableFuture.completedFuture(commands.stream().map((command) -> RenewReply.RENEWED).toList());
	}

	@Override
	public CompletionStage<ReleaseReply> release(ReleaseCommand command) {
		return CompletableFuture.completedFuture(new ReleaseReply.Released(false));
	}

	@Override
	public CompletionStage<ExtendReply> extend(ExtendCommand command) {
		return CompletableFuture.completedFuture(new ExtendReply.Yield());
	}

	@Override
	public CompletionStage<Void> abandon(AbandonCommand command) {
		return CompletableFuture.completedFuture(null);
	}

	@Override
	public void close() {
		// nothing to free
	}

}
