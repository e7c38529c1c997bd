package io.distributedlock.store.redis.dispatch;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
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
			StoreFixture.get(acquire(store, "first", 0));
			// A command that is delayed for 200 ms, as while its connection is opened,
			// must
			// verify the server again, which takes a second round trip.
			assertThat(
					IntStream.range(0, 5).anyMatch((round) -> executesSixteenBeforeAReply(store, "concurrent" + round)))
				.isTrue();
		}
	}

	private boolean executesSixteenBeforeAReply(RedisLockStore store, String name) {
		this.network.holdRepliesTo(name);
		List<CompletionStage<AcquireReply>> replies = IntStream.range(0, 16)
			.mapToObj((i) -> acquire(store, name, i))
			.toList();
		long end = System.nanoTime() + Duration.ofSeconds(3).toNanos();
		String records = await().until(
				() -> this.redis.command("EVAL", "return #redis.call('KEYS', '*" + name + "*')", "0"),
				(count) -> count.equals(":16") || System.nanoTime() - end > 0);
		assertThat(replies).noneMatch((reply) -> reply.toCompletableFuture().isDone());
		this.network.resume();
		assertThat(replies).allMatch((reply) -> StoreFixture.get(reply) instanceof AcquireReply.Granted);
		return records.equals(":16");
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

	private static CompletionStage<AcquireReply> acquire(RedisLockStore store, String name, int id) {
		return store.acquire(new AcquireCommand(LockKey.of(name, id), AttemptId.random(), LONG, 1, false, LONG));
	}

}
