package io.distributedlock.engine.gate;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;

import io.distributedlock.LockOwner;
import io.distributedlock.LossReason;
import io.distributedlock.concurrent.ThreadRecovery;
import io.distributedlock.engine.settings.EngineOptions;
import io.distributedlock.engine.stats.Listeners;
import io.distributedlock.engine.store.StoreCalls;
import io.distributedlock.engine.time.Clock;
import io.distributedlock.engine.time.EngineLog;
import io.distributedlock.engine.time.TimerWheel;
import io.distributedlock.policy.TtlDivisors;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.spi.internal.DaemonThreads;
import org.jspecify.annotations.Nullable;

/**
 * Renews grants at a third of their ttl, in batches, and reports those whose deadline has
 * passed (rule E6). One thread, which never waits for the store or for a listener:
 * answers are handled where they arrive.
 * <p>
 * The watchdog decides nothing about "held". It moves deadlines when the store says so,
 * and tells the gate of losses; every check compares the deadline itself. If this thread
 * is late, leases end earlier than they could, never later.
 * <p>
 * A renewal without an answer is tried again after a short pause until the deadline, then
 * the lease is lost. After a pause of the JVM, each grant is looked at once.
 */
public final class Watchdog implements Runnable {

	private static final long TICK = 20_000_000;

	/** A new grant is due after a third of the shortest ttl, so this is soon enough. */
	private static final long LONGEST_SLEEP = 100_000_000;

	private static final int BATCH = 512;

	private final EngineState state;

	private final Clock clock;

	private final EngineOptions options;

	private final Listeners listeners;

	private final Executor callbacks;

	private final TimerWheel wheel;

	/** Grants that have left the wheel. They stay here while the heap is full. */
	private final List<TimerWheel.Entry> due = new ArrayList<>();

	private final Thread thread;

	private volatile boolean closed;

	public Watchdog(EngineState state, Clock clock, EngineOptions options, Listeners listeners, Executor callbacks,
			String name) {
		this.state = state;
		this.clock = clock;
		this.options = options;
		this.listeners = listeners;
		this.callbacks = callbacks;
		this.wheel = new TimerWheel(TICK, clock.now());
		this.thread = DaemonThreads.create(clock.scheduler().track(ThreadRecovery.restarting(this, () -> this.closed)),
				name);
	}

	public void start() {
		this.thread.start();
	}

	public void close() {
		this.closed = true;
		this.clock.scheduler().unpark(this.thread);
	}

	/**
	 * A third of the time that the store keeps the grant for certain, less what the wheel
	 * may be late.
	 */
	private static long interval(Grant grant, long ttl) {
		return grant.certain(ttl) / TtlDivisors.RENEWAL - 2 * TICK;
	}

	/**
	 * Watches a grant from now on. Called once for each grant.
	 */
	void add(Grant grant) {
		long now = this.clock.now();
		grant.renewDue = now + interval(grant, grant.ttl);
		this.wheel.schedule(grant, Math.min(grant.renewDue, grant.deadline()));
	}

	/**
	 * Watches a grant no longer.
	 */
	void remove(Grant grant) {
		this.wheel.remove(grant);
	}

	/**
	 * The ttl of a grant has changed.
	 */
	void touch(Grant grant) {
		grant.renewDue = this.clock.now() + interval(grant, grant.ttl);
		if (this.wheel.remove(grant)) {
			this.wheel.schedule(grant, Math.min(grant.renewDue, grant.deadline()));
		}
	}

	@Override
	public void run() {
		while (!this.closed) {
			try {
				look(this.due);
			}
			catch (Throwable ex) {
				// Also an Error: without this thread every lease of the JVM would be
				// lost.
				EngineLog.logger.error("The watchdog of the lock engine encountered an error and continues to run", ex);
			}
			this.clock.park(this, this.wheel.quietFor(this.clock.now(), LONGEST_SLEEP));
		}
	}

	private void look(List<TimerWheel.Entry> due) {
		this.wheel.drain(this.clock.now(), due);
		if (due.isEmpty()) {
			return;
		}
		Map<Batch, List<Grant>> renewals = new LinkedHashMap<>();
		TimerWheel.Entry[] entries = due.toArray(new TimerWheel.Entry[0]);
		due.clear();
		for (TimerWheel.Entry entry : entries) {
			Grant grant = (Grant) entry;
			if (look(grant)) {
				if (grant.local) {
					renewLocally(grant);
					continue;
				}
				long timeout = this.options.commandTimeout(grant.ttl);
				renewals
					.computeIfAbsent(new Batch(grant.gate.calls(), timeout, grant.gate.isShared()),
							(batch) -> new ArrayList<>())
					.add(grant);
			}
		}
		renewals.forEach((batch, grants) -> {
			for (int from = 0; from < grants.size(); from += BATCH) {
				renew(batch, grants.subList(from, Math.min(from + BATCH, grants.size())));
			}
		});
	}

	/**
	 * Looks at one grant and puts it back into the wheel, unless it has ended.
	 * @return true if it is to be renewed now; it is {@linkplain Grant#beginTtlCommand
	 * may set its ttl} then
	 */
	private boolean look(Grant grant) {
		long now = this.clock.now();
		if (!grant.isAlive(now)) {
			grant.gate.lost(grant, LossReason.EXPIRED);
			return false;
		}
		if (grant.ended) {
			return false;
		}
		long ttl = grant.ttl;
		long shortest = ttl;
		boolean renew = false;
		// The hold is read after the right was taken: from then on the ttl cannot change
		// without this renewal having been answered.
		if (now >= grant.renewDue && grant.beginTtlCommand()) {
			grant.gate.tend(grant);
			Hold hold = grant.hold;
			if (hold != null) {
				renew = wantsRenewal(hold, now);
				if (hold.state == Hold.State.HELD) {
					reportOddHolder(hold, now);
				}
				shortest = Math.min(ttl, hold.terms().ttl());
			}
			if (!renew) {
				grant.endTtlCommand();
			}
		}
		long pause = Math.min(shortest / TtlDivisors.RENEWAL_RETRY, 500_000_000);
		long next = (now < grant.renewDue) ? grant.renewDue : now + pause;
		this.wheel.schedule(grant, Math.min(next, grant.deadline()));
		if (grant.ttl != ttl) {
			touch(grant);
		}
		if (grant.ended) {
			this.wheel.remove(grant);
		}
		return renew;
	}

	/**
	 * Tells whether a holder is one to be kept alive.
	 */
	boolean wantsRenewal(Hold hold, long now) {
		return hold.state == Hold.State.HELD && hold.terms().renew() && this.state.renews() && !hold.isOverMaxHold(now)
				&& !hold.owner().isGone();
	}

	private void reportOddHolder(Hold hold, long now) {
		if (!hold.longHoldReported && now - hold.startedAt >= hold.terms().maxHold() / 2) {
			hold.longHoldReported = true;
			report(hold, now);
		}
		// The state is read last, because a thread may close its lease and then end.
		LockOwner owner = hold.owner();
		if (!hold.ownerGoneReported && owner.isGone() && hold.state == Hold.State.HELD && hold.owner() == owner) {
			hold.ownerGoneReported = true;
			EngineLog.logger.atError()
				.addKeyValue("lock.key", hold.grant.gate.key.id())
				.log("Lock '{}' is held by thread '{}', which terminated without"
						+ " closing its lease. The lease is no longer renewed and"
						+ " expires after its ttl. Use try-with-resources or execute().",
						hold.grant.gate.key.toDisplayString(), owner);
		}
	}

	private void report(Hold hold, long now) {
		LeaseHandle lease = hold.grant.gate.outermost(hold);
		if (lease != null) {
			Duration held = Duration.ofNanos(now - hold.startedAt);
			this.callbacks.execute(() -> this.listeners.notify((listener) -> listener.onLongHold(lease, held)));
		}
	}

	/** The store knows nothing of it. */
	private void renewLocally(Grant grant) {
		long now = this.clock.now();
		Hold hold = grant.hold;
		long ttl = (hold != null) ? hold.renewalTtl(now) : grant.ttl;
		grant.renewDue = now + interval(grant, ttl);
		grant.endTtlCommand(Grant.Outcome.CONFIRMED, ttl, now, now);
	}

	private void renew(Batch batch, List<Grant> grants) {
		StoreCalls store = batch.store();
		Duration timeout = Duration.ofNanos(batch.timeout());
		long sentAt = this.clock.now();
		List<RenewCommand> commands = new ArrayList<>(grants.size());
		// Most grants have the same ttl, and thousands may be on their way.
		Duration asked = Duration.ZERO;
		for (Grant grant : grants) {
			Hold hold = grant.hold;
			long ttl = (hold != null) ? grant.renewalTtl(hold, sentAt) : grant.ttl;
			grant.sendingTtlCommand(ttl, sentAt);
			if (asked.toNanos() != ttl) {
				asked = Duration.ofNanos(ttl);
			}
			commands.add(new RenewCommand(grant.gate.key, grant.attempt(), asked, timeout));
		}
		List<Grant> renewing = List.copyOf(grants);
		store.renew(batch.shared(), commands)
			.whenComplete((replies, thrown) -> renewed(store, renewing, commands, sentAt,
					(replies != null && replies.size() == renewing.size()) ? replies : null,
					(thrown != null) ? store.failure(thrown) : null));
	}

	private void renewed(StoreCalls store, List<Grant> asked, List<RenewCommand> commands, long sentAt,
			@Nullable List<RenewReply> replies, @Nullable StoreException failure) {
		int renewed = 0;
		int refused = 0;
		int failed = 0;
		for (int i = 0; i < asked.size(); i++) {
			Grant grant = asked.get(i);
			RenewReply reply = (replies != null) ? replies.get(i) : null;
			long ttl = commands.get(i).ttl().toNanos();
			if (reply instanceof RenewReply.Renewed) {
				grant.renewDue = sentAt + interval(grant, ttl);
			}
			grant.endTtlCommand(Grant.Outcome.of(reply, failure), ttl, sentAt, this.clock.now());
			if (grant.ended) {
				continue;
			}
			switch (reply) {
				case RenewReply.Renewed _ -> renewed++;
				case RenewReply.NotOwner _ -> {
					refused++;
					grant.gate.lost(grant, LossReason.NOT_OWNER);
				}
				case RenewReply.Failed _ -> failed++;
				case null -> failed++;
			}
		}
		if (failed > 0 && failure != null) {
			EngineLog.logger.debug("{} renewals failed and will be retried", failed, failure);
		}
		report(store.name(), renewed, refused, failed);
	}

	private void report(String store, int renewed, int refused, int failed) {
		if (renewed == 0 && refused == 0 && failed == 0) {
			// All had ended meanwhile: that says nothing about the store.
			return;
		}
		this.callbacks
			.execute(() -> this.listeners.notify((listener) -> listener.onRenewals(store, renewed, refused, failed)));
	}

	/**
	 * What goes into one command: grants of short ttls do not wait for the answer as long
	 * as others may, or they had no second try.
	 *
	 * @param store their store
	 * @param timeout how long the command may take
	 * @param shared whether they are shared ones
	 */
	private record Batch(StoreCalls store, long timeout, boolean shared) {
	}

}
