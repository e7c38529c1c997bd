package io.distributedlock.store.etcd.client;

import java.time.Duration;
import java.util.Map;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import io.distributedlock.spi.StoreException;
import io.etcd.jetcd.Lease;
import io.etcd.jetcd.lease.LeaseGrantResponse;
import io.etcd.jetcd.options.LeaseOption;

/**
 * The etcd leases of kept keys. Such a lease is never renewed, and all windows that end
 * shortly before it share it. etcd therefore deletes the records, and this JVM needs no
 * state for an individual key.
 * <p>
 * A record stores its <em>margin</em>, the time by which its lease outlives its window.
 * Any instance can subtract the margin from the remaining time of the lease. The result
 * is never too early: the margin is calculated from the earliest possible expiry of the
 * lease, and other instances assume the latest possible expiry.
 * <p>
 * A new etcd leader restarts every lease with its full ttl. This JVM therefore also
 * revokes each of its leases when the original ttl has elapsed.
 */
public final class WindowLeases {

	private static final long SECOND = 1_000_000_000;

	/** A lease outlives a window by this fraction of the window at most. */
	private static final int INTERVALS = 1024;

	/** Limits the number of leases that short windows create. */
	private static final long SHORTEST_INTERVAL = 2 * SECOND;

	/** etcd deletes the keys of a lease in one step, which delays all other writes. */
	private static final int KEYS_PER_LEASE = 4096;

	private static final int CACHED_EXPIRIES = 8192;

	private static final long RETRY_DELAY = 5 * SECOND;

	private final Lease leases;

	private final Transactions transactions;

	private final EtcdErrors errors;

	private final Timers timers;

	private final long commandTimeout;

	/** Makes values of {@link System#nanoTime()} comparable as map keys. */
	private final long origin = System.nanoTime();

	/** Leases that accept more keys, by their expiry. Guarded by this object. */
	private final NavigableMap<Long, OpenLease> open = new TreeMap<>();

	private final RecentEntries<Long, Long> expiries = new RecentEntries<>(CACHED_EXPIRIES);

	public WindowLeases(Lease leases, Transactions transactions, EtcdErrors errors, Timers timers,
			Duration commandTimeout) {
		this.leases = leases;
		this.transactions = transactions;
		this.errors = errors;
		this.timers = timers;
		this.commandTimeout = commandTimeout.toNanos();
	}

	/**
	 * Returns a lease for one key whose window starts now.
	 */
	public CompletableFuture<Placement> place(Duration window) {
		long now = System.nanoTime();
		long end = now + window.toNanos();
		// The lease must still exist when the write arrives.
		long needed = Math.max(window.toNanos(), SECOND);
		long interval = Math.max(SHORTEST_INTERVAL, needed / INTERVALS);
		OpenLease lease;
		boolean created;
		synchronized (this) {
			long earliest = now - this.origin + needed;
			Map.Entry<Long, OpenLease> next = this.open.ceilingEntry(earliest);
			created = next == null || next.getKey() - earliest > interval + SECOND;
			lease = (next == null || created) ? new OpenLease(now, (needed + interval + SECOND - 1) / SECOND)
					: next.getValue();
			if (created) {
				this.open.put(lease.expiry - this.origin, lease);
			}
			if (++lease.keys == KEYS_PER_LEASE) {
				close(lease);
			}
		}
		if (created) {
			grant(lease);
		}
		return lease.id.thenApply((id) -> new Placement(id, TimeUnit.NANOSECONDS.toMillis(lease.expiry - end), end));
	}

	private synchronized void close(OpenLease lease) {
		this.open.remove(lease.expiry - this.origin, lease);
	}

	private void grant(OpenLease lease) {
		lease.id.orTimeout(Sessions.OPENING * this.commandTimeout, TimeUnit.NANOSECONDS).whenComplete((id, failure) -> {
			if (failure != null) {
				close(lease);
			}
		});
		Sessions
			.call(() -> this.leases.grant(lease.seconds, Sessions.OPENING * this.commandTimeout, TimeUnit.NANOSECONDS))
			.thenApply(LeaseGrantResponse::getID)
			.whenComplete((id, failure) -> {
				if (failure != null) {
					lease.id.completeExceptionally(failure);
					return;
				}
				noteExpiry(id, lease.expiry);
				this.timers.at(lease.expiry + SECOND, () -> {
					close(lease);
					revoke(id);
				});
				lease.id.complete(id);
			});
	}

	private void revoke(long id) {
		Sessions.call(() -> this.leases.revoke(id)).whenComplete((revoked, failure) -> {
			if (failure != null && !this.errors.isLeaseLost(failure)) {
				this.timers.after(RETRY_DELAY, () -> revoke(id));
			}
		});
	}

	/**
	 * Stops using the open leases if a write failed because a lease does not exist, for
	 * example after an operator has revoked it. etcd does not report which one it was.
	 */
	public void writeFailed(StoreException failure) {
		if (this.errors.isLeaseLost(failure)) {
			synchronized (this) {
				this.open.clear();
			}
		}
	}

	/**
	 * Returns the moment of {@link System#nanoTime()} at which the original ttl of a
	 * lease has elapsed, if it is cached.
	 */
	public OptionalLong expiry(long id) {
		Long expiry = this.expiries.get(id);
		return (expiry != null) ? OptionalLong.of(expiry) : OptionalLong.empty();
	}

	/**
	 * Queries the remaining time of a lease and caches its expiry.
	 */
	public CompletableFuture<Void> query(long id) {
		return Sessions.call(() -> this.transactions.insist(() -> this.leases.timeToLive(id, LeaseOption.DEFAULT)))
			.thenAccept((reply) -> {
				// etcd rounds down to seconds. It returns -1 for an unknown lease, and a
				// huge value while a new leader has not started the leases yet.
				if (reply.getTTL() >= 0 && reply.getTTL() <= 2 * reply.getGrantedTTL() + 60) {
					noteExpiry(id, System.nanoTime() + (reply.getTTL() + 1) * SECOND);
				}
			});
	}

	private void noteExpiry(long id, long expiry) {
		this.expiries.merge(id, expiry, (known, given) -> (given - known < 0) ? given : known);
	}

	/**
	 * Where a kept key is stored.
	 *
	 * @param lease id of the etcd lease
	 * @param margin milliseconds by which the lease outlives the window, at least
	 * @param end moment of {@link System#nanoTime()} at which the window ends
	 */
	public record Placement(long lease, long margin, long end) {
	}

	private static final class OpenLease {

		private final CompletableFuture<Long> id = new CompletableFuture<>();

		private final long seconds;

		/** Counted from before the request, so etcd does not expire it earlier. */
		private final long expiry;

		private int keys;

		OpenLease(long now, long seconds) {
			this.seconds = seconds;
			this.expiry = now + seconds * SECOND;
		}

	}

}
