package io.distributedlock.store.redis.operation;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockInspector.StoredLock.State;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.Share;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.RedisLockStore;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.server.RedisServerProcess;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Tests the scripts for fair locks, reservations and abandoned attempts. The mutation
 * tests run this class for each fault, so slow tests come last.
 */
@Tag("gate")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class QueueScriptTests {

	private static final Duration TTL = StoreFixture.TTL;

	private static final Duration TIMEOUT = StoreFixture.TIMEOUT;

	private static final LockKey KEY = LockKey.of("stock");

	private static final String RECORD = "lock:l:stock";

	private static final String QUEUE = "lock:q:stock";

	private static final String ENTRIES = "lock:e:stock";

	private static final String MARK = "lock:mark";

	private static final int LAST = Integer.MAX_VALUE;

	@AutoClose
	private static RedisServerProcess redis;

	@AutoClose
	private static StoreFixture one;

	@AutoClose
	private static StoreFixture two;

	/** Receives no signals, so its callers do not join the queue. */
	@AutoClose
	private static RedisLockStore polling;

	private final AttemptId first = AttemptId.random();

	private final AttemptId second = AttemptId.random();

	private final AttemptId third = AttemptId.random();

	@BeforeAll
	static void start() {
		redis = RedisServerProcess.start();
		one = new StoreFixture(connect());
		two = new StoreFixture(connect());
		polling = connect();
		one.awaitSignals("one");
		two.awaitSignals("two");
	}

	private static RedisLockStore connect() {
		return StoreFixture.unguardedBuilder(redis).reservation(TTL.dividedBy(3)).queueEntryTtl(TTL).build();
	}

	@AfterEach
	void reset() {
		redis.command("CLIENT", "UNPAUSE");
		redis.command("CONFIG", "SET", "maxmemory", "0");
		redis.command("FLUSHALL");
	}

	@Test
	void fairLockHasOneHolderAndPassesInOrderWithIncreasingTokens() {
		long mark = (System.currentTimeMillis() + Duration.ofHours(1).toMillis()) * 1000;
		redis.command("SET", MARK, String.valueOf(mark));
		List<AcquireReply> replies = fair(one.store(), this.first, this.second);
		assertThat(replies.get(0)).isEqualTo(new Granted(mark + 1, 1));
		assertRefused(replies.get(1), true);
		assertHolder(this.first);
		assertRefused(fair(two.store(), this.third).get(0), true);
		assertThat(release(two, this.third)).isInstanceOf(ReleaseReply.NotOwner.class);
		assertThat(release(one, this.first)).isEqualTo(new ReleaseReply.Passed(this.second, mark + 2));
		assertHolder(this.second);
		assertThat(release(one, this.second)).isEqualTo(new ReleaseReply.Released(true));
		assertThat(release(two, this.third)).as("a reservation").isInstanceOf(ReleaseReply.NotOwner.class);
		assertThat(fair(two.store(), this.third)).containsExactly(new Granted(mark + 3, 1));
		assertHolder(this.third);
		assertThat(release(two, this.third)).isEqualTo(new ReleaseReply.Released(false));
		assertThat(release(two, this.third)).isInstanceOf(ReleaseReply.NotOwner.class);
		assertThat(redis.command("KEYS", "*")).isEqualTo(MARK);
	}

	@Test
	void duplicateFairAcquisitionReturnsTheSameTokenAndNeverShortensTheTtl() {
		List<AcquireReply> replies = fair(one.store(), this.first);
		redis.command("PEXPIRE", RECORD, "10000");
		assertThat(fair(one.store(), this.first)).isEqualTo(replies);
		assertHolder(this.first);
		one.renew(KEY, this.first, TTL.multipliedBy(10));
		fair(one.store(), this.first);
		assertThat(stored().remaining()).isGreaterThan(TTL);
	}

	@Test
	void ordinaryReleaseReservesTheLockForAFairWaiter() {
		for (AttemptId[] callers : new AttemptId[][] { { this.second }, { this.first, this.second } }) {
			redis.command("FLUSHALL");
			one.acquire(KEY, this.first);
			fair(one.store(), callers);
			assertThat(one.release(KEY, this.first)).isEqualTo(new ReleaseReply.Released(true));
			assertThat(stored().state()).isEqualTo(State.RESERVED);
			assertThat(stored().instance()).isEqualTo(one.store().instanceId());
		}
	}

	@Test
	void callerThatIsNotQueuedLeavesTheRecordUnchanged() {
		one.acquire(KEY, this.first);
		String record = redis.command("GET", RECORD);
		assertRefused(fair(polling, this.second).get(0), false);
		fair(one.store(), this.first);
		assertThat(redis.command("GET", RECORD)).isEqualTo(record);
		assertThat(redis.command("EXISTS", QUEUE)).isEqualTo(":0");
		one.release(KEY, this.first);
		assertThat(fair(polling, this.second, this.third)).filteredOn(Granted.class::isInstance).hasSize(1);
		assertHolder(this.second);
	}

	@Test
	void keptKeyAndReadLockExcludeAFairCaller() {
		one.acquire(KEY, this.first);
		one.release(KEY, this.first, TTL);
		assertRefused(fair(one.store(), this.first).get(0), true);
		one.abandon(KEY, this.first);
		assertThat(stored().state()).isEqualTo(State.COOLING);
		redis.command("DEL", RECORD);
		share(one, this.first, Share.READERS);
		assertRefused(fair(one.store(), this.second).get(0), true);
	}

	@Test
	void expiredLockIsReservedForTheFirstWaiterWhoeverAsks() {
		one.acquire(KEY, this.first);
		two.enqueue(KEY, this.second);
		redis.command("DEL", RECORD);
		// The entry of an ordinary waiter is no fair request, even with the same id.
		assertRefused(fair(two.store(), this.second).get(0), true);
		assertThat(stored().state()).isEqualTo(State.RESERVED);
		redis.command("DEL", RECORD);
		assertRefused(fair(one.store(), this.third).get(0), true);
		assertThat(fair(two.store(), this.second)).singleElement().isInstanceOf(Granted.class);
	}

	@Test
	void fairReleaseOnlyReservesForAnOrdinaryWaiterOfItsInstance() {
		fair(one.store(), this.first);
		one.enqueue(KEY, this.second);
		assertThat(release(one, this.first)).isEqualTo(new ReleaseReply.Released(true));
		await().until(() -> one.reserved().contains(this.second));
	}

	@Test
	void releaseReservesAnExclusiveLockForOnlyOneWaiter() {
		one.acquire(KEY, this.first);
		two.enqueue(KEY, this.second);
		one.enqueue(KEY, this.third);
		one.release(KEY, this.first);
		assertThat(stored().queue()).hasSize(1);
	}

	@Test
	void exchangeSkipsTheEntryOfItsOwnInstance() {
		one.acquire(KEY, this.first);
		one.enqueue(KEY, this.second);
		assertThat(one.releaseAndEnqueue(KEY, this.first, this.third, 1)).isInstanceOf(ReleaseReply.Succeeded.class);
	}

	@Test
	void fairAcquisitionWhoseWriteFailsIsNotGranted() {
		AcquireCommand command = new AcquireCommand(KEY, this.first, Duration.ofMillis(Long.MAX_VALUE), 1, false,
				TIMEOUT);
		assertFails(() -> StoreFixture.get(polling.acquireInOrder(List.of(command))), "invalid expire time");
	}

	@Test
	void waitersThatHaveExpiredOrCannotBeSignalledAreSkipped() {
		fair(one.store(), this.first);
		queueUnusableWaiters();
		assertThat(release(one, this.first)).isEqualTo(new ReleaseReply.Released(false));
		assertThat(redis.command("KEYS", "*")).isEqualTo(MARK);
		queueUnusableWaiters();
		assertRefused(fair(polling, this.second).get(0), false);
		assertThat(fair(polling, this.second)).singleElement().isInstanceOf(Granted.class);
	}

	@Test
	void repeatedRequestRefreshesItsEntriesAndKeepsTheirOrder() {
		two.acquire(KEY, this.third);
		fair(one.store(), this.first, this.second);
		String member = "=" + this.first + one.store().instanceId();
		redis.command("HSET", ENTRIES, member, "1s" + this.first + "1");
		List.of(QUEUE, ENTRIES).forEach((key) -> redis.command("PEXPIRE", key, "10000"));
		fair(one.store(), this.second, this.first).forEach((reply) -> assertRefused(reply, true));
		assertThat(List.of(QUEUE, ENTRIES))
			.allMatch((key) -> Long.parseLong(redis.command("PTTL", key).substring(1)) > TTL.toMillis());
		two.release(KEY, this.third);
		assertThat(fair(one.store(), this.first)).singleElement().isInstanceOf(Granted.class);
	}

	@Test
	void abandonedAttemptLosesOnlyItsOwnLockReservationOrEntry() {
		one.abandon(KEY, this.first);
		one.acquire(KEY, this.first);
		two.enqueue(KEY, this.second);
		two.abandon(KEY, this.third);
		assertHolder(this.first);
		one.abandon(KEY, this.first);
		assertThat(stored().state()).isEqualTo(State.RESERVED);
		one.enqueue(KEY, this.first);
		fair(one.store(), this.third);
		one.abandon(KEY, this.first);
		one.abandon(KEY, this.third);
		assertThat(redis.command("EXISTS", QUEUE, ENTRIES)).isEqualTo(":0");
		two.abandon(KEY, this.second);
		assertThat(redis.command("EXISTS", RECORD)).isEqualTo(":0");
	}

	@Test
	void readersBehindAnAbandonedWriterAreAdmitted() {
		share(one, this.first, Share.READERS);
		one.enqueue(KEY, this.second);
		assertRefused(share(two, this.third, Share.READERS), true);
		one.abandon(KEY, this.second);
		await().until(() -> two.reserved().contains(this.third));
		assertThat(one.acquire(KEY, this.second)).isInstanceOf(Refused.class);
	}

	@Test
	void releaseReservesTheLockForAllWaitersThatCanShareIt() {
		for (Share share : List.of(Share.READERS, new Share.Permits(2))) {
			redis.command("FLUSHALL");
			one.acquire(KEY, this.first);
			share(one, this.second, share);
			share(two, this.third, share);
			one.release(KEY, this.first);
			assertThat(stored().shares()).extracting("state").containsExactly(State.RESERVED, State.RESERVED);
			assertThat(one.acquire(KEY, this.first)).isInstanceOf(Refused.class);
		}
	}

	@Test
	void fullServerLetsAFairCallerClaimItsReservation() {
		one.acquire(KEY, this.first);
		fair(two.store(), this.second);
		one.release(KEY, this.first);
		redis.command("CONFIG", "SET", "maxmemory", "1");
		assertThat(fair(two.store(), this.second)).singleElement().isInstanceOf(Granted.class);
		redis.command("DEL", RECORD);
		assertFails(() -> fair(one.store(), this.third), "maxmemory");
	}

	@Test
	void unusableMarkGrantsNoFairLock() {
		fair(one.store(), this.first, this.second);
		redis.command("SET", MARK, "x");
		assertFails(() -> release(one, this.first), MARK);
		fair(one.store(), this.second);
		one.release(KEY, this.first);
		assertFails(() -> fair(one.store(), this.second), MARK);
		redis.command("DEL", RECORD);
		assertFails(() -> fair(one.store(), this.second), MARK);
	}

	@Test
	void unusableRecordOrQueueIsAnError() {
		redis.command("SET", RECORD, "2h" + this.first + "1".repeat(32) + "instance");
		commands().forEach((command) -> assertFails(command, "newer version"));
		for (String key : List.of(QUEUE, ENTRIES)) {
			for (ThrowingCallable command : commands()) {
				holdWithUnusable(key);
				assertFails(command, "WRONGTYPE");
			}
			holdWithUnusable(key);
			assertFails(() -> one.release(KEY, this.first), "WRONGTYPE");
		}
		holdWithUnusable(ENTRIES);
		assertFails(() -> fair(two.store(), this.second, this.second), "WRONGTYPE");
		redis.command("DEL", RECORD);
		assertFails(() -> fair(polling, this.third), "WRONGTYPE");
	}

	@Test
	@Order(LAST)
	void fairRequestHasRoomForMoreCallersThanOneLuaCall() {
		AttemptId[] callers = IntStream.range(0, 4100).mapToObj((i) -> AttemptId.random()).toArray(AttemptId[]::new);
		two.acquire(KEY, this.first);
		fair(one.store(), callers);
		assertThat(fair(one.store(), callers)).hasSameSizeAs(callers).allMatch(Refused.class::isInstance);
	}

	@Test
	@Order(LAST)
	void commandThatRedisExecutesAfterItsDeadlineGrantsNoFairLock() {
		fair(one.store(), this.first, this.second);
		Duration timeout = Duration.ofMillis(150);
		LockKey free = LockKey.of("free");
		redis.command("CLIENT", "PAUSE", "60000", "WRITE");
		List<CompletionStage<?>> replies = List.of(
				one.store().acquireInOrder(List.of(new AcquireCommand(free, this.third, TTL, 1, false, timeout))),
				one.store().releaseInOrder(new ReleaseCommand(KEY, this.first, Duration.ZERO, timeout), TTL));
		replies.forEach((reply) -> assertFails(() -> StoreFixture.get(reply), ""));
		redis.command("CLIENT", "UNPAUSE");
		// These commands follow the late ones on their connection.
		assertThat(one.renew(free, this.third)).isEqualTo(RenewReply.NOT_OWNER);
		assertThat(one.renew(KEY, this.second)).isEqualTo(RenewReply.NOT_OWNER);
	}

	private List<ThrowingCallable> commands() {
		return List.of(() -> fair(one.store(), this.third), () -> release(one, this.first),
				() -> one.abandon(KEY, this.first));
	}

	private void holdWithUnusable(String key) {
		redis.command("FLUSHALL");
		fair(one.store(), this.first);
		fair(two.store(), this.second);
		redis.command("DEL", key);
		redis.command("RPUSH", key, "value");
	}

	private void queueUnusableWaiters() {
		redis.command("ZADD", QUEUE, "1", "missing", "2", "expired", "3", "polling");
		redis.command("HSET", ENTRIES, "expired", "1s" + this.third + "1", "polling",
				"1p" + this.third + "9".repeat(13));
	}

	private static List<AcquireReply> fair(RedisLockStore store, AttemptId... attempts) {
		return StoreFixture.get(store
			.acquireInOrder(Stream.of(attempts).map((each) -> StoreFixture.command(KEY, each, 1, false)).toList()));
	}

	private static ReleaseReply release(StoreFixture instance, AttemptId attempt) {
		return StoreFixture
			.get(instance.store().releaseInOrder(new ReleaseCommand(KEY, attempt, Duration.ZERO, TIMEOUT), TTL));
	}

	private static AcquireReply share(StoreFixture instance, AttemptId attempt, Share share) {
		return StoreFixture
			.get(instance.store().acquireShared(new SharedAcquireCommand(KEY, attempt, share, TTL, true, TIMEOUT)));
	}

	private static void assertHolder(AttemptId attempt) {
		StoredLock lock = stored();
		assertThat(lock.state()).isEqualTo(State.HELD);
		assertThat(lock.remaining()).isBetween(TTL.dividedBy(2), TTL);
		assertThat(lock.lastToken()).isLessThanOrEqualTo(Long.parseLong(redis.command("GET", MARK)));
		assertThat(one.renew(KEY, attempt)).isEqualTo(RenewReply.RENEWED);
	}

	private static void assertRefused(AcquireReply reply, boolean queued) {
		assertThat(reply).isInstanceOfSatisfying(Refused.class,
				(refused) -> assertThat(refused.queued()).isEqualTo(queued));
	}

	private static void assertFails(ThrowingCallable command, String message) {
		assertThatExceptionOfType(StoreException.class).isThrownBy(command).withMessageContaining(message);
	}

	private static StoredLock stored() {
		return StoreFixture.get(one.store().inspect(KEY, TIMEOUT)).orElseThrow();
	}

}
