package io.distributedlock.benchmarks.client;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

import javax.sql.DataSource;

import io.distributedlock.Lease;
import io.distributedlock.LockInspector;
import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.LockSettings;
import io.distributedlock.MultiLease;
import io.distributedlock.benchmarks.plan.FleetLock;
import io.distributedlock.benchmarks.plan.Library;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.spi.LockStore;
import io.distributedlock.store.etcd.EtcdLockStore;
import io.distributedlock.store.jdbc.JdbcLockStore;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.zookeeper.ZooKeeperLockStore;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;

import org.springframework.jdbc.core.JdbcTemplate;

/**
 * This library with its default settings, except for the wait time. The class also runs
 * against the classes of a release, so newer methods are called only for this version.
 */
final class OurClient implements LockClient, FleetInstance {

	static final String NAME = "order";

	private final LockEngine engine;

	private final boolean background;

	private final Supplier<LockStore> stores;

	OurClient(Library library, Endpoint endpoint) {
		this.background = library == Library.BACKGROUND;
		LockSettings settings = LockSettings.NONE.withWaitTime(Endpoint.WAIT_TIME);
		this.stores = () -> store(library, endpoint);
		this.engine = LockEngine.builder()
			.store(this.stores.get())
			.locks(Map.of(NAME, this.background ? settings.withBackgroundRelease(true) : settings))
			.build();
	}

	/**
	 * Creates the store and runs its startup check, as the auto-configuration does.
	 */
	private static LockStore store(Library library, Endpoint endpoint) {
		return switch (endpoint.group()) {
			case REDIS, ANNOTATION -> {
				RedisLockStore store = RedisLockStore.builder(endpoint.redis()).prefix(endpoint.prefix() + ":").build();
				store.check();
				yield store;
			}
			case POSTGRES, MYSQL, MARIADB -> {
				DataSource database = endpoint.database();
				JdbcLockStore.schemaStatements(database, endpoint.table()).forEach(new JdbcTemplate(database)::execute);
				JdbcLockStore store = JdbcLockStore.builder(database).table(endpoint.table()).build();
				store.check();
				yield store;
			}
			case ETCD -> {
				ClientBuilder builder = (library == Library.RELEASE) ? Client.builder() : EtcdLockStore.clientBuilder();
				Client client = builder.endpoints("http://" + endpoint.address()).build();
				EtcdLockStore store = EtcdLockStore.builder(client).prefix("/" + endpoint.prefix() + "/").build();
				store.check();
				yield store;
			}
			case ZOOKEEPER -> {
				ZooKeeperLockStore store = ZooKeeperLockStore.builder(endpoint.address())
					.namespace(endpoint.prefix())
					.build();
				store.check();
				yield store;
			}
		};
	}

	@Override
	public boolean run(String key, Runnable section) {
		run(LockRequest.of(NAME, key), section);
		return true;
	}

	@Override
	public boolean runJob(String key, Runnable section) {
		return tryRun(LockRequest.of(NAME, key).withWaitTime(Duration.ZERO).withMinHold(Endpoint.MIN_HOLD), section);
	}

	@Override
	public void holdElsewhere(List<String> keys) {
		LockEngine other = LockEngine.builder().store(this.stores.get()).build();
		keys.forEach((key) -> other.acquire(LockRequest.of(NAME, key).withTtl(Duration.ofHours(1))));
	}

	@Override
	public void runFair(String key, Runnable section) {
		run(LockRequest.of(NAME, key).withFair(true), section);
	}

	private void run(LockRequest request, Runnable section) {
		Lease lease = this.engine.acquire(request);
		try (lease) {
			section.run();
		}
	}

	@Override
	public boolean tryRun(String key, FleetLock kind, Duration waitTime, Runnable section) {
		return tryRun(request(key, kind, waitTime), section);
	}

	@Override
	public boolean tryRunAll(List<String> keys, FleetLock kind, Duration waitTime, Runnable section) {
		if (keys.size() == 1) {
			return tryRun(keys.get(0), kind, waitTime, section);
		}
		MultiLease leases;
		try {
			leases = this.engine.acquireAll(keys.stream().map((key) -> request(key, kind, waitTime)).toList());
		}
		catch (LockNotAcquiredException ex) {
			return false;
		}
		try (leases) {
			section.run();
			return true;
		}
	}

	private static LockRequest request(String key, FleetLock kind, Duration waitTime) {
		return LockRequest.of(NAME, key)
			.withFair(kind == FleetLock.FAIR)
			.withPermits(kind.permits())
			.withWaitTime(waitTime);
	}

	private boolean tryRun(LockRequest request, Runnable section) {
		try (Lease lease = this.engine.tryAcquire(request).orElse(null)) {
			if (lease != null) {
				section.run();
			}
			return lease != null;
		}
	}

	@Override
	public void runWithBoth(String first, String second, Runnable section) {
		MultiLease leases = this.engine.acquireAll(List.of(LockRequest.of(NAME, first), LockRequest.of(NAME, second)));
		try (leases) {
			section.run();
		}
	}

	@Override
	public void awaitRelease(String key) {
		if (this.background) {
			awaitRelease(this.engine, key);
		}
	}

	/**
	 * Waits until the store no longer has the key.
	 */
	static void awaitRelease(LockInspector inspector, String key) {
		while (inspector.find(LockKey.of(NAME, key), null).isPresent()) {
			Thread.yield();
		}
	}

}
