package io.distributedlock.store.redis;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AbandonCommand;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.QueueingLockStore.Successor;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.AbstractStoreFixture;

/**
 * A store with short calls for tests, and a memory of the signals it got.
 */
public final class StoreFixture extends AbstractStoreFixture<RedisLockStore> {

	private final List<Runnable> resources = new ArrayList<>();

	public StoreFixture(RedisLockStore store) {
		super(store);
	}

	public static StoreFixture lettuce(int port) {
		return of(lettuceFactory(port));
	}

	public static StoreFixture of(RedisConnectionFactory factory) {
		return new StoreFixture(builder(factory).build());
	}

	/**
	 * Connects a store that gives up a silent connection as soon as in an application.
	 */
	public static StoreFixture withDefaultTimeout(RedisConnectionFactory factory) {
		return new StoreFixture(RedisLockStore.builder(factory).instanceId(nextInstanceId()).build());
	}

	public static RedisLockStore.Builder builder(RedisConnectionFactory factory) {
		return RedisLockStore.builder(factory).instanceId(nextInstanceId()).commandTimeout(TIMEOUT);
	}

	/**
	 * Returns a builder whose user may not run {@code INFO}. The verification of the
	 * server and the restoration of records then cannot hide a fault in a script.
	 */
	public static RedisLockStore.Builder unguardedBuilder(RedisServerProcess redis) {
		redis.command("ACL", "SETUSER", "unguarded", "on", ">secret", "~*", "&*", "+@all", "-info");
		RedisStandaloneConfiguration configuration = new RedisStandaloneConfiguration("127.0.0.1", redis.port());
		configuration.setUsername("unguarded");
		configuration.setPassword("secret");
		return builder(new LettuceConnectionFactory(configuration));
	}

	public static LettuceConnectionFactory lettuceFactory(int port) {
		return new LettuceConnectionFactory(new RedisStandaloneConfiguration("127.0.0.1", port));
	}

	StoreFixture closing(Runnable resource) {
		this.resources.add(resource);
		return this;
	}

	/**
	 * Waits until signals arrive, so that entries are reserved for.
	 */
	public StoreFixture awaitSignals(String key) {
		AttemptId holder = AttemptId.random();
		LockKey probe = LockKey.of("probe-" + key, store().instanceId());
		org.awaitility.Awaitility.await().atMost(TTL.dividedBy(2)).until(() -> {
			AcquireReply first = get(store().acquire(command(probe, holder, 1, false)));
			AttemptId waiter = AttemptId.random();
			AcquireReply reply = get(store().acquireOrEnqueue(command(probe, waiter, 1, false)));
			get(store().abandon(new AbandonCommand(probe, waiter, TIMEOUT)));
			get(store().abandon(new AbandonCommand(probe, holder, TIMEOUT)));
			return first instanceof AcquireReply.Granted && reply instanceof AcquireReply.Refused refused
					&& refused.queued();
		});
		return this;
	}

	public static AcquireCommand command(LockKey key, AttemptId attempt, int tokens, boolean repeated) {
		return new AcquireCommand(key, attempt, TTL, tokens, repeated, TIMEOUT);
	}

	public ReleaseReply releaseAndEnqueue(LockKey key, AttemptId attempt, AttemptId successor, int tokens) {
		return get(store().releaseAndEnqueue(new ReleaseCommand(key, attempt, Duration.ZERO, TIMEOUT),
				new Successor(successor, TTL, tokens)));
	}

	@Override
	public void close() {
		super.close();
		for (Runnable resource : this.resources) {
			resource.run();
		}
	}

}
