package io.distributedlock.store.redis.recovery;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.UUID;

import io.distributedlock.Lease;
import io.distributedlock.LockMode;
import io.distributedlock.LockOwner;
import io.distributedlock.LockRequest;
import io.distributedlock.LockStoreException;
import io.distributedlock.engine.LockEngine;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.server.RedisGroup;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.TcpProxy;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The servers of one test, and its application instances, which have default settings.
 */
final class Deployment implements AutoCloseable {

	static final LockRequest EXCLUSIVE = request("exclusive");

	/** Each kind of lease. Together, the permits fill their semaphore. */
	private static final List<LockRequest> KINDS = List.of(EXCLUSIVE, request("fair").withFair(true),
			request("read").withMode(LockMode.READ), request("permits").withPermits(2),
			request("permits").withPermits(2));

	private final Deque<AutoCloseable> resources = new ArrayDeque<>();

	static LockRequest request(String name) {
		return LockRequest.of(name, 7).withWaitTime(Duration.ZERO);
	}

	static ConditionFactory eventually() {
		return Awaitility.await()
			.atMost(Duration.ofSeconds(20))
			.pollInSameThread()
			.pollDelay(Duration.ZERO)
			.pollInterval(Duration.ofMillis(20))
			.ignoreExceptionsInstanceOf(LockStoreException.class);
	}

	<T extends AutoCloseable> T add(T resource) {
		this.resources.push(resource);
		return resource;
	}

	RedisServerProcess server(String... options) {
		List<String> all = new ArrayList<>(List.of("--repl-diskless-sync-delay", "0"));
		all.addAll(List.of(options));
		return add(RedisServerProcess.start(all.toArray(String[]::new)));
	}

	TcpProxy linkTo(RedisServerProcess server) {
		return add(new TcpProxy(server.port()));
	}

	/** Starts a replica whose link to the primary can stall. */
	Replica replicaOf(RedisServerProcess primary, int number) {
		TcpProxy link = linkTo(primary);
		RedisServerProcess replica = server("--replicaof", "127.0.0.1 " + link.port());
		Awaitility.await().until(() -> primary.command("INFO", "replication").contains("slave" + (number - 1)));
		primary.command("DEL", "marker");
		primary.command("SET", "marker", "1");
		RedisGroup.awaitFollowers(primary, number);
		return new Replica(replica, link);
	}

	LockEngine instance(String client, int port) {
		RedisStandaloneConfiguration server = new RedisStandaloneConfiguration("127.0.0.1", port);
		return instance(
				client.equals("jedis") ? new JedisConnectionFactory(server) : new LettuceConnectionFactory(server));
	}

	LockEngine instance(RedisConnectionFactory connections) {
		RedisLockStore store = add(RedisLockStore.builder(connections).build());
		LockEngine engine = add(LockEngine.builder().store(store).build());
		engine.start();
		lockEventually(engine);
		return engine;
	}

	/** Waits until an instance can acquire locks, and returns a fencing token. */
	static long lockEventually(LockEngine instance) {
		return eventually().until(() -> lockOnce(instance), (token) -> token > 0);
	}

	static long lockOnce(LockEngine instance) {
		return instance.execute(request(UUID.randomUUID().toString()), Lease::fencingToken);
	}

	static Lease hold(LockEngine instance, LockRequest request) {
		return instance.acquire(request.withOwner(LockOwner.create("test")));
	}

	static List<Lease> holdEachKind(LockEngine instance) {
		return KINDS.stream().map((request) -> hold(instance, request)).toList();
	}

	/** Returns the first definite reply, and releases the lock if it was acquired. */
	static boolean acquires(LockEngine instance, LockRequest request) {
		return eventually().until(() -> instance.tryAcquire(request).map(Lease::release).isPresent(), (any) -> true);
	}

	/** Asserts that the leases exclude a rival until they are released. */
	static void assertExcludeUntilReleased(List<Lease> leases, LockEngine rival) {
		List<LockRequest> conflicting = KINDS.stream().map((request) -> request.withMode(LockMode.WRITE)).toList();
		assertThat(conflicting).as("second holders").noneMatch((request) -> acquires(rival, request));
		assertThat(leases).allMatch(Lease::isHeld).allMatch(Lease::release);
		eventually().until(() -> conflicting.stream().allMatch((request) -> acquires(rival, request)));
	}

	@Override
	public void close() {
		while (!this.resources.isEmpty()) {
			try {
				this.resources.pop().close();
			}
			catch (Exception ex) {
				throw new IllegalStateException(ex);
			}
		}
	}

	record Replica(RedisServerProcess server, TcpProxy link) {

		/** Replaces a primary behind an address. */
		void replace(RedisServerProcess primary, TcpProxy address) {
			primary.kill();
			this.server.command("REPLICAOF", "NO", "ONE");
			address.redirectTo(this.server.port());
			address.disconnect();
			address.restore();
		}

	}

}
