package io.distributedlock.store.redis.redlock;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

import io.distributedlock.Lease;
import io.distributedlock.LockKey;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.store.redis.RedlockFixture;
import io.distributedlock.store.redis.RedlockLockStore;
import org.slf4j.LoggerFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Instances that request the lock of a job at the same moment and do not wait, while
 * Redlock servers are down or slow.
 */
final class SimultaneousJobs implements AutoCloseable {

	private final RedlockFixture redlock;

	private final List<RedlockLockStore> stores = new ArrayList<>();

	private final List<LockEngine> instances = new ArrayList<>();

	private final List<List<DistantLink>> links = new ArrayList<>();

	private final ExecutorService schedulers = Executors.newCachedThreadPool();

	private final AtomicInteger rounds = new AtomicInteger();

	/**
	 * Starts the servers and the instances.
	 * @param timeout the command timeout, which is twice the node timeout
	 */
	SimultaneousJobs(String client, int servers, int instances, Duration timeout) {
		this.redlock = new RedlockFixture(servers);
		for (int i = 0; i < instances; i++) {
			List<DistantLink> own = this.redlock.servers().stream().map(DistantLink::new).toList();
			this.links.add(own);
			RedlockLockStore store = RedlockLockStore
				.builder(own.stream().map((link) -> RedlockFixture.factory(client, link.port())).toList())
				.commandTimeout(timeout)
				.nodeTimeout(timeout.dividedBy(2))
				.build();
			this.stores.add(store);
			this.instances.add(LockEngine.builder().store(store).commandTimeout(timeout).build());
		}
	}

	/**
	 * Loads the scripts and opens all connections to the last server. Each of these steps
	 * takes a second round trip, for which a slow server has no time.
	 */
	void warmUp() throws Exception {
		slowDownLastServer(Duration.ofMillis(30));
		missedRounds(32, 8);
		for (int batch = 0; batch < 25; batch++) {
			List<CompletableFuture<?>> calls = new ArrayList<>();
			for (RedlockLockStore store : this.stores) {
				IntStream.range(0, 24)
					.forEach((i) -> calls
						.add(store.inspect(LockKey.of("idle"), RedlockFixture.TIMEOUT).toCompletableFuture()));
			}
			CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new)).exceptionally((ex) -> null).join();
			// The calls do not wait for the last server, and the store does not report
			// its replies.
			Thread.sleep(100);
		}
		await().until(() -> this.stores.stream().allMatch((store) -> RedlockFixture.leftBehind(store) == 0));
	}

	/** Sets the distance of the last server from all instances. */
	void slowDownLastServer(Duration roundTrip) {
		this.links.forEach((own) -> own.get(own.size() - 1).delay(roundTrip.dividedBy(2), roundTrip.dividedBy(2)));
	}

	/** Kills the first servers. */
	void kill(int servers) {
		for (int server = 0; server < servers; server++) {
			this.redlock.server(server).kill();
			for (List<DistantLink> own : this.links) {
				own.get(server).close();
			}
		}
	}

	void delay(int instance, int server, Duration request, Duration reply) {
		this.links.get(instance).get(server).delay(request, reply);
	}

	/**
	 * Returns the rounds in which no instance has acquired the lock.
	 * @param concurrency how many rounds run at a time, each on a separate key
	 */
	int missedRounds(int rounds, int concurrency) throws Exception {
		int end = this.rounds.get() + rounds;
		Callable<Integer> series = () -> {
			int missed = 0;
			for (int round = this.rounds.getAndIncrement(); round < end; round = this.rounds.getAndIncrement()) {
				missed += 1 - holders(round);
			}
			return missed;
		};
		int missed = 0;
		for (Future<Integer> each : this.schedulers
			.invokeAll(IntStream.range(0, concurrency).mapToObj((i) -> series).toList())) {
			missed += each.get();
		}
		return missed;
	}

	private int holders(int round) throws Exception {
		LockRequest job = LockRequest.of("job", round).withWaitTime(Duration.ZERO).withTtl(RedlockFixture.TTL);
		CyclicBarrier midnight = new CyclicBarrier(this.instances.size());
		List<Callable<Optional<Lease>>> calls = this.instances.stream()
			.<Callable<Optional<Lease>>>map((instance) -> () -> {
				midnight.await();
				return tryAcquire(instance, job);
			})
			.toList();
		List<Lease> holders = new ArrayList<>();
		for (Future<Optional<Lease>> call : this.schedulers.invokeAll(calls)) {
			call.get().ifPresent(holders::add);
		}
		assertThat(holders).hasSizeLessThanOrEqualTo(1);
		holders.forEach(Lease::release);
		return holders.size();
	}

	private static Optional<Lease> tryAcquire(LockEngine instance, LockRequest job) {
		try {
			return instance.tryAcquire(job.withOwner(LockOwner.create("scheduler")));
		}
		catch (LockStoreException ex) {
			LoggerFactory.getLogger(SimultaneousJobs.class).warn("A call has failed: {}", ex.getMessage());
			return Optional.empty();
		}
	}

	@Override
	public void close() {
		this.schedulers.shutdownNow();
		this.instances.forEach(LockEngine::close);
		this.links.forEach((own) -> own.forEach(DistantLink::close));
		this.redlock.close();
	}

}
