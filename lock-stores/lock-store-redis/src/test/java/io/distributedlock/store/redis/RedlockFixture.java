package io.distributedlock.store.redis;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ExtendCommand;
import io.distributedlock.spi.ExtendReply;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.TestTimes;

import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Servers of a Redlock, stores on them, and short calls for tests.
 */
public final class RedlockFixture implements AutoCloseable {

	public static final Duration TTL = TestTimes.TTL;

	public static final Duration TIMEOUT = TestTimes.TIMEOUT;

	private final List<RedisServerProcess> servers;

	private final List<RedlockLockStore> stores = new ArrayList<>();

	public RedlockFixture(int servers) {
		this(IntStream.range(0, servers).mapToObj((i) -> RedisServerProcess.start()).toList());
	}

	public RedlockFixture(List<RedisServerProcess> servers) {
		this.servers = servers;
		servers.forEach(RedlockFixture::skipFirstPause);
	}

	/** Saves the half second for which the first store would wait for a new server. */
	private static void skipFirstPause(RedisServerProcess server) {
		Matcher runId = Pattern.compile("run_id:(\\w{12})").matcher(server.command("INFO", "server"));
		if (runId.find()) {
			server.command("SET", "lock:server", runId.group(1) + "0".repeat(12) + ",0,0");
		}
	}

	public static RedisConnectionFactory factory(String client, int port) {
		return client.equals("jedis") ? new JedisConnectionFactory(new RedisStandaloneConfiguration("127.0.0.1", port))
				: StoreFixture.lettuceFactory(port);
	}

	public List<RedisServerProcess> servers() {
		return this.servers;
	}

	public RedisServerProcess server(int index) {
		return this.servers.get(index);
	}

	public RedlockLockStore.Builder builder() {
		return builder("lettuce");
	}

	public RedlockLockStore.Builder builder(String client) {
		return RedlockLockStore.builder(this.servers.stream().map((server) -> factory(client, server.port())).toList())
			.commandTimeout(TIMEOUT)
			.nodeTimeout(TIMEOUT);
	}

	public RedlockLockStore connect() {
		return connect(builder());
	}

	public RedlockLockStore connect(RedlockLockStore.Builder builder) {
		RedlockLockStore store = builder.build();
		this.stores.add(store);
		return store;
	}

	public static AcquireCommand command(LockKey key, AttemptId attempt, int tokens) {
		return new AcquireCommand(key, attempt, TTL, tokens, false, TIMEOUT);
	}

	public static AcquireReply acquire(RedlockLockStore store, LockKey key, AttemptId attempt) {
		return StoreFixture.get(store.acquire(command(key, attempt, 1)));
	}

	/**
	 * Acquires a lock that nobody holds. A majority ends a command, so that a server
	 * which is a step behind may still have the last holder, or one that was refused
	 * elsewhere. So this asks again, as the engine does.
	 */
	public static Granted hold(RedlockLockStore store, LockKey key, AttemptId attempt) {
		return StoreFixture.acquireEventually(store, key, attempt);
	}

	public static ReleaseReply release(RedlockLockStore store, LockKey key, AttemptId attempt) {
		return release(store, key, attempt, Duration.ZERO);
	}

	public static ReleaseReply release(RedlockLockStore store, LockKey key, AttemptId attempt, Duration keepFor) {
		return StoreFixture.get(store.release(new ReleaseCommand(key, attempt, keepFor, TIMEOUT)));
	}

	public static RenewReply renew(RedlockLockStore store, LockKey key, AttemptId attempt) {
		return StoreFixture.get(store.renew(List.of(new RenewCommand(key, attempt, TTL, TIMEOUT)))).get(0);
	}

	public static ExtendReply extend(RedlockLockStore store, LockKey key, AttemptId attempt, int tokens) {
		return StoreFixture.get(store.extend(new ExtendCommand(key, attempt, TTL, tokens, TIMEOUT)));
	}

	public static void abandon(RedlockLockStore store, LockKey key, AttemptId attempt) {
		StoreFixture.get(store.abandon(new AbandonCommand(key, attempt, TIMEOUT)));
	}

	/**
	 * Returns how many attempts a store has still to take back, or some server to answer.
	 */
	public static int leftBehind(RedlockLockStore store) {
		return store.leftBehind();
	}

	/**
	 * Returns what a server has for a lock, empty if nothing.
	 */
	public String record(int server, LockKey key) {
		return server(server).command("GET", "lock:l:" + key.id());
	}

	/**
	 * Waits until all servers have a record of a lock. A majority ends a command, so that
	 * any of the others, and not only the last one, may get it after its answer.
	 */
	public void awaitEverywhere(LockKey key) {
		await().untilAsserted(() -> assertThat(IntStream.range(0, this.servers.size()))
			.allSatisfy((server) -> assertThat(record(server, key)).as("record on server " + server).isNotEmpty()));
	}

	public long mark(int server) {
		String mark = server(server).command("GET", "lock:mark");
		return mark.isEmpty() ? 0 : Long.parseLong(mark);
	}

	@Override
	public void close() {
		this.stores.forEach(RedlockLockStore::close);
		this.servers.forEach(RedisServerProcess::close);
	}

}
