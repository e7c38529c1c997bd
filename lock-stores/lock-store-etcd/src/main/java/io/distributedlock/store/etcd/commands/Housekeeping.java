package io.distributedlock.store.etcd.commands;

import java.time.Duration;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import org.jspecify.annotations.Nullable;

import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.SignallingLockStore.SignalReceiver;
import io.distributedlock.store.etcd.attempts.TimerWheel;
import io.distributedlock.store.etcd.attempts.TrackedAttempt;
import io.distributedlock.store.etcd.attempts.TrackedAttempts;
import io.distributedlock.store.etcd.client.Session;
import io.distributedlock.store.etcd.client.Sessions;
import io.distributedlock.store.etcd.signals.Mailbox;

/**
 * What happens to {@linkplain TrackedAttempt attempts} without anybody asking: their time
 * is over, their lease has ended, another JVM has reserved a lock for them or ended them
 * by force.
 */
public final class Housekeeping implements Mailbox.Receiver, TrackedAttempt.Remover {

	private final Duration commandTimeout;

	private @Nullable Context context;

	public Housekeeping(Duration commandTimeout) {
		this.commandTimeout = commandTimeout;
	}

	public void start(Context context) {
		this.context = context;
		Op question = Op.get(context.layout().mailbox(context.instance()), GetOption.DEFAULT);
		context.timers().every(TimerWheel.TICK, () -> {
			long now = System.nanoTime();
			context.attempts().tick(now, () -> context.transactions().read(question));
			context.sessions().tick(now);
		});
	}

	private Context context() {
		Context known = this.context;
		if (known == null) {
			throw new IllegalStateException("The etcd lock store has not been started");
		}
		return known;
	}

	/**
	 * Takes away an attempt whose time is over. The operation sees to it that a failure
	 * is not the end of it.
	 */
	@Override
	public void end(TrackedAttempt tracked) {
		TrackedAttempt known = context().attempts().find(tracked.attempt());
		if (known != null && known != tracked) {
			// Nothing was left of it, and the attempt has begun anew.
			return;
		}
		new EndOperation(context(), tracked.key(), tracked.attempt(), this.commandTimeout).start();
	}

	@Override
	public void later(TrackedAttempt tracked) {
		context().attempts().wheel().watch(tracked);
	}

	/**
	 * A lease has ended, and with it all that was on it. Holders are told at once.
	 */
	public void lost(Session session) {
		SignalReceiver signals = context().mailbox().signals();
		for (TrackedAttempt tracked : TrackedAttempts.of(session)) {
			boolean held = tracked.isHeld(System.nanoTime());
			TrackedAttempt.State lost = tracked.lost(session);
			if (lost == null) {
				continue;
			}
			if (lost == TrackedAttempt.State.HELD) {
				end(tracked);
			}
			else {
				context().attempts().unqueued(tracked);
			}
			if (held && lost == TrackedAttempt.State.HELD && signals != null) {
				signals.revoked(tracked.key().id(), tracked.attempt());
			}
		}
	}

	@Override
	public void reserved(AttemptId attempt, long revision) {
		TrackedAttempts attempts = context().attempts();
		TrackedAttempt tracked = attempts.find(attempt);
		if (tracked != null) {
			long longest = context().reservation().plus(context().queueEntryTtl()).toNanos();
			if (tracked.reserved(revision, System.nanoTime() + longest)) {
				attempts.unqueued(tracked);
			}
		}
	}

	@Override
	public void revoked(AttemptId attempt) {
		TrackedAttempt tracked = context().attempts().find(attempt);
		if (tracked != null) {
			tracked.finish();
			end(tracked);
		}
	}

	@Override
	public void deleted(ByteSequence key) {
		Sessions sessions = context().sessions();
		Session session = sessions.find((known) -> known.marker().equals(key));
		if (session != null) {
			sessions.lost(session);
		}
	}

}
