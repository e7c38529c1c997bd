package io.distributedlock.boot.autoconfigure.advisor;

import java.time.Duration;
import java.util.List;
import java.util.Objects;

import io.distributedlock.LockInspector.StoreServer;
import io.distributedlock.LockSettings;
import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;
import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties.StoreFailure;
import io.distributedlock.boot.autoconfigure.properties.Times;
import io.distributedlock.boot.autoconfigure.remedy.Remedies;
import io.distributedlock.boot.autoconfigure.spelling.LockNames;
import io.distributedlock.policy.OnOutage;

/**
 * Holds what is needed of one lock name against its settings and its store.
 */
final class NeedRules {

	private final String name;

	private final DistributedLockProperties.Lock entry;

	private final LockSettings settings;

	private final Remedies.OfLock remedies;

	private final Findings findings;

	NeedRules(String name, DistributedLockProperties.Lock entry, LockSettings settings, Remedies.OfLock remedies,
			Findings findings) {
		this.name = name;
		this.entry = entry;
		this.settings = settings;
		this.remedies = remedies;
		this.findings = findings;
	}

	void check(List<StoreServer> servers, boolean singleInstance, boolean fixedReplicas) {
		checkSettings();
		boolean critical = this.entry.needs().critical() && !(singleInstance && "memory".equals(this.settings.store()));
		if (critical || mustSurvive(StoreFailure.RESTART) || mustSurvive(StoreFailure.FAILOVER)) {
			checkServers(servers, fixedReplicas);
		}
	}

	private void checkSettings() {
		boolean critical = this.entry.needs().critical();
		boolean local = this.entry.onOutage() == OnOutage.LOCAL;
		if (critical && mustSurvive(StoreFailure.OUTAGE)) {
			notMet("The lock is declared as critical and must survive an outage."
					+ " No lock can meet both requirements while its store is unavailable.",
					"Remove outage from " + LockNames.property(this.name, "needs.survive") + ".");
		}
		else if (critical && local) {
			notMet("The lock is declared as critical, but each instance grants"
					+ " it locally while the store is unavailable.", set("on-outage=fail"));
		}
		else if (mustSurvive(StoreFailure.OUTAGE) && !local) {
			notMet("The lock must survive an outage, but callers fail while the store is unavailable.",
					needsStore() ? "keepFor, minHold, fair and permits require the store. Remove them before you set "
							+ LockNames.property(this.name, "on-outage=local") + "." : set("on-outage=local"));
		}
		if (critical && !Boolean.TRUE.equals(this.settings.renew())) {
			notMet("The lock is declared as critical, but it expires after its ttl"
					+ " even if the critical section is still running.", this.remedies.renew());
		}
		Duration most = this.entry.needs().maxWait();
		Duration wait = Objects.requireNonNull(this.settings.waitTime());
		if (most != null && wait.compareTo(most) > 0) {
			notMet("The declared maximum wait is " + Times.text(most) + ", but the wait time is " + Times.text(wait)
					+ ".", this.remedies.waitTime(most));
		}
	}

	private void checkServers(List<StoreServer> servers, boolean fixedReplicas) {
		if ("memory".equals(this.settings.store())) {
			notMet("The lock is stored in this JVM only, and a restart discards it.",
					"Specify another store in " + LockNames.property(this.name, "store")
							+ ", or with withStore if the request in the code specifies one.");
		}
		else if (servers.isEmpty()) {
			this.findings.couldNotCheck("Whether store '" + this.settings.store() + "' retains lock '" + this.name
					+ "' after a restart or failover. See docs/reference/stores.md.");
		}
		if (mustSurvive(StoreFailure.RESTART) && outlivesItsHolder()
				&& !servers.stream().allMatch(StoreServer::persistent)) {
			notMet("The lock must survive a restart, but its key is kept after the release, and its server has no"
					+ " append-only file.",
					"Set appendonly yes and appendfsync always in redis.conf, or store the lock in a database.");
		}
		if (mustSurvive(StoreFailure.FAILOVER) && servers.stream().anyMatch((server) -> server.replicas() == 0)) {
			notMet("The lock must survive a failover, but its server has no replica.",
					"Add a replica, or store the lock in etcd or ZooKeeper.");
		}
		if (this.entry.needs().critical() || mustSurvive(StoreFailure.FAILOVER)) {
			servers.stream()
				.filter((server) -> server.awaitedReplicas() < server.replicas())
				.findFirst()
				.ifPresent((server) -> this.findings.add(Rule.REPLICAS_NOT_AWAITED, this.name,
						"An acquisition waits for " + server.awaitedReplicas() + " of " + server.replicas()
								+ " replicas.",
						fixedReplicas ? "Set distributed-lock.redis.wait-replicas=online."
								: "Waiting requires a Lettuce or Jedis connection factory, and a server that permits WAIT, INFO and TIME."
										+ " The warning that the store has logged names what is missing. A custom RedisLockStore bean"
										+ " must not call waitReplicas."));
		}
	}

	// After a restart, only a running holder restores its lock.
	private boolean outlivesItsHolder() {
		return this.settings.keepFor() != null || !Duration.ZERO.equals(this.settings.minHold());
	}

	private boolean needsStore() {
		return this.settings.keepFor() != null || Boolean.TRUE.equals(this.settings.fair())
				|| !Objects.equals(this.settings.permits(), 1) || !Duration.ZERO.equals(this.settings.minHold());
	}

	private boolean mustSurvive(StoreFailure failure) {
		return this.entry.needs().survive().contains(failure);
	}

	private String set(String setting) {
		return "Set " + LockNames.property(this.name, setting) + ".";
	}

	private void notMet(String seen, String remedy) {
		this.findings.add(Rule.NEED_NOT_MET, this.name, seen, remedy);
	}

}
