package io.distributedlock.store.redis.redlock;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;

import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockNotAcquiredException;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.store.redis.RedlockFixture;
import io.distributedlock.store.redis.RedlockLockStore;
import io.distributedlock.store.redis.StoreFixture;

import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;

import static org.awaitility.Awaitility.await;

/**
 * One instance holds locks while each Redlock server is killed and restarted without its
 * data. It acquires some locks beforehand and more while each server is down. A second
 * instance keeps trying to acquire them.
 */
final class RollingRestart implements AutoCloseable {

	private final RedlockFixture redlock;

	private final LockEngine holder;

	private final LockEngine competitor;

	private final Duration ttl;

	private final List<Lease> leases = new ArrayList<>();

	private final Set<LockKey> takenOver = new HashSet<>();

	private int next;

	RollingRestart(String client, int servers, Duration ttl) {
		this.redlock = new RedlockFixture(servers);
		this.holder = engine(client);
		this.competitor = engine(client);
		this.ttl = ttl;
	}

	private LockEngine engine(String client) {
		RedlockLockStore store = RedlockLockStore
			.builder(this.redlock.servers()
				.stream()
				.map((server) -> client.equals("lettuce") ? StoreFixture.lettuceFactory(server.port())
						: new JedisConnectionFactory(new RedisStandaloneConfiguration("127.0.0.1", server.port())))
				.toList())
			.build();
		return LockEngine.builder().store(store).build();
	}

	/**
	 * Restarts the servers.
	 * @param locks how many locks are acquired beforehand, and while each server is down
	 * @param down how long a server stays down
	 * @param up how long a server runs before the next one is killed
	 * @param hurry whether to continue as soon as all servers have all records
	 */
	Result run(int locks, Duration down, Duration up, boolean hurry) {
		acquire(locks);
		competeFor(up, () -> hurry && isReplicated());
		this.redlock.servers().forEach((server) -> {
			server.kill();
			acquire(locks);
			competeFor(down, () -> false);
			server.restart();
			competeFor(up, () -> hurry && isReplicated());
		});
		long lost = this.leases.stream().filter((lease) -> !lease.isHeld() || !lease.release()).count();
		return new Result(this.leases.size(), lost, this.takenOver.size());
	}

	private void acquire(int locks) {
		for (int i = 0; i < locks; i++) {
			this.leases.add(this.holder.acquire(LockRequest.of("stock", this.leases.size())
				.withTtl(this.ttl)
				.withWaitTime(Duration.ofSeconds(30))));
		}
	}

	private boolean isReplicated() {
		for (int server = 0; server < this.redlock.servers().size(); server++) {
			for (Lease lease : this.leases) {
				if (!this.redlock.record(server, lease.key()).contains("%016d".formatted(lease.fencingToken()))) {
					return false;
				}
			}
		}
		return true;
	}

	private void competeFor(Duration time, BooleanSupplier done) {
		long end = System.nanoTime() + time.toNanos();
		await().pollInSameThread().pollInterval(Duration.ofMillis(50)).atMost(time.plusMinutes(1)).until(() -> {
			compete();
			return System.nanoTime() - end >= 0 || done.getAsBoolean();
		});
	}

	private void compete() {
		LockRequest request = LockRequest.of("stock", this.next++ % this.leases.size()).withWaitTime(Duration.ZERO);
		try (Lease lease = this.competitor.acquire(request)) {
			this.takenOver.add(lease.key());
		}
		catch (LockNotAcquiredException | LockStoreException ex) {
			// Only a successful acquisition is of interest.
		}
	}

	@Override
	public void close() {
		this.holder.close();
		this.competitor.close();
		this.redlock.close();
	}

	/**
	 * The outcome of a run.
	 *
	 * @param held the locks that the first instance acquired
	 * @param lost those that it no longer held at the end
	 * @param takenOver those that the second instance acquired
	 */
	record Result(int held, long lost, int takenOver) {
	}

}
