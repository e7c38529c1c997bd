package io.distributedlock.store.redis.redlock;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;

import io.distributedlock.Lease;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.store.redis.RedlockFixture;
import io.distributedlock.store.redis.RedlockLockStore;

import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Instances that request the lock of a job at the same moment and do not wait, while only
 * a bare majority of the Redlock servers is running.
 */
final class SimultaneousJobs implements AutoCloseable {

	private final RedlockFixture redlock;

	private final List<LockEngine> instances = new ArrayList<>();

	private final ExecutorService schedulers = Executors.newCachedThreadPool();

	SimultaneousJobs(String client, int servers, int instances) {
		this.redlock = new RedlockFixture(servers);
		for (int i = 0; i < instances; i++) {
			List<RedisConnectionFactory> nodes = this.redlock.servers()
				.stream()
				.map((server) -> new RedisStandaloneConfiguration("127.0.0.1", server.port()))
				.<RedisConnectionFactory>map((server) -> client.equals("jedis") ? new JedisConnectionFactory(server)
						: new LettuceConnectionFactory(server))
				.toList();
			this.instances.add(LockEngine.builder()
				.store(RedlockLockStore.builder(nodes)
					.commandTimeout(RedlockFixture.TIMEOUT)
					.nodeTimeout(RedlockFixture.TIMEOUT)
					.build())
				.commandTimeout(RedlockFixture.TIMEOUT)
				.build());
		}
		IntStream.range(0, servers / 2).forEach((server) -> this.redlock.server(server).kill());
	}

	/** Returns the rounds in which no instance has acquired the lock. */
	int missedRounds(int rounds) throws Exception {
		int missed = 0;
		for (int round = 0; round < rounds; round++) {
			LockRequest job = LockRequest.of("job", round).withWaitTime(Duration.ZERO).withTtl(RedlockFixture.TTL);
			CyclicBarrier midnight = new CyclicBarrier(this.instances.size());
			List<Callable<Optional<Lease>>> calls = this.instances.stream()
				.<Callable<Optional<Lease>>>map((instance) -> () -> {
					midnight.await();
					return instance.tryAcquire(job.withOwner(LockOwner.create("scheduler")));
				})
				.toList();
			List<Lease> holders = new ArrayList<>();
			for (Future<Optional<Lease>> call : this.schedulers.invokeAll(calls)) {
				call.get().ifPresent(holders::add);
			}
			assertThat(holders).hasSizeLessThanOrEqualTo(1);
			missed += 1 - holders.size();
			holders.forEach(Lease::release);
		}
		return missed;
	}

	@Override
	public void close() {
		this.schedulers.shutdownNow();
		this.instances.forEach(LockEngine::close);
		this.redlock.close();
	}

}
