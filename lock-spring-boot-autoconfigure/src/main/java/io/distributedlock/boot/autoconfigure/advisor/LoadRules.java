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

import io.distributedlock.LockInspector.HeldLock;
import io.distributedlock.LockInspector.LockStatistics;
import io.distributedlock.LockInspector.WaitedLock;
import io.distributedlock.LockKey;
import io.distributedlock.LockSettings;
import io.distributedlock.boot.autoconfigure.DistributedLockProperties;
import io.distributedlock.boot.autoconfigure.common.Times;
import io.distributedlock.boot.autoconfigure.spelling.LockNames;

/**
 * The rules about how a lock name is used, against its settings.
 */
final class LoadRules {

	/** Fewer holds or refusals say nothing about the usual one. */
	private static final int ENOUGH = 5;

	private static final int MANY_CALLS = 10_000;

	/** Where no threshold is set. */
	private static final Duration LONG_HOLD = Duration.ofSeconds(30);

	private final DistributedLockProperties properties;

	private final Usage usage;

	private final Findings findings;

	LoadRules(DistributedLockProperties properties, Usage usage, Findings findings) {
		this.properties = properties;
		this.usage = usage;
		this.findings = findings;
	}

	void checkLoad(String name, LockSettings settings) {
		Optional<Map.Entry<LockKey, Crowd.Figures>> worst = this.usage.crowds()
			.entrySet()
			.stream()
			.filter((crowd) -> crowd.getKey().name().equals(name))
			.map((crowd) -> Map.entry(crowd.getKey(), crowd.getValue().figures()))
			.filter((crowd) -> isOverloaded(crowd.getValue(), settings))
			.max(Comparator.comparingDouble((crowd) -> crowd.getValue().demand()));
		// Advice to wait longer would contradict the other.
		worst.ifPresentOrElse((crowd) -> overloaded(crowd.getKey(), crowd.getValue(), settings),
				() -> checkWaitTime(name, Objects.requireNonNull(settings.waitTime())));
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

	private void overloaded(LockKey key, Crowd.Figures crowd, LockSettings settings) {
		double demand = demand(crowd, settings);
		boolean mayShed = !Boolean.TRUE.equals(settings.shed()) && !Boolean.TRUE.equals(settings.fair())
				&& Objects.equals(settings.permits(), 1);
		this.findings.add(Rule.DEMAND_ABOVE_CAPACITY, key, String.format(Locale.ROOT,
				"%d callers came in %s and a hold takes %s: demand %.1f from this instance%s. %d waited in vain.",
				crowd.served() + crowd.refused(), Times.text(crowd.length()), Times.text(crowd.meanHold()), demand,
				(demand > 1) ? "" : ", and others keep the key for the rest of the time", crowd.refused()),
				"Shorten the work under the lock, or split the key." + (mayShed
						? " Until then " + LockNames.property(key.name(), "shed=true") + " refuses the excess at once."
						: ""));
	}

	private void checkWaitTime(String name, Duration wait) {
		NameUsage used = this.usage.of(name);
		if (!wait.isZero() && used.timeouts() > 0 && used.holds() >= ENOUGH && wait.compareTo(used.meanHold()) < 0) {
			this.findings.add(Rule.WAIT_BELOW_HOLD, name,
					"Callers wait for " + Times.text(wait) + ", a hold takes " + Times.text(used.meanHold())
							+ " on average, and " + used.timeouts() + " waited in vain.",
					"Set " + LockNames.property(name, "wait-time=" + Times.text(used.meanHold().multipliedBy(3)))
							+ ".");
		}
	}

	void checkTtl(String name, LockSettings settings, Duration pause) {
		Duration ttl = Objects.requireNonNull(settings.ttl());
		Duration timeout = this.properties.commandTimeout();
		if (!Boolean.TRUE.equals(settings.renew())) {
			this.usage.of(name)
				.holdNearItsTtl()
				.ifPresent((hold) -> this.findings.add(Rule.TTL_BELOW_HOLD, name,
						"It is not renewed, and a hold of " + Times.text(hold) + " used up most or all of its ttl.",
						"Set " + LockNames.property(name, "renew=true")
								+ ", or a ttl (with ShedLock: lockAtMostFor) well above the longest work."));
			return;
		}
		if (pause.multipliedBy(3).compareTo(ttl) > 0) {
			this.findings.add(Rule.TTL_NEAR_PAUSE, name,
					"This JVM paused for " + Times.text(pause) + ", and the ttl is " + Times.text(ttl) + ".",
					"Set " + LockNames.property(name, "ttl=" + Times.text(pause.multipliedBy(6)))
							+ ", and look at garbage collection and CPU limits.");
		}
		if (timeout.multipliedBy(3).compareTo(ttl) > 0) {
			this.findings.add(Rule.TTL_NEAR_COMMAND_TIMEOUT, name,
					"The ttl is " + Times.text(ttl) + ", and the command timeout " + Times.text(timeout) + ".",
					"Set " + LockNames.property(name, "ttl=" + Times.text(timeout.multipliedBy(6))) + ".");
		}
	}

	/** Looks at the oldest hold of each name, which comes first. */
	void checkHolders(List<HeldLock> held) {
		Set<String> names = new HashSet<>();
		for (HeldLock lock : held) {
			if (names.add(lock.key().name()) && hangs(lock)) {
				this.findings.add(Rule.HOLDER_HANGS, lock.key(),
						lock.owner() + " of this instance has held it for " + Times.text(lock.held()) + " with token "
								+ lock.fencingToken() + ".",
						"The log's 'Possible leak', or jcmd " + ProcessHandle.current().pid()
								+ " Thread.print, shows where it is. Restart this instance or release it by force,"
								+ " and give that call a timeout. If the work is that long, raise "
								+ LockNames.property(lock.key().name(), "leak-detection-threshold") + ".");
			}
		}
	}

	/** Looks for keys that are still waited for, and that no caller has had for long. */
	void checkWaiters(List<WaitedLock> waiting, List<HeldLock> held) {
		Set<LockKey> heldHere = held.stream().map(HeldLock::key).collect(Collectors.toSet());
		for (WaitedLock lock : waiting) {
			Crowd crowd = this.usage.crowds().get(lock.key());
			Duration threshold = this.properties.leakDetectionThresholdOf(lock.key().name());
			if (crowd != null && !heldHere.contains(lock.key())
					&& crowd.unserved().compareTo(threshold.isZero() ? LONG_HOLD : threshold) > 0) {
				this.findings.add(Rule.NOBODY_SERVED, lock.key(),
						"For " + Times.text(crowd.unserved()) + " all its callers here have waited in vain.",
						"'waiting' in /actuator/locks names the holder. If that is overdue, wait for the rest of its ttl"
								+ " or release it by force; else look at that instance. For a leader, raise "
								+ LockNames.property(lock.key().name(), "leak-detection-threshold") + ".");
			}
		}
	}

	private boolean hangs(HeldLock lock) {
		Duration threshold = this.properties.leakDetectionThresholdOf(lock.key().name());
		if (!threshold.isZero()) {
			return lock.held().compareTo(threshold) > 0;
		}
		NameUsage used = this.usage.of(lock.key().name());
		return used.holds() >= ENOUGH && lock.held().compareTo(LONG_HOLD) > 0
				&& lock.held().compareTo(used.meanHold().multipliedBy(10)) > 0;
	}

	void checkNames(List<LockStatistics> names, int mostNames) {
		if (names.size() > mostNames) {
			this.findings.add(Rule.TOO_MANY_NAMES, "names",
					"At least " + names.size() + " lock names are in use, and " + mostNames + " get meters.",
					"Put what varies into the key, as in LockRequest.of(\"order\", id),"
							+ " or raise distributed-lock.metrics.max-names.");
		}
		for (LockStatistics name : names) {
			boolean critical = this.properties.entryFor(name.name())
				.filter((lock) -> lock.needs().critical())
				.isPresent();
			if (name.acquired() >= MANY_CALLS && !critical && !this.usage.of(name.name()).wasEverContended()) {
				this.findings.add(Rule.NEVER_CONTENDED, name.name(),
						"None of " + name.acquired() + " callers has met another.",
						"Check that the key names what is protected, not the request. If it does, set "
								+ LockNames.property(name.name(), "needs.critical=true") + ".");
			}
		}
	}

}
