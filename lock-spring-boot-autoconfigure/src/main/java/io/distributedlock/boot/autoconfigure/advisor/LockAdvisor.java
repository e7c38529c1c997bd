package io.distributedlock.boot.autoconfigure.advisor;

import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

import io.distributedlock.LockInspector;
import io.distributedlock.LockInspector.HeldLock;
import io.distributedlock.LockInspector.StoreServer;
import io.distributedlock.LockListener;
import io.distributedlock.LockSettings;
import io.distributedlock.boot.autoconfigure.incident.Outages;
import io.distributedlock.boot.autoconfigure.incident.Outages.Outage;
import io.distributedlock.boot.autoconfigure.incident.ServerHistory;
import io.distributedlock.boot.autoconfigure.monitoring.Background;
import io.distributedlock.boot.autoconfigure.monitoring.Elections;
import io.distributedlock.boot.autoconfigure.properties.DistributedLockProperties;
import io.distributedlock.boot.autoconfigure.remedy.Remedies;
import io.distributedlock.boot.autoconfigure.spelling.LockNames;
import io.distributedlock.hook.StoreActivity;
import io.distributedlock.job.Markers;
import io.distributedlock.spi.LockStore;
import io.distributedlock.spi.internal.PooledStore;
import io.distributedlock.spi.internal.SentinelStore;
import io.distributedlock.spi.internal.SharedPool;
import io.distributedlock.spring.leader.LeaderElection;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;

/**
 * Runs all {@linkplain Rule rules} when it is asked. In between, a thread takes the few
 * samples that cannot be had afterwards; it asks no store.
 */
public final class LockAdvisor implements LockListener, SmartInitializingSingleton, AutoCloseable {

	private static final String POOL_METADATA = "org.springframework.boot.jdbc.metadata.DataSourcePoolMetadata";

	private final Background background = new Background("advisor");

	private final Pauses pauses = new Pauses();

	private final Outages outages = new Outages();

	private final DistributedLockProperties properties;

	private final int mostNames;

	private final Usage usage;

	private final ServerHistory history;

	private final ConfigurableListableBeanFactory beans;

	private volatile @Nullable Pools pools;

	private volatile Collection<LeaderElection> elections = List.of();

	private volatile List<StoreActivity> atPreviousPeriod = List.of();

	private volatile List<StoreActivity> atCurrentPeriod = List.of();

	public LockAdvisor(DistributedLockProperties properties, int mostNames, Usage usage, ServerHistory history,
			ConfigurableListableBeanFactory beans) {
		this.properties = properties;
		this.mostNames = mostNames;
		this.usage = usage;
		this.history = history;
		this.beans = beans;
	}

	@Override
	public void afterSingletonsInstantiated() {
		this.elections = this.beans.getBeansOfType(LeaderElection.class, false, false).values();
		if (ClassUtils.isPresent(POOL_METADATA, this.beans.getBeanClassLoader())) {
			this.pools = new Pools(this.beans);
		}
	}

	@Override
	public void onStart(LockInspector inspector) {
		this.atCurrentPeriod = inspector.storeActivity();
		this.outages.start(inspector);
		this.background.every(Pauses.TICK, this::sample);
		this.background.every(Usage.PERIOD, () -> {
			this.usage.nextPeriod();
			this.atPreviousPeriod = this.atCurrentPeriod;
			this.atCurrentPeriod = inspector.storeActivity();
		});
	}

	private void sample() {
		this.pauses.tick();
		this.usage.overruns().sample();
		Pools known = this.pools;
		if (known != null) {
			// Followers wait permanently, but without a connection.
			long followers = this.elections.stream().filter((each) -> each.isRunning() && !each.isLeader()).count();
			known.sample(this.usage.waiters() - followers);
		}
	}

	/** Blocks until the servers of the stores have answered. */
	public Findings advise(LockInspector inspector) {
		Findings findings = new Findings();
		Map<String, List<StoreServer>> servers = checkStores(inspector, findings);
		Map<String, LockSettings> names = new LinkedHashMap<>(inspector.settingsInForce());
		// The application cannot configure the markers of its jobs.
		names.remove(Markers.NAME);
		LoadRules load = new LoadRules(this.properties, this.usage, findings);
		Remedies remedies = new Remedies(this.properties, this.beans);
		boolean singleInstance = "memory".equalsIgnoreCase(this.properties.store());
		boolean fixedReplicas = this.properties.redis().replicas().isPresent();
		names.forEach((name, settings) -> {
			Remedies.OfLock lock = remedies.of(name, settings);
			load.checkLoad(name, settings, lock);
			load.checkTtl(name, settings, lock, this.pauses.longest());
			this.properties.entryFor(name)
				.ifPresent((entry) -> new NeedRules(name, entry, settings, lock, findings)
					.check(servers.getOrDefault(settings.store(), List.of()), singleInstance, fixedReplicas));
		});
		this.properties.locks()
			.keySet()
			.stream()
			.filter((entry) -> names.keySet().stream().noneMatch((name) -> LockNames.matches(name, entry)))
			.sorted()
			.forEach((entry) -> findings.couldNotCheck("Lock '" + entry + "' has not been requested yet."));
		List<HeldLock> held = inspector.held();
		List<String> leaderLocks = Elections.lockNames(this.beans);
		load.checkHolders(held.stream().filter((lock) -> !leaderLocks.contains(lock.key().name())).toList());
		load.checkWaiters(inspector, held);
		load.checkNames(inspector.statistics(), this.mostNames);
		ScheduleRule.check(this.beans, findings);
		Pools known = this.pools;
		if (known != null) {
			known.check(findings);
		}
		return findings;
	}

	/** Returns the latest outages, newest first. */
	public List<Outage> outages() {
		return this.outages.recent();
	}

	private Map<String, List<StoreServer>> checkStores(LockInspector inspector, Findings findings) {
		StoreRules rules = new StoreRules(inspector, this.history, findings);
		Map<String, List<StoreServer>> servers = new HashMap<>();
		Map<String, SharedPool> shared = new HashMap<>();
		for (LockStore store : this.beans.getBeansOfType(LockStore.class, false, false).values()) {
			if (store instanceof PooledStore pooled) {
				shared.put(store.name(), pooled.pool());
			}
			String disagreement = (store instanceof SentinelStore redis) ? redis.disagreement() : null;
			if (disagreement != null) {
				findings.add(Rule.SENTINELS_DISAGREE, store.name(), "The Sentinels disagree.", disagreement);
			}
		}
		for (StoreActivity now : inspector.storeActivity()) {
			servers.put(now.store(), rules.checkServers(now.store(), this.outages.check(inspector, now)));
			this.atPreviousPeriod.stream()
				.filter((before) -> before.store().equals(now.store()))
				.forEach((before) -> rules.checkLatency(now, before, shared.get(now.store())));
		}
		return servers;
	}

	@Override
	public void close() {
		this.background.close();
		this.outages.close();
	}

}
