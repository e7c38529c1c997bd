package io.distributedlock.engine.stats;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Function;

import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockListener;
import io.distributedlock.LockMode;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.LossReason;
import io.distributedlock.hook.Internals;
import io.distributedlock.hook.ObservedHoldTime;
import io.distributedlock.policy.AdaptiveTtl;
import io.distributedlock.policy.LockPolicy;
import io.distributedlock.policy.OnOutage;
import org.jspecify.annotations.Nullable;

/**
 * The policies of lock names: what they change in settings, and what is learnt for them.
 */
public final class Policies implements LockListener {

	/** Names are meant to be few; further ones are looked up each time. */
	private static final int MAX_NAMES = 1000;

	private final @Nullable Function<String, LockPolicy> byName;

	private final ConcurrentMap<String, Entry> entries = new ConcurrentHashMap<>();

	public Policies(@Nullable Function<String, LockPolicy> byName) {
		this.byName = byName;
	}

	/**
	 * A policy with what was learnt for it.
	 */
	private record Entry(LockPolicy policy, @Nullable ObservedTtl ttl) {

		private static final Entry DEFAULT = new Entry(LockPolicy.DEFAULT, null);

		static Entry of(LockPolicy policy) {
			AdaptiveTtl adaptive = policy.adaptiveTtl();
			return new Entry(policy, (adaptive != null) ? new ObservedTtl(adaptive) : null);
		}

	}

	private Entry of(String name) {
		if (this.byName == null) {
			return Entry.DEFAULT;
		}
		Entry entry = this.entries.get(name);
		if (entry != null) {
			return entry;
		}
		LockPolicy policy = Objects.requireNonNull(this.byName.apply(name), "The lock policy must not be null");
		if (policy.equals(LockPolicy.DEFAULT) && this.entries.size() >= MAX_NAMES) {
			return Entry.DEFAULT;
		}
		return this.entries.computeIfAbsent(name, (absent) -> Entry.of(policy));
	}

	/** Tells whether hold times have to be observed. */
	public boolean isEmpty() {
		return this.byName == null;
	}

	/** Tells whether a lock goes on within this JVM while its store is out. */
	public boolean degrades(LockKey key) {
		return of(key.name()).policy().onOutage() == OnOutage.LOCAL;
	}

	/**
	 * Changes the settings of a request as its policy says.
	 * @param settings those of the request, with what it leaves open filled in
	 * @throws IllegalArgumentException if the policy cannot be followed with them
	 */
	public LockSettings apply(LockRequest request, LockSettings settings) {
		LockKey key = request.key();
		Entry entry = of(key.name());
		if (entry == Entry.DEFAULT) {
			return settings;
		}
		if (entry.policy().onOutage() == OnOutage.LOCAL) {
			refuseWhatCannotDegrade(key, request.mode(), settings);
		}
		// A ttl that the code insists on is nearer to it than what is configured.
		if (entry.ttl() == null || (request.settings().ttl() != null && !Internals.ACCESS.isDeclared(request))) {
			return settings;
		}
		if (Boolean.TRUE.equals(settings.renew())) {
			throw new IllegalArgumentException("Lock '" + key.toDisplayString()
					+ "': adaptive-ttl applies only to leases that are not renewed, but"
					+ " renewal is enabled. Set renew = false, or remove adaptive-ttl. A renewed"
					+ " lease does not need a longer ttl, regardless of how long it is held.");
		}
		return settings.withTtl(entry.ttl().ttl(Objects.requireNonNull(settings.ttl(), "ttl")));
	}

	private static void refuseWhatCannotDegrade(LockKey key, LockMode mode, LockSettings settings) {
		String what = null;
		if (mode == LockMode.READ) {
			what = "mode = READ";
		}
		else if (Boolean.TRUE.equals(settings.fair())) {
			what = "fair = true";
		}
		else if (settings.permits() != null && settings.permits() > 1) {
			what = "permits = " + settings.permits();
		}
		else if (settings.keepFor() != null) {
			what = "keepFor";
		}
		else if (settings.minHold() != null && !settings.minHold().isZero()) {
			what = "min-hold = " + settings.minHold().toMillis() + "ms";
		}
		if (what != null) {
			throw new IllegalArgumentException(
					"Lock '" + key.toDisplayString() + "': on-outage = local cannot be combined with " + what
							+ ", which requires the store. Remove one of the two settings.");
		}
	}

	// ---- What is learnt

	@Override
	public void onReleased(Lease lease, Duration held) {
		ObservedTtl ttl = of(lease.key().name()).ttl();
		if (ttl != null) {
			ttl.released(held.toNanos());
		}
	}

	/**
	 * A lock was lost.
	 * @param itsTtl ttl of its lease
	 */
	public void lost(LockKey key, LossReason reason, long itsTtl) {
		ObservedTtl ttl = of(key.name()).ttl();
		if (ttl != null && reason == LossReason.EXPIRED) {
			ttl.expired(itsTtl);
		}
	}

	/** A lease was given back after it was lost. */
	public void endedLate(LockKey key, LossReason reason, long heldFor) {
		ObservedTtl ttl = of(key.name()).ttl();
		if (ttl != null && reason == LossReason.EXPIRED) {
			ttl.endedLate(heldFor);
		}
	}

	public List<ObservedHoldTime> observed() {
		return this.entries.entrySet()
			.stream()
			.filter((entry) -> entry.getValue().ttl() != null)
			.map((entry) -> Objects.requireNonNull(entry.getValue().ttl()).show(entry.getKey()))
			.sorted(Comparator.comparing(ObservedHoldTime::name))
			.toList();
	}

}
