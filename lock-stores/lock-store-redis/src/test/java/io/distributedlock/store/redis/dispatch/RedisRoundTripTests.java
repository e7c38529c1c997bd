package io.distributedlock.store.redis.dispatch;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.RoundTrips;
import io.distributedlock.testsupport.TcpProxy;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Tests for the number of round trips for which a caller waits (rule R8).
 */
@Tag("all")
class RedisRoundTripTests {

	private static final Duration LONG = Duration.ofSeconds(30);

	private static final Pattern SCRIPT_CALLS = Pattern.compile("cmdstat_evalsha:calls=(\\d+)");

	private final RedisServerProcess redis = RedisServerProcess.start();

	private final TcpProxy network = new TcpProxy(this.redis.port());

	@AfterEach
	void stop() {
		this.network.close();
		this.redis.close();
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void sixteenCommandsDoNotWaitForEachOthersRepliesAcrossANetwork(String client) {
		this.network.delayRequests(() -> Duration.ofMillis(1));
		try (RedisLockStore store = store(client)) {
			completeOneCycle(store);
			this.redis.command("CONFIG", "RESETSTAT");
			this.network.holdRepliesTo("concurrent");
			List<CompletionStage<AcquireReply>> replies = IntStream.range(0, 16)
				.mapToObj((i) -> acquire(store, LockKey.of("concurrent", i), AttemptId.random()))
				.toList();
			// A delayed call creates no record, because it must verify the server again.
			await().until(() -> scriptCalls() >= 16);
			assertThat(replies).noneMatch((reply) -> reply.toCompletableFuture().isDone());
			this.network.resume();
			assertThat(replies).allMatch((reply) -> StoreFixture.get(reply) instanceof AcquireReply.Granted);
		}
	}

	/** Loads the script, and leaves no lock whose checks would count as script calls. */
	private static void completeOneCycle(RedisLockStore store) {
		LockKey key = LockKey.of("first", 0);
		AttemptId attempt = AttemptId.random();
		StoreFixture.get(acquire(store, key, attempt));
		StoreFixture.get(store.release(new ReleaseCommand(key, attempt, Duration.ZERO, LONG)));
	}

	private int scriptCalls() {
		Matcher calls = SCRIPT_CALLS.matcher(this.redis.command("INFO", "commandstats"));
		return calls.find() ? Integer.parseInt(calls.group(1)) : 0;
	}

	@ParameterizedTest
	@ValueSource(strings = { "lettuce", "jedis" })
	void eachCommandOfAnUncontendedCycleTakesOneRoundTrip(String client) {
		try (RedisLockStore store = store(client)) {
			assertThat(RoundTrips.count(this.network, store, 1, false)).isEqualTo(new RoundTrips(1, 1, 1));
		}
	}

	private RedisLockStore store(String client) {
		RedisStandaloneConfiguration server = new RedisStandaloneConfiguration("127.0.0.1", this.network.port());
		return RedisLockStore
			.builder(client.equals("jedis") ? new JedisConnectionFactory(server) : new LettuceConnectionFactory(server))
			.commandTimeout(LONG)
			.build();
	}

	private static CompletionStage<AcquireReply> acquire(RedisLockStore store, LockKey key, AttemptId attempt) {
		return store.acquire(new AcquireCommand(key, attempt, LONG, 1, false, LONG));
	}

}
