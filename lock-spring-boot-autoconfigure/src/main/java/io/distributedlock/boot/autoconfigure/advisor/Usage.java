package io.distributedlock.boot.autoconfigure.advisor;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockListener;
import io.distributedlock.LockLostException;
import io.distributedlock.LockMode;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockNotAcquiredException.Reason;
import io.distributedlock.LossReason;
import io.distributedlock.hook.Internals;

/**
 * Measures for the advisor how names and crowded keys are used. Callers only add to
 * counters; a count that meets the change of a period may go to either.
 */
public final class Usage implements LockListener {

	static final Duration PERIOD = Duration.ofMinutes(5);

	/** Of names, and of crowded keys. */
	static final int MOST = 1000;

	/** After so long without a refusal, the next one begins a new crowd. */
	private static final long CALM = Duration.ofSeconds(30).toNanos();

	private final Map<String, NameUsage> names = new ConcurrentHashMap<>();

	private final NameUsage others = new NameUsage();

	private final Map<LockKey, Crowd> crowds = new ConcurrentHashMap<>();

	private final LongAdder waiters = new LongAdder();

	private final Overruns overruns = new Overruns();

	@Override
	public void onWaiting(LockKey key, String store) {
		this.waiters.increment();
		of(key.name()).contended();
	}

	@Override
	public void onWaitingEnded(LockKey key, String store) {
		this.waiters.decrement();
	}

	@Override
	public void onAcquired(Lease lease, Duration waited) {
		of(lease.key().name()).granted(lease.remaining().toNanos());
	}

	@Override
	public void onRemoteHandoff(LockKey key, String store) {
		of(key.name()).contended();
	}

	@Override
	public void onRefused(LockKey key, String store, LockNotAcquiredException exception, Duration waited) {
		NameUsage name = of(key.name());
		name.contended();
		if (exception.reason() != Reason.TIMED_OUT && exception.reason() != Reason.PREDICTED_TIMEOUT) {
			return;
		}
		name.timedOut();
		long now = System.nanoTime();
		Crowd crowd = this.crowds.get(key);
		if ((crowd != null) ? now - crowd.figures().until() > CALM : this.crowds.size() < MOST) {
			crowd = new Crowd(store, now, (crowd != null) ? crowd.unservedSince(now) : now);
			this.crowds.put(Internals.ACCESS.compact(key), crowd);
		}
		if (crowd != null) {
			crowd.refused(now);
		}
	}

	@Override
	public void onReleased(Lease lease, Duration held) {
		of(lease.key().name()).held(held.toNanos());
		Crowd crowd = this.crowds.get(lease.key());
		if (crowd != null && lease.mode() == LockMode.WRITE) {
			crowd.served(held.toNanos());
		}
		else if (crowd != null) {
			crowd.readerServed();
		}
	}

	@Override
	public void onLost(Lease lease, LockLostException exception, Duration held) {
		onReleased(lease, held);
		if (exception.reason() == LossReason.EXPIRED) {
			this.overruns.expired(lease, held, of(lease.key().name()));
		}
	}

	NameUsage of(String name) {
		NameUsage known = this.names.get(name);
		if (known != null) {
			return known;
		}
		return (this.names.size() < MOST) ? this.names.computeIfAbsent(name, (absent) -> new NameUsage()) : this.others;
	}

	Map<LockKey, Crowd> crowds() {
		return this.crowds;
	}

	Overruns overruns() {
		return this.overruns;
	}

	long waiters() {
		return this.waiters.sum();
	}

	void nextPeriod() {
		this.names.values().forEach(NameUsage::nextPeriod);
		long now = System.nanoTime();
		this.crowds.values().removeIf((crowd) -> now - crowd.figures().until() > PERIOD.toNanos());
	}

}
