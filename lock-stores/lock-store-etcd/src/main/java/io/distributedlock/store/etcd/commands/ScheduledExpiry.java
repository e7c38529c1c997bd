package io.distributedlock.store.etcd.commands;

import java.time.Duration;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

import io.distributedlock.LockKey;
import io.distributedlock.store.etcd.attempts.TimerWheel;
import io.distributedlock.store.etcd.client.Session;

/**
 * Ends a reservation or a cooling that this JVM has written, when its time is over. It is
 * tried until etcd answers, since other locks keep the lease of a reservation alive. If
 * this JVM is dead then, those who ask see to it.
 */
final class ScheduledExpiry extends TimerWheel.Entry implements Session.User {

	private static final Duration TIMEOUT = Duration.ofSeconds(1);

	private final Context context;

	private final @Nullable Session session;

	private final Supplier<Operation<?>> end;

	private final long endsAt;

	/**
	 * Makes one.
	 * @param endsAt when it ends
	 * @param session whose lease it ends with at the latest, or null if that is not of
	 * this JVM
	 * @param end makes what ends it
	 */
	ScheduledExpiry(Context context, long endsAt, @Nullable Session session, Supplier<Operation<?>> end) {
		this.context = context;
		this.endsAt = endsAt;
		this.session = session;
		this.end = end;
	}

	/**
	 * The whole lock is reserved or cooling.
	 * @param revision of its record
	 */
	static ScheduledExpiry record(Context context, LockKey key, long revision, long endsAt) {
		return new ScheduledExpiry(context, endsAt, null, () -> new RemoveOperation(context, key, revision, TIMEOUT));
	}

	@Override
	public long endsAt() {
		return this.endsAt;
	}

	@Override
	public void ended() {
		this.end.get().start().whenComplete((done, failure) -> {
			Session on = this.session;
			if (failure != null && (on == null || !on.hasEnded())) {
				this.context.attempts().notEnded(this);
			}
			else if (on != null) {
				on.remove(this);
			}
		});
	}

	@Override
	public boolean keepsLease() {
		return true;
	}

	@Override
	public void again() {
		ended();
	}

}
