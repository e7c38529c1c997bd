package io.distributedlock.boot.autoconfigure.metrics;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;

import io.distributedlock.DeadlockDetectedException;
import io.distributedlock.Lease;
import io.distributedlock.LockInspector;
import io.distributedlock.LockKey;
import io.distributedlock.LockListener;
import io.distributedlock.LockLostException;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockStoreException;
import io.distributedlock.text.Printable;
import io.micrometer.core.instrument.MeterRegistry;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts and times what happens to locks. Meters are tagged by lock name and store, never
 * by key. After a fixed number of names, further ones share the name {@value #OTHER}, so
 * that names made at run time cannot flood the registry.
 * <p>
 * The meters of a name are registered at startup or on first use, and kept in a map: a
 * callback costs two look-ups and no allocation.
 */
public final class LockMetrics implements LockListener {

	/** Lock name that all names beyond the limit share. */
	public static final String OTHER = "other";

	private static final Logger logger = LoggerFactory.getLogger(LockMetrics.class);

	private final MeterRegistry registry;

	private final int maxNames;

	private final OpenHolds holds;

	private final Map<String, StoreMeters> stores = new ConcurrentHashMap<>();

	private final ReentrantLock mutex = new ReentrantLock();

	// Guarded by mutex.
	private final Set<String> names = new HashSet<>();

	private volatile boolean full;

	/** The default store first. Empty until the engine has started. */
	private volatile List<String> storeNames = List.of();

	// Guarded by mutex.
	private boolean warnedOfAdvanceLimit;

	public LockMetrics(MeterRegistry registry, int maxNames, Function<String, Duration> leakThresholds) {
		this.holds = new OpenHolds(registry, leakThresholds);
		this.registry = registry;
		this.maxNames = maxNames;
	}

	@Override
	public void onStart(LockInspector inspector) {
		this.holds.watch(inspector);
		this.storeNames = inspector.stores();
		inspector.storeActivity().forEach((store) -> meters(store.store()).watch(inspector));
	}

	/**
	 * Registers the meters of a name before its first use. Such names take at most half
	 * of the limit, so that unused names cannot displace all names that are in use.
	 * @param store the name of the store, or null for the default store
	 */
	void registerInAdvance(String name, @Nullable String store) {
		List<String> stores = this.storeNames;
		stores.stream()
			.filter((each) -> store == null
					|| (stores.contains(store) ? each.equals(store) : each.equalsIgnoreCase(store)))
			.findFirst()
			.filter((found) -> admitInAdvance(name))
			.ifPresent((found) -> meters(found).of(name));
	}

	private boolean admitInAdvance(String name) {
		this.mutex.lock();
		try {
			if (this.names.size() < this.maxNames / 2) {
				this.names.add(name);
			}
			else if (!this.names.contains(name) && !this.warnedOfAdvanceLimit) {
				this.warnedOfAdvanceLimit = true;
				logger.warn("The metrics of lock '{}' and of further locks are registered on first use, so a dashboard"
						+ " can miss their first events. Set distributed-lock.metrics.max-names (now {}) to at least"
						+ " twice the number of lock names.", Printable.of(name), this.maxNames);
			}
			return this.names.contains(name);
		}
		finally {
			this.mutex.unlock();
		}
	}

	@Override
	public void onWaiting(LockKey key, String store) {
		meters(key, store).waiting.increment();
	}

	@Override
	public void onWaitingEnded(LockKey key, String store) {
		meters(key, store).waiting.decrement();
	}

	@Override
	public void onAcquired(Lease lease, Duration waited) {
		NameMeters meters = meters(lease.key(), lease.store());
		meters.held.increment();
		if (lease.isDegraded()) {
			meters.degraded.increment();
		}
		meters.acquire(AcquireOutcome.ACQUIRED).record(waited);
	}

	@Override
	public void onDetachedAcquired(LockKey key, String store, Duration waited) {
		meters(key, store).acquire(AcquireOutcome.ACQUIRED).record(waited);
	}

	@Override
	public void onRefused(LockKey key, String store, LockNotAcquiredException exception, Duration waited) {
		meters(key, store).acquire(AcquireOutcome.of(exception.reason())).record(waited);
	}

	@Override
	public void onDeadlock(LockKey key, String store, DeadlockDetectedException exception, Duration waited) {
		NameMeters meters = meters(key, store);
		meters.deadlocks.increment();
		meters.acquire(AcquireOutcome.DEADLOCK).record(waited);
	}

	@Override
	public void onFailed(LockKey key, String store, LockStoreException exception, Duration waited) {
		meters(key, store).acquire(AcquireOutcome.ERROR).record(waited);
	}

	@Override
	public void onReleased(Lease lease, Duration held) {
		NameMeters meters = meters(lease.key(), lease.store());
		meters.held.decrement();
		meters.holdReleased.record(held);
	}

	@Override
	public void onReleaseUnconfirmed(Lease lease, Throwable cause) {
		meters(lease.key(), lease.store()).releaseUnconfirmed.increment();
	}

	@Override
	public void onLost(Lease lease, LockLostException exception, Duration held) {
		NameMeters meters = meters(lease.key(), lease.store());
		meters.held.decrement();
		meters.holdLost.record(held);
		meters.lost(exception.reason()).increment();
	}

	@Override
	public void onLocalHandoff(LockKey key, String store) {
		meters(key, store).localHandoffs.increment();
	}

	@Override
	public void onRemoteHandoff(LockKey key, String store) {
		meters(key, store).remoteHandoffs.increment();
	}

	@Override
	public void onRenewals(String store, int renewed, int refused, int failed) {
		StoreMeters meters = meters(store);
		meters.renewed.increment(renewed);
		meters.refused.increment(refused);
		meters.failed.increment(failed);
	}

	private StoreMeters meters(String store) {
		StoreMeters meters = this.stores.get(store);
		return (meters != null) ? meters
				: this.stores.computeIfAbsent(store, (name) -> new StoreMeters(this.registry, name, this.holds));
	}

	private NameMeters meters(LockKey key, String store) {
		StoreMeters meters = meters(store);
		NameMeters known = meters.find(key.name());
		if (known != null) {
			return known;
		}
		return meters.of(admit(key.name()) ? key.name() : OTHER);
	}

	private boolean admit(String name) {
		if (this.full && !isAdmitted(name)) {
			return false;
		}
		this.mutex.lock();
		try {
			if (this.names.contains(name)) {
				return true;
			}
			if (this.names.size() >= this.maxNames) {
				if (!this.full) {
					this.full = true;
					logger.warn(
							"There are more than {} lock names, so the metrics of '{}' and of further new"
									+ " names are recorded as '{}'. Move the variable part of the name into"
									+ " the key, or increase distributed-lock.metrics.max-names.",
							this.maxNames, Printable.of(name), OTHER);
				}
				return false;
			}
			this.names.add(name);
			if (this.names.size() == this.maxNames) {
				// The next new name is counted there.
				this.storeNames.forEach((store) -> meters(store).of(OTHER));
			}
			return true;
		}
		finally {
			this.mutex.unlock();
		}
	}

	// Once full, names no longer change, so this read needs no lock: writing "full" under
	// the lock came after the last change.
	private boolean isAdmitted(String name) {
		return this.names.contains(name);
	}

}
