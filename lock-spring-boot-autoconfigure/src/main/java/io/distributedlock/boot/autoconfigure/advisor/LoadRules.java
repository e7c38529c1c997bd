package io.distributedlock.boot.autoconfigure.advisor;

import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

import io.distributedlock.LockInspector;
import io.distributedlock.LockInspector.HeldLock;
import io.distributedlock.LockInspector.LockStatistics;
import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockInspector.WaitedLock;
import io.distributedlock.LockKey;
import io.distributedlock.LockSettings;
import io.distributedlock.LockStoreException;
import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;
import io.distributedlock.boot.autoconfigure.properties.Times;
import io.distributedlock.boot.autoconfigure.remedy.Remedies;
import io.distributedlock.boot.autoconfigure.spelling.LockNames;
import io.distributedlock.job.Markers;
import io.distributedlock.policy.TtlDivisors;

/**
 * The rules about how a lock name is used, against its settings.
 */
final class LoadRules {

	/** Fewer holds or refusals say nothing about the usual one. */
	private static final int ENOUGH = 5;

	private static final int MANY_CALLS = 10_000;

	/** Where no threshold is set. */
	private static final Duration LONG_HOLD = Duration.ofSeconds(30);

	/** Where no hold has ended yet. The alert LockHolderHangs uses the same value. */
	private static final Duration LONG_FIRST_HOLD = Duration.ofMinutes(5);

	private static final int MAX_QUERIES = 20;

	private final Set<String> unanswered = new HashSet<>();

	private final DistributedLockProperties properties;

	private final Usage usage;

	private final Findings findings;

	LoadRules(DistributedLockProperties properties, Usage usage, Findings findings) {
		this.properties = properties;
		this.usage = usage;
		this.findings = findings;
	}

	void checkLoad(String name, LockSettings settings, Remedies.OfLock remedies) {
		Optional<Map.Entry<LockKey, Crowd.Figures>> worst = this.usage.crowds()
			.entrySet()
			.stream()
			.filter((crowd) -> crowd.getKey().name().equals(name))
			.map((crowd) -> Map.entry(crowd.getKey(), crowd.getValue().figures()))
			.filter((crowd) -> isOverloaded(crowd.getValue(), settings))
			.max(Comparator.comparingDouble((crowd) -> crowd.getValue().demand()));
		// Advice to wait longer would contradict the other.
		worst.ifPresentOrElse((crowd) -> overloaded(crowd.getKey(), crowd.getValue(), settings, remedies),
				() -> checkWaitTime(name, Objects.requireNonNull(settings.waitTime()), remedies));
	}

	/**
	 * The demand of other instances is not known here. But if a tenth of the callers
	 * waits for ten holds in vain, the key is never free.
	 */
	private static boolean isOverloaded(Crowd.Figures crowd, LockSettings settings) {
		boolean neverFree = crowd.refused() * 9 >= crowd.served()
				&& crowd.meanHold().multipliedBy(10).compareTo(settings.waitTime()) <= 0;
		// A single burst could be served with a longer wait time.
		boolean lasting = crowd.length().compareTo(settings.waitTime()) > 0;
		return lasting && crowd.served() >= ENOUGH && crowd.refused() >= ENOUGH
				&& (demand(crowd, settings) > 1 || neverFree);
	}

	private static double demand(Crowd.Figures crowd, LockSettings settings) {
		return crowd.demand() / Objects.requireNonNull(settings.permits());
	}

	private void overloaded(LockKey key, Crowd.Figures crowd, LockSettings settings, Remedies.OfLock remedies) {
		double demand = demand(crowd, settings);
		boolean mayShed = !Boolean.TRUE.equals(settings.shed()) && !Boolean.TRUE.equals(settings.fair())
				&& Objects.equals(settings.permits(), 1);
		this.findings.add(Rule.DEMAND_ABOVE_CAPACITY, key, String.format(Locale.ROOT,
				"%d callers requested the lock within %s, and the average hold time is %s. The demand"
						+ " from this instance is %.1f times the capacity%s. %d callers did not acquire the lock.",
				crowd.served() + crowd.refused(), Times.text(crowd.length()), Times.text(crowd.meanHold()), demand,
				(demand > 1) ? "" : ", and other instances hold the lock for the rest of the time", crowd.refused()),
				"Shorten the critical section, or use a finer-grained key." + (mayShed
						? " Until then, load shedding can reject the excess callers immediately. " + remedies.shed()
						: ""));
	}

	private void checkWaitTime(String name, Duration wait, Remedies.OfLock remedies) {
		NameUsage used = this.usage.of(name);
		if (!wait.isZero() && used.timeouts() > 0 && used.holds() >= ENOUGH && wait.compareTo(used.meanHold()) < 0) {
			this.findings.add(Rule.WAIT_BELOW_HOLD, name,
					"The wait time is " + Times.text(wait) + ", but the average hold time is "
							+ Times.text(used.meanHold()) + ". " + used.timeouts() + " callers timed out.",
					remedies.waitTime(used.meanHold().multipliedBy(3)));
		}
	}

	void checkTtl(String name, LockSettings settings, Remedies.OfLock remedies, Duration pause) {
		Duration ttl = Objects.requireNonNull(settings.ttl());
		Duration timeout = this.properties.commandTimeout();
		if (!Boolean.TRUE.equals(settings.renew())) {
			this.usage.of(name)
				.holdNearItsTtl()
				.ifPresent((hold) -> this.findings.add(Rule.TTL_BELOW_HOLD, name,
						"The lock is not renewed, and a critical section that ran for at least " + Times.text(hold)
								+ " used most or all of its ttl.",
						remedies.ttl(hold.multipliedBy(2))
								+ " Alternatively, renewal protects a critical section of any length. "
								+ remedies.renew()));
			return;
		}
		if (pause.multipliedBy(TtlDivisors.WARNING).compareTo(ttl) > 0) {
			this.findings.add(Rule.TTL_NEAR_PAUSE, name,
					"This JVM paused for " + Times.text(pause) + ", and the ttl is " + Times.text(ttl) + ".",
					remedies.ttl(pause.multipliedBy(TtlDivisors.COMMAND_TIMEOUT))
							+ " Also check garbage collection and CPU limits.");
		}
		if (timeout.multipliedBy(TtlDivisors.WARNING).compareTo(ttl) > 0) {
			this.findings.add(Rule.TTL_NEAR_COMMAND_TIMEOUT, name,
					"The ttl is " + Times.text(ttl) + ", and the command timeout is " + Times.text(timeout) + ".",
					remedies.ttl(timeout.multipliedBy(TtlDivisors.COMMAND_TIMEOUT)));
		}
	}

	/** Looks at the oldest hold of each name, which comes first. */
	void checkHolders(List<HeldLock> held) {
		Set<String> names = new HashSet<>();
		for (HeldLock lock : held) {
			if (names.add(lock.key().name()) && hangs(lock)) {
				this.findings.add(Rule.HOLDER_HANGS, lock.key(),
						lock.owner() + " of this instance has held the lock for " + Times.text(lock.held())
								+ " with token " + lock.fencingToken() + ".",
						"If this hold time is expected, set "
								+ LockNames.property(lock.key().name(), "leak-detection-threshold")
								+ " to a longer time on all instances (3650d for leader election). Otherwise, find"
								+ " the holder's stack trace in the 'Possible leak' log entry, if leak detection is"
								+ " enabled, or with jcmd " + ProcessHandle.current().pid()
								+ " Thread.print. Only if the holder is stuck, force release the lock, and add a"
								+ " timeout to the blocking call. If the holder has an open transaction, kill this"
								+ " instance first, because a force release does not end that transaction.");
			}
		}
	}

	/** Looks for keys that are still taken, and that no caller has acquired for long. */
	void checkWaiters(LockInspector inspector, List<HeldLock> held) {
		Set<LockKey> heldHere = held.stream().map(HeldLock::key).collect(Collectors.toSet());
		Set<LockKey> awaited = inspector.waiting().stream().map(WaitedLock::key).collect(Collectors.toSet());
		int queries = 0;
		for (Map.Entry<LockKey, Crowd> entry : this.usage.crowds().entrySet()) {
			LockKey key = entry.getKey();
			Duration unserved = entry.getValue().unserved();
			Duration threshold = this.properties.leakDetectionThresholdOf(key.name());
			if (heldHere.contains(key) || unserved.compareTo(threshold.isZero() ? LONG_HOLD : threshold) <= 0) {
				continue;
			}
			// A rarely used lock usually has no waiting caller at this moment.
			if (awaited.contains(key)
					|| (queries++ < MAX_QUERIES && isHeld(inspector, key, entry.getValue().store()))) {
				this.findings.add(Rule.NOBODY_SERVED, key,
						"For " + Times.text(unserved)
								+ ", all callers of this instance have failed to acquire the lock.",
						"/actuator/locks?id=<subject> shows the holder. If that instance is down, wait"
								+ " until the ttl expires or force release the lock. Otherwise, check that"
								+ " instance. If the lock is used for leader election, increase "
								+ LockNames.property(key.name(), "leak-detection-threshold") + ".");
			}
		}
	}

	private boolean isHeld(LockInspector inspector, LockKey key, String store) {
		if (this.unanswered.contains(store)) {
			return false;
		}
		try {
			return inspector.find(key, store)
				.filter((lock) -> lock.state() == StoredLock.State.HELD || lock.state() == StoredLock.State.SHARED)
				.isPresent();
		}
		catch (LockStoreException | IllegalArgumentException ex) {
			this.unanswered.add(store);
			this.findings
				.couldNotCheck("Whether the locks that callers timed out on are still held in store '" + store + "'.");
			return false;
		}
	}

	private boolean hangs(HeldLock lock) {
		Duration threshold = this.properties.leakDetectionThresholdOf(lock.key().name());
		if (!threshold.isZero()) {
			return lock.held().compareTo(threshold) > 0;
		}
		NameUsage used = this.usage.of(lock.key().name());
		if (used.holds() == 0) {
			return lock.held().compareTo(LONG_FIRST_HOLD) > 0;
		}
		return lock.held().compareTo(LONG_HOLD) > 0 && lock.held().compareTo(used.meanHold().multipliedBy(10)) > 0;
	}

	void checkNames(List<LockStatistics> names, int mostNames) {
		if (names.size() > mostNames) {
			this.findings.add(Rule.TOO_MANY_NAMES, "names",
					"At least " + names.size() + " lock names are in use, but only " + mostNames
							+ " have separate metrics.",
					"Move the variable part of the name into the key, for example"
							+ " LockRequest.of(\"order\", id), or increase distributed-lock.metrics.max-names.");
		}
		for (LockStatistics name : names) {
			boolean critical = name.name().equals(Markers.NAME)
					|| this.properties.entryFor(name.name()).filter((lock) -> lock.needs().critical()).isPresent();
			if (name.acquired() >= MANY_CALLS && !critical && !this.usage.of(name.name()).wasEverContended()) {
				this.findings.add(Rule.NEVER_CONTENDED, name.name(),
						"The lock was acquired " + name.acquired() + " times without any contention.",
						"Check that the key identifies the protected resource, not the request. If it does, set "
								+ LockNames.property(name.name(), "needs.critical=true") + ".");
			}
		}
	}

}
