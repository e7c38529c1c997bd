package io.distributedlock.benchmarks.client;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;

import org.redisson.Redisson;
import org.redisson.api.RPermitExpirableSemaphore;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/**
 * Redisson with its default settings. A lock has no lease time, so the watchdog renews
 * it.
 */
final class RedissonLocks implements LockClient {

	private final RedissonClient redisson;

	private final String prefix;

	private final Map<String, RPermitExpirableSemaphore> semaphores = new ConcurrentHashMap<>();

	RedissonLocks(Endpoint endpoint) {
		this(endpoint, new Config());
	}

	RedissonLocks(RedissonClient redisson, String prefix) {
		this.redisson = redisson;
		this.prefix = prefix;
	}

	private RedissonLocks(Endpoint endpoint, Config config) {
		config.useSingleServer().setAddress("redis://" + endpoint.address());
		this.redisson = Redisson.create(config);
		this.prefix = endpoint.prefix() + ":";
	}

	/**
	 * Creates an instance with fewer threads and idle connections. With the defaults, a
	 * hundred clients would have thousands of each in one JVM.
	 */
	static FleetInstance forFleet(Endpoint endpoint) {
		Config config = new Config().setNettyThreads(2).setThreads(2);
		config.useSingleServer().setConnectionMinimumIdleSize(8);
		RedissonLocks locks = new RedissonLocks(endpoint, config);
		return (key, kind, waitTime, section) -> switch (kind) {
			case ORDINARY -> PeerClients.tryRun(locks.lock(key), waitTime, section);
			case FAIR -> PeerClients.tryRun(locks.fairLock(key), waitTime, section);
			case SEMAPHORE, LARGE_SEMAPHORE -> locks.tryRunWithPermit(key, kind.permits(), waitTime, section);
		};
	}

	private boolean tryRunWithPermit(String key, int permits, Duration waitTime, Runnable section)
			throws InterruptedException {
		RPermitExpirableSemaphore semaphore = this.semaphores.computeIfAbsent(key, (absent) -> {
			RPermitExpirableSemaphore created = this.redisson.getPermitExpirableSemaphore(this.prefix + key);
			created.trySetPermits(permits);
			return created;
		});
		String permit = semaphore.tryAcquire(waitTime.toMillis(), 30_000, TimeUnit.MILLISECONDS);
		if (permit != null) {
			section.run();
			semaphore.release(permit);
		}
		return permit != null;
	}

	private Lock fairLock(String key) {
		return this.redisson.getFairLock(this.prefix + key);
	}

	Lock lock(Object key) {
		return this.redisson.getLock(this.prefix + key);
	}

	@Override
	public boolean run(String key, Runnable section) {
		return PeerClients.run(lock(key), section);
	}

	@Override
	public void runFair(String key, Runnable section) {
		PeerClients.run(fairLock(key), section);
	}

	@Override
	public void runWithBoth(String first, String second, Runnable section) {
		PeerClients.run(this.redisson.getMultiLock(this.redisson.getLock(this.prefix + first),
				this.redisson.getLock(this.prefix + second)), section);
	}

}
