package io.distributedlock.store.redis.redlock;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.options.StoreOptions;
import io.distributedlock.store.redis.RedlockFixture;
import io.distributedlock.store.redis.RedlockLockStore;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.operation.HolderRecord;
import io.distributedlock.store.redis.operation.RestoreOperation;
import io.distributedlock.test.contract.Seeds;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Rule R15: a renewal restores missing records, but never a lock that has ended.
 */
@Tag("gate")
class RedlockRestoreRaceTests {

	private static final LockKey KEY = LockKey.of("stock", 42);

	/** Also the pause of a restoration, during which the tests intervene. */
	private static final Duration NODE_TIMEOUT = Duration.ofMillis(1500);

	/** Longer than any test, so that no record disappears by expiry. */
	private static final Duration TTL = Duration.ofMinutes(5);

	private final AttemptId holder = AttemptId.random();

	private final RedlockFixture redlock = new RedlockFixture(3);

	private final RedlockLockStore store = connect();

	private RedlockLockStore connect() {
		return this.redlock.connect(this.redlock.builder().nodeTimeout(NODE_TIMEOUT));
	}

	@AfterEach
	void stop() {
		this.redlock.close();
	}

	@Test
	void renewalRestoresTheRecordAndTheMark() {
		// Ahead of the clock, so that only the mark keeps tokens from falling.
		long future = System.currentTimeMillis() * 1000 + 3_600_000_000L;
		this.redlock.servers().forEach((server) -> server.command("SET", "lock:mark", String.valueOf(future)));
		Granted granted = holdEverywhere(KEY, this.holder);
		String record = this.redlock.record(0, KEY);
		for (int server = 0; server < 3; server++) {
			this.redlock.server(server).command("FLUSHALL");
			assertThat(renew(KEY, this.holder)).isEqualTo(RenewReply.RENEWED);
			awaitRecord(server, record);
			assertThat(this.redlock.mark(server)).isEqualTo(granted.firstToken());
			assertThat(Long.parseLong(this.redlock.server(server).command("PTTL", "lock:l:" + KEY.id()).substring(1)))
				.isBetween(TTL.toMillis() / 2, TTL.toMillis());
		}
		assertThat(RedlockFixture.release(this.store, KEY, this.holder)).isEqualTo(new ReleaseReply.Released(false));
		assertThat(RedlockFixture.hold(connect(), KEY, AttemptId.random()).firstToken())
			.isGreaterThan(granted.firstToken());
	}

	@Test
	void serverThatIsBeingRestoredDoesNotCount() {
		beginRestoration();
		forget(1, KEY);
		awaitIdle();
		assertThat(this.redlock.record(0, KEY)).doesNotContain(this.holder.toString());
		assertThat(renew(KEY, this.holder)).isEqualTo(RenewReply.NOT_OWNER);
		awaitFree();
	}

	@Test
	void releaseDuringARestorationLeavesNothingBehind() {
		beginRestoration();
		assertThat(RedlockFixture.release(this.store, KEY, this.holder)).isEqualTo(new ReleaseReply.Released(false));
		awaitIdle();
		awaitFree();
	}

	@Test
	void forcedReleaseDuringARestorationIsFinal() {
		RedlockLockStore operator = connect();
		Granted granted = beginRestoration();
		assertThat(StoreFixture.get(operator.forceRelease(KEY, granted.firstToken(), RedlockFixture.TIMEOUT))).isTrue();
		awaitIdle();
		awaitFree();
		assertThat(renew(KEY, this.holder)).isEqualTo(RenewReply.NOT_OWNER);
	}

	@Test
	void recordOfAnotherAttemptIsNotOverwritten() {
		holdEverywhere(KEY, this.holder);
		String other = occupy(0, AttemptId.random());
		assertThat(renew(KEY, this.holder)).isEqualTo(RenewReply.RENEWED);
		await().during(NODE_TIMEOUT.plusMillis(500)).until(() -> this.redlock.record(0, KEY).equals(other));
	}

	@Test
	void lateReplacementRequiresItsOwnPlaceholder() {
		AttemptId placeholder = AttemptId.random();
		try (RedlockNode node = new RedlockNode(StoreFixture.lettuceFactory(this.redlock.server(0).port()),
				new RedlockSettings("redlock", "lock:", NODE_TIMEOUT, StoreOptions.defaults()))) {
			node.connect((info) -> {
			});
			assertThat(replace(node, placeholder)).isFalse();
			assertThat(this.redlock.record(0, KEY)).isEmpty();
			String other = occupy(0, AttemptId.random());
			assertThat(replace(node, placeholder)).isFalse();
			assertThat(this.redlock.record(0, KEY)).isEqualTo(other);
			occupy(0, placeholder);
			assertThat(replace(node, placeholder)).isTrue();
			assertThat(this.redlock.record(0, KEY)).contains(this.holder.toString());
		}
	}

	private boolean replace(RedlockNode node, AttemptId placeholder) {
		long deadline = System.nanoTime() + Duration.ofSeconds(10).toNanos();
		HolderRecord record = new HolderRecord(this.holder, "0".repeat(32) + "instance");
		return node
			.sendTogether(List.of(KEY), deadline,
					(context, key) -> new RestoreOperation(context, key, placeholder, record, TTL, deadline))
			.get(0)
			.join();
	}

	/**
	 * Random data loss, forced releases and competing acquisitions meet restorations in
	 * all their steps.
	 */
	@ParameterizedTest
	@ValueSource(longs = { 1, 2 })
	@Tag("long")
	void lockThatHasEndedIsNeverRenewed(long seed) throws InterruptedException {
		Random random = new Random(Seeds.fixed(seed));
		RedlockLockStore other = connect();
		List<RenewCommand> locks = new ArrayList<>();
		List<Long> tokens = new ArrayList<>();
		for (int i = 0; i < 100; i++) {
			RenewCommand lock = new RenewCommand(LockKey.of("stock", i), AttemptId.random(), TTL, NODE_TIMEOUT);
			tokens.add(holdEverywhere(lock.key(), lock.attempt()).firstToken());
			locks.add(lock);
		}
		Set<Integer> ended = new HashSet<>();
		for (int round = 0; round < 40; round++) {
			for (int step = 0; step < 8; step++) {
				int index = random.nextInt(locks.size());
				if (disturb(random, other, locks.get(index).key(), tokens.get(index))) {
					ended.add(index);
				}
			}
			List<RenewReply> replies = StoreFixture.get(this.store.renew(locks));
			assertThat(ended).noneMatch((index) -> replies.get(index) instanceof RenewReply.Renewed);
			// The next round meets the restorations at a random stage.
			Thread.sleep(random.nextInt(1, 150));
		}
		assertThat(ended).isNotEmpty().hasSizeLessThan(locks.size());
	}

	/**
	 * Returns whether the holder has lost the lock for certain.
	 */
	private boolean disturb(Random random, RedlockLockStore other, LockKey key, long token) {
		int action = random.nextInt(10);
		if (action < 6) {
			forget(action % 3, key);
			return false;
		}
		if (action == 6) {
			return other.forceRelease(key, token, NODE_TIMEOUT)
				.toCompletableFuture()
				.exceptionally((unknown) -> false)
				.join();
		}
		AttemptId attempt = AttemptId.random();
		boolean acquired = other.acquire(RedlockFixture.command(key, attempt, 1))
			.handle((reply, unknown) -> reply instanceof Granted)
			.toCompletableFuture()
			.join();
		RedlockFixture.abandon(other, key, attempt);
		return acquired;
	}

	/**
	 * Returns during the pause of a restoration on the first server.
	 */
	private Granted beginRestoration() {
		Granted granted = holdEverywhere(KEY, this.holder);
		forget(0, KEY);
		assertThat(renew(KEY, this.holder)).isEqualTo(RenewReply.RENEWED);
		await().pollInterval(Duration.ofMillis(2)).until(() -> !this.redlock.record(0, KEY).isEmpty());
		return granted;
	}

	private Granted holdEverywhere(LockKey key, AttemptId attempt) {
		Granted granted = (Granted) StoreFixture
			.get(this.store.acquire(new AcquireCommand(key, attempt, TTL, 1, false, Duration.ofSeconds(5))));
		String token = "%016d".formatted(granted.firstToken());
		await().pollInterval(Duration.ofMillis(1))
			.until(() -> IntStream.range(0, 3).allMatch((server) -> this.redlock.record(server, key).contains(token)));
		return granted;
	}

	private RenewReply renew(LockKey key, AttemptId attempt) {
		return StoreFixture.get(this.store.renew(List.of(new RenewCommand(key, attempt, TTL, NODE_TIMEOUT)))).get(0);
	}

	private void forget(int server, LockKey key) {
		this.redlock.server(server).command("DEL", "lock:l:" + key.id());
	}

	private String occupy(int server, AttemptId attempt) {
		String record = "1h" + attempt + "0".repeat(32) + "other";
		this.redlock.server(server).command("SET", "lock:l:" + KEY.id(), record, "PX", String.valueOf(TTL.toMillis()));
		return record;
	}

	private void awaitRecord(int server, String record) {
		await().untilAsserted(() -> assertThat(this.redlock.record(server, KEY)).isEqualTo(record));
	}

	private void awaitIdle() {
		await().until(() -> RedlockFixture.leftBehind(this.store) == 0);
	}

	private void awaitFree() {
		IntStream.range(0, 3).forEach((server) -> awaitRecord(server, ""));
	}

}
