package io.distributedlock.store.etcd.commands;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

import io.distributedlock.LockKey;
import io.distributedlock.spi.internal.DeadlineWatch;
import io.distributedlock.store.etcd.attempts.Reservations;
import io.distributedlock.store.etcd.attempts.TrackedAttempts;
import io.distributedlock.store.etcd.client.EtcdErrors;
import io.distributedlock.store.etcd.client.Request;
import io.distributedlock.store.etcd.client.Session;
import io.distributedlock.store.etcd.client.Sessions;
import io.distributedlock.store.etcd.client.Timers;
import io.distributedlock.store.etcd.client.Transactions;
import io.distributedlock.store.etcd.records.KeyLayout;
import io.distributedlock.store.etcd.records.LockRecord;
import io.distributedlock.store.etcd.records.LockView;
import io.distributedlock.store.etcd.records.QueueEntry;
import io.distributedlock.store.etcd.records.ShareRecord;
import io.distributedlock.store.etcd.signals.Mailbox;
import io.etcd.jetcd.ByteSequence;

/**
 * What the operations of one store share.
 *
 * @param layout names of keys
 * @param instance name of this JVM
 * @param reservation how long a lock is kept for a waiter whose turn it is
 * @param queueEntryTtl how long a place in a queue is kept without being asked for
 * @param errors makes exceptions
 * @param timers for everything that has a time
 * @param transactions the way to etcd
 * @param sessions leases of this JVM
 * @param attempts what this JVM has
 * @param reservations what others were seen to be reserved
 * @param windows when kept locks and shares end
 * @param mailbox the signals
 * @param scripts turns of commands that look at all there is of a lock
 * @param deadlines ends operations that time out
 */
public record Context(KeyLayout layout, String instance, Duration reservation, Duration queueEntryTtl,
		EtcdErrors errors, Timers timers, Transactions transactions, Sessions sessions, TrackedAttempts attempts,
		Reservations reservations, KeptWindows windows, Mailbox mailbox, Scripts scripts, DeadlineWatch deadlines) {

	private static final int SLOTS = 256;

	/**
	 * Adds to a request what gives the lock to the next waiter and tells it.
	 * @param key which lock
	 * @param revision of its record, 0 if it is free
	 * @param next the waiter, which must still wait when the request is executed; so its
	 * lease exists then
	 */
	void passOn(Request request, LockKey key, long revision, QueueEntry next) {
		ByteSequence record = this.layout.record(key.id());
		request.ifUnchanged(record, revision)
			.ifUnchanged(next.key(), next.revision())
			.put(record, LockRecord.reserved(next, this.reservation).encode(), next.lease())
			.delete(next.key());
		tell(request, Mailbox.reserved(key, next.attempt()), next.instance(), next.lease());
	}

	/**
	 * Adds a signal for a JVM to a request. It takes a place at random, since etcd allows
	 * nothing to be written twice.
	 */
	void tell(Request request, ByteSequence signal, String instance, long lease) {
		ByteSequence place;
		do {
			place = this.layout.signal(instance, ThreadLocalRandom.current().nextInt(SLOTS));
		}
		while (request.written().contains(place));
		request.put(place, signal, lease);
	}

	/**
	 * Takes the record away, or passes the lock on, when a reservation has lasted long
	 * enough.
	 */
	void endLater(LockKey key, long revision, Duration time) {
		this.attempts.wheel().watch(ScheduledExpiry.record(this, key, revision, System.nanoTime() + time.toNanos()));
	}

	/**
	 * Passes a share on that is reserved or cooling, when that has lasted long enough.
	 */
	void advanceLater(LockKey key, ShareRecord share) {
		long left = left(key, share);
		Session on = this.sessions.find((session) -> session.lease() == share.lease());
		ScheduledExpiry expiry = new ScheduledExpiry(this, System.nanoTime() + left, on,
				() -> Scripts.advance(this, key));
		if (share.isKept()) {
			this.windows.schedule(expiry);
			return;
		}
		if (on != null) {
			on.add(expiry);
		}
		this.attempts.wheel().watch(expiry);
	}

	/**
	 * Returns the remaining nanoseconds of a lock that is reserved or kept, zero or less
	 * if it may be removed.
	 */
	long left(LockKey key, LockView view, LockRecord record) {
		return record.hasMargin() ? this.windows.left(view.lease(), record.margin(), record.time())
				: this.reservations.left(key.id(), view.revision(), record.time());
	}

	/**
	 * Returns the remaining nanoseconds of a share that is reserved or kept, zero or less
	 * if it may be removed.
	 */
	long left(LockKey key, ShareRecord share) {
		return share.hasMargin() ? this.windows.left(share.lease(), share.margin(), share.time())
				: this.reservations.left(key.id() + "/" + share.attempt(), share.revision(), share.time());
	}

}
