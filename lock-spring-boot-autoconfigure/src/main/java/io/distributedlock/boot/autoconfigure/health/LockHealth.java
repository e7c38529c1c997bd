package io.distributedlock.boot.autoconfigure.health;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

import io.distributedlock.Lease;
import io.distributedlock.LockInspector;
import io.distributedlock.LockListener;
import io.distributedlock.LockLostException;
import io.distributedlock.LossReason;
import io.distributedlock.hook.StoreActivity;
import io.distributedlock.spi.Ticker;

/**
 * What the health indicators of all versions of Spring Boot say about locks.
 */
public final class LockHealth implements LockListener {

	/** What a {@linkplain State#DEGRADED degraded} instance is to be told as. */
	public static final String DEGRADED_DESCRIPTION = "Leases were lost recently";

	// Losses come in masses when a store goes away; the details need not list them all.
	private static final int MAX_LOSSES = 1000;

	private final long window;

	private final Ticker ticker;

	private final Map<String, Renewals> renewals = new ConcurrentHashMap<>();

	private volatile Supplier<List<StoreActivity>> activity = List::of;

	private final ReentrantLock mutex = new ReentrantLock();

	// Oldest first. Guarded by mutex.
	private final Deque<Loss> losses = new ArrayDeque<>();

	/**
	 * Begins to watch.
	 * @param window how long lost leases and failing renewals count
	 * @param ticker the clock that the window is measured with
	 */
	public LockHealth(Duration window, Ticker ticker) {
		this.window = window.toNanos();
		this.ticker = ticker;
	}

	@Override
	public void onStart(LockInspector inspector) {
		this.activity = inspector::storeActivity;
	}

	@Override
	public void onRenewals(String store, int renewed, int refused, int failed) {
		Renewals before = this.renewals.get(store);
		if (failed == 0) {
			if (renewed == 0 && refused == 0) {
				return;
			}
			// The usual case, once per batch: nothing to write.
			if (before == null || before.failing) {
				this.renewals.put(store, new Renewals(false, 0, 0));
			}
			return;
		}
		long now = this.ticker.nanoTime();
		long since = (before != null && before.failing) ? before.since : now;
		this.renewals.put(store, new Renewals(true, since, now));
	}

	@Override
	public void onLost(Lease lease, LockLostException exception, Duration held) {
		Loss loss = new Loss(this.ticker.nanoTime(), lease.key().name(), exception.reason());
		this.mutex.lock();
		try {
			if (this.losses.size() == MAX_LOSSES) {
				this.losses.removeFirst();
			}
			this.losses.addLast(loss);
		}
		finally {
			this.mutex.unlock();
		}
	}

	/**
	 * Tells how things stand.
	 * @return state and details of this moment
	 */
	public Report report() {
		long now = this.ticker.nanoTime();
		boolean down = false;
		Map<String, String> answers = new TreeMap<>();
		for (StoreActivity store : this.activity.get()) {
			Duration outage = store.outage();
			down |= outage != null;
			String cause = (store.lastError() != null) ? ". " + store.lastError() : "";
			answers.put(store.store(), (outage != null) ? "unavailable for " + outage.toSeconds() + "s" + cause
					: (store.answered() + store.failed() > 0) ? "answers" : "not used yet");
		}
		Map<String, Object> stores = new LinkedHashMap<>();
		for (Map.Entry<String, Renewals> store : new TreeMap<>(this.renewals).entrySet()) {
			Renewals state = store.getValue();
			boolean failing = state.failing && now - state.latest <= this.window;
			// The engine knows of later words than a renewal.
			failing &= down || answers.isEmpty();
			down |= failing;
			stores.put(store.getKey(), text(state, failing, now));
		}
		Map<String, Integer> byName = new TreeMap<>();
		Map<LossReason, Integer> byReason = new EnumMap<>(LossReason.class);
		countLosses(now, byName, byReason);
		boolean lost = byReason.containsKey(LossReason.EXPIRED) || byReason.containsKey(LossReason.NOT_OWNER)
				|| byReason.containsKey(LossReason.OWNER_GONE);
		Map<String, Object> details = new LinkedHashMap<>();
		details.put("window", Duration.ofNanos(this.window).toString());
		details.put("stores", answers);
		details.put("renewals", stores);
		details.put("lost", byReason);
		details.put("lostByName", byName);
		return new Report(down ? State.DOWN : lost ? State.DEGRADED : State.UP, details);
	}

	// Without a lease there is nothing to renew, so that a failure may stay the last
	// answer.
	private static String text(Renewals state, boolean failing, long now) {
		if (failing) {
			return "failing for " + Duration.ofNanos(now - state.since).toSeconds() + "s";
		}
		return state.failing
				? "failed " + Duration.ofNanos(now - state.latest).toSeconds() + "s ago, not attempted since"
				: "answered";
	}

	private void countLosses(long now, Map<String, Integer> byName, Map<LossReason, Integer> byReason) {
		this.mutex.lock();
		try {
			this.losses.removeIf((loss) -> now - loss.at > this.window);
			for (Loss loss : this.losses) {
				byName.merge(loss.name, 1, Integer::sum);
				byReason.merge(loss.reason, 1, Integer::sum);
			}
		}
		finally {
			this.mutex.unlock();
		}
	}

	/**
	 * Whether the instance can rely on its locks.
	 */
	public enum State {

		/** It can. */
		UP,

		/** It can, but leases were lost a short while ago. */
		DEGRADED,

		/** A store gives no usable answer. */
		DOWN

	}

	/**
	 * How things stand.
	 *
	 * @param state whether the instance can rely on its locks
	 * @param details what led to that, by name
	 */
	public record Report(State state, Map<String, Object> details) {
	}

	private record Renewals(boolean failing, long since, long latest) {
	}

	private record Loss(long at, String name, LossReason reason) {
	}

}
