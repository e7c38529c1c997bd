package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

import io.distributedlock.LossReason;
import io.distributedlock.engine.time.EngineLog;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.DowngradeCommand;
import io.distributedlock.spi.DowngradeReply;
import io.distributedlock.spi.StoreException;
import org.jspecify.annotations.Nullable;

/**
 * A writer that goes on as a reader (rule E17), from the moment when its last lease to
 * write was closed until it is known whether the store lets others in.
 * <p>
 * Until then it may be unknown whether the store has the exclusive grant or the share.
 * Nobody else is let in, since that is right for both. The same command is sent again and
 * again, under the same two attempts: it finds out what there is, and renews it.
 * Meanwhile the right to {@linkplain Grant#beginTtlCommand set the ttl} stays here, so
 * that no renewal is sent that one of the two would not understand.
 * <p>
 * Guarded by the mutex of its {@link Gate}, which may end it at any moment.
 */
final class Downgrade {

	/** How often a command without an answer is sent again within one ttl. */
	private static final int RETRIES_PER_TTL = 9;

	private static final long LONGEST_RETRY = 500_000_000;

	/** The writer's hold, which has only leases to read any more. */
	final Hold hold;

	/** Names the share that takes the place of the exclusive grant. */
	final Attempt share = new Attempt(AttemptId.random());

	/** Where the hold goes. */
	final ReaderGate readers;

	/** Told to who closed the last lease to write: false if the lock is lost. */
	final CompletableFuture<Boolean> reply = new CompletableFuture<>();

	private final Gate gate;

	private final EngineContext context;

	/** Then that caller does not wait for the first command any more. */
	private final long unsentUntil;

	/** The right to set the grant's ttl is ours; it is kept until the end. */
	private boolean maySetTtl;

	/** The store may have the share instead of the exclusive grant. */
	private boolean sent;

	/** A command was sent that got no answer. */
	private boolean inDoubt;

	Downgrade(Gate gate, Hold hold, ReaderGate readers, long unsentUntil) {
		this.gate = gate;
		this.context = gate.context();
		this.hold = hold;
		this.readers = readers;
		this.unsentUntil = unsentUntil;
	}

	/** Also the renewal of what a command without an answer has left. */
	void send() {
		this.gate.transition((effects) -> {
			this.gate.expireIfDue(effects);
			Grant grant = this.gate.grantOf(this);
			if (grant == null) {
				return;
			}
			long now = this.gate.now();
			this.maySetTtl = this.maySetTtl || grant.beginTtlCommand();
			boolean renews = this.context.watchdog().wantsRenewal(this.hold, now);
			if (!this.maySetTtl || !renews) {
				// Until a renewal is answered, or the grant ends by itself.
				wait(this.maySetTtl ? retryPause(grant.ttl) : KeyGate.MIN_PAUSE, effects);
				return;
			}
			long ttl = this.hold.renewalTtl(now);
			this.sent = true;
			grant.sendingTtlCommand(ttl, now);
			DowngradeCommand command = new DowngradeCommand(this.gate.key, grant.attempt(), this.share.id,
					Duration.ofNanos(ttl), this.gate.timeout(ttl));
			effects.then(() -> this.gate.onResult(this.gate.calls().downgrade(command), now, ttl, this::answered));
		});
	}

	/** Nothing was sent just now, and somebody may wait for an answer. */
	private void wait(long pause, Effects effects) {
		boolean closed = this.context.timers().isClosed();
		if (closed || this.gate.now() >= this.unsentUntil) {
			effects.then(() -> this.reply.complete(true));
		}
		if (!closed) {
			effects.then(() -> this.context.timers().scheduleAwaited(this::send, pause));
		}
	}

	private static long retryPause(long ttl) {
		return Math.min(ttl / RETRIES_PER_TTL, LONGEST_RETRY);
	}

	private void answered(CommandResult<DowngradeReply> result, Effects effects) {
		boolean held = true;
		Grant grant = this.gate.grantOf(this);
		if (grant != null) {
			switch (result.reply()) {
				case DowngradeReply.Downgraded done -> {
					// Nobody may set the ttl of the exclusive grant any more.
					if (grant.confirmed(result.ttl(), result.sentAt(), this.gate.now())) {
						this.gate.goOnReading(this, done.token(), effects);
					}
					else {
						this.gate.lose(grant, LossReason.EXPIRED, effects);
					}
				}
				case DowngradeReply.NotOwner _ -> {
					held = false;
					this.gate.lose(grant, LossReason.NOT_OWNER, effects);
				}
				case DowngradeReply.NotSupported _ -> stayAlone(grant, effects);
				case null -> failed(grant, result.ttl(), result.requireFailure(), effects);
			}
		}
		boolean told = held;
		effects.then(() -> this.reply.complete(told));
	}

	private void failed(Grant grant, long ttl, StoreException failure, Effects effects) {
		if (failure.mayHaveExecuted()) {
			this.inDoubt = true;
			grant.unanswered(ttl);
		}
		if (failure.isRetryable() || this.inDoubt) {
			this.context.timers().schedule(this::send, retryPause(ttl));
		}
		else {
			EngineLog.logger.atWarn()
				.addKeyValue("lock.key", this.gate.key.id())
				.log("Lock '{}' could not be downgraded to a read lock, so it"
						+ " remains exclusive until its last lease is closed. {}", this.gate.key.toDisplayString(),
						failure.getMessage());
			stayAlone(grant, effects);
		}
	}

	private void stayAlone(Grant grant, Effects effects) {
		grant.endTtlCommand();
		this.gate.stayAlone(effects);
	}

	/**
	 * The holder does not go on as a reader.
	 * @param held whether it held the lock when it stopped writing
	 * @return the share that the store may have for it, null if it has none
	 */
	@Nullable AttemptId end(boolean held, Effects effects) {
		this.readers.expectNoMore(this.share);
		if (!this.sent) {
			effects.then(() -> this.reply.complete(held));
		}
		return this.sent ? this.share.id : null;
	}

}
