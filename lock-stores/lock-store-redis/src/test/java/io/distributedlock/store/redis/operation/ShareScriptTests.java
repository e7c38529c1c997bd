package io.distributedlock.store.redis.operation;

import java.time.Duration;
import java.util.List;

import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockInspector.StoredLock.State;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.DowngradeCommand;
import io.distributedlock.spi.DowngradeReply;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.Share;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.exclusion.Caller;
import io.distributedlock.testsupport.exclusion.Command;
import io.distributedlock.testsupport.exclusion.Kind;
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
 * Tests the scripts for read locks and semaphores. The mutation tests run this class for
 * each fault, so slow tests come last.
 */
@Tag("gate")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ShareScriptTests {

	private static final Duration TTL = StoreFixture.TTL;

	private static final Duration LONG_TTL = TTL.multipliedBy(10);

	private static final LockKey KEY = LockKey.of("stock");

	private static final String RECORD = "lock:l:stock";

	private static final String QUEUE = "lock:q:stock";

	private static final String ENTRIES = "lock:e:stock";

	private static final String ENDS = "lock:h:stock";

	private static final String OWNERS = "lock:o:stock";

	private static final String MARK = "lock:mark";

	@AutoClose
	private static RedisServerProcess redis;

	@AutoClose
	private static StoreFixture one;

	@AutoClose
	private static StoreFixture two;

	@BeforeAll
	static void start() {
		redis = RedisServerProcess.start();
		one = connect();
		two = connect();
		one.awaitSignals("one");
		two.awaitSignals("two");
	}

	private static StoreFixture connect() {
		return new StoreFixture(
				StoreFixture.unguardedBuilder(redis).reservation(TTL.dividedBy(3)).queueEntryTtl(TTL).build());
	}

	@AfterEach
	void reset() {
		redis.command("CLIENT", "UNPAUSE");
		redis.command("CONFIG", "SET", "maxmemory", "0");
		redis.command("FLUSHALL");
	}

	@Test
	@Order(1)
	void onlyReadersShareALockWithEachOther() {
		for (Kind kind : List.of(Kind.EXCLUSIVE, Kind.READ, Kind.PERMIT)) {
			for (Kind other : List.of(Kind.EXCLUSIVE, Kind.READ, Kind.PERMIT)) {
				redis.command("FLUSHALL");
				Caller holder = caller(one, kind).acquired();
				Caller rival = caller(two, other);
				boolean readers = kind == Kind.READ && other == Kind.READ;
				assertThat(rival.succeeds(Command.ACQUIRE)).isEqualTo(readers);
				assertThat(redis.command("EXISTS", QUEUE)).isEqualTo(":0");
				assertThat(rival.succeeds(Command.ENQUEUE)).isEqualTo(readers);
				holder.released();
				assertThat(stored().queue()).isEmpty();
				assertHolds(rival.acquired());
				rival.released();
				assertThat(redis.command("KEYS", "*")).isEqualTo(MARK);
			}
		}
	}

	@Test
	@Order(1)
	void semaphoreAdmitsAsManyHoldersAsItHasPermits() {
		Caller first = caller(one, Kind.ONE_OF_TWO).acquired();
		assertRejected(caller(two, Kind.READ), Command.ACQUIRE);
		Caller second = caller(two, Kind.ONE_OF_TWO);
		assertThat(second.succeeds(Command.ENQUEUE)).isTrue();
		assertRejected(caller(one, Kind.ONE_OF_TWO), Command.ACQUIRE);
		Caller third = caller(two, Kind.ONE_OF_TWO).queued();
		Caller fourth = caller(one, Kind.ONE_OF_TWO).queued();
		assertThat(release(first)).isEqualTo(new ReleaseReply.Released(true));
		await().until(() -> two.reserved().contains(third.attempt()));
		assertThat(stored().queue()).hasSize(1);
		assertThat(redis.command("HLEN", ENTRIES)).isEqualTo(":1");
		assertThat(redis.command("HLEN", OWNERS)).isEqualTo(":2");
		assertRejected(fourth, Command.ENQUEUE, Command.ABANDON);
		assertRejected(third, Command.RENEW, Command.EXTEND, Command.RELEASE);
		assertThat(downgrade(caller(one, Kind.EXCLUSIVE), third)).isInstanceOf(DowngradeReply.NotOwner.class);
		assertHolds(third.acquired());
		assertThat(second.firstToken()).isStrictlyBetween(first.firstToken(), third.firstToken());
		assertThat(release(second)).isEqualTo(new ReleaseReply.Released(false));
	}

	@Test
	void readersHaveTheTokenOfTheLastWriterAndEachPermitHasANewOne() {
		Caller first = caller(one, Kind.READ).acquired().released();
		assertThat(Long.parseLong(redis.command("GET", MARK))).isEqualTo(first.firstToken());
		long mark = first.firstToken() + Duration.ofHours(1).toMillis() * 1000;
		redis.command("SET", MARK, String.valueOf(mark));
		assertThat(caller(one, Kind.READ).acquired().released().firstToken()).isEqualTo(mark);
		Caller permit = caller(one, Kind.ONE_OF_TWO).acquired();
		assertThat(caller(two, Kind.ONE_OF_TWO).acquired().firstToken()).isEqualTo(mark + 2);
		for (Command command : List.of(Command.ACQUIRE, Command.EXTEND)) {
			assertThat(permit.succeeds(command)).isTrue();
			assertThat(permit.firstToken()).isEqualTo(mark + 1);
		}
	}

	@Test
	void waitingWriterStopsNewReadersAndWaitsForTheLastOne() {
		Caller first = caller(one, Kind.READ).acquired();
		Caller second = caller(two, Kind.READ).acquired();
		Caller writer = caller(two, Kind.EXCLUSIVE).queued();
		assertRejected(caller(one, Kind.READ), Command.ACQUIRE);
		assertRejected(first, Command.EXTEND);
		Caller later = caller(one, Kind.READ).queued();
		assertRejected(caller(one, Kind.READ), Command.ABANDON);
		assertThat(stored().queue()).hasSize(2);
		assertThat(release(first)).isEqualTo(new ReleaseReply.Released(false));
		assertRejected(writer, Command.ENQUEUE);
		assertThat(release(second)).isEqualTo(new ReleaseReply.Released(true));
		assertRejected(later, Command.ENQUEUE);
		writer.acquired();
		assertRejected(later, Command.RELEASE);
		assertThat(stored().queue()).hasSize(1);
		assertRejected(later, Command.ABANDON);
		assertThat(redis.command("EXISTS", QUEUE, ENTRIES)).isEqualTo(":0");
		assertHolds(writer);
	}

	@Test
	void sharesAndTheirRecordLiveForTheLongestTtlThatWasConfirmed() {
		for (Command command : List.of(Command.ACQUIRE, Command.RENEW, Command.EXTEND)) {
			redis.command("FLUSHALL");
			Caller reader = caller(one, Kind.READ).acquired();
			assertThat(reader.withTtl(LONG_TTL).succeeds(command)).isTrue();
			assertLivesLong(reader);
			assertThat(reader.withTtl(TTL).succeeds(command)).isTrue();
			assertLivesLong(reader);
			Caller other = caller(two, Kind.READ).acquired();
			assertLivesLong(reader);
			reader.released();
			assertThat(stored().remaining()).isLessThan(TTL.plusSeconds(1));
			assertHolds(other);
		}
	}

	@Test
	void expiredShareIsLostAndFreesItsPermit() {
		for (Command command : List.of(Command.RENEW, Command.EXTEND, Command.RELEASE)) {
			redis.command("FLUSHALL");
			Caller expired = caller(one, Kind.ONE_OF_TWO).acquired();
			Caller living = caller(two, Kind.ONE_OF_TWO).acquired();
			expire(expired);
			assertRejected(expired, command);
			Caller next = caller(two, Kind.ONE_OF_TWO).acquired();
			assertRejected(expired, Command.RENEW, Command.ACQUIRE);
			List.of(living, next).forEach(this::expire);
			assertRejected(living, Command.EXTEND);
			assertThat(redis.command("KEYS", "*")).isEqualTo(MARK);
		}
	}

	@Test
	void shareDoesNotOutliveItsRecord() {
		for (Kind next : Kind.basic()) {
			redis.command("FLUSHALL");
			Caller former = caller(one, Kind.READ).acquired();
			redis.command("DEL", RECORD);
			assertRejected(former, Command.RENEW, Command.EXTEND);
			Caller holder = caller(two, next).acquired();
			assertRejected(former, Command.RENEW, Command.EXTEND, Command.RELEASE, Command.ABANDON);
			assertHolds(holder);
		}
	}

	@Test
	void keptPermitStaysTaken() {
		Caller holder = caller(one, Kind.PERMIT).acquired();
		assertThat(holder.withTtl(LONG_TTL).succeeds(Command.KEEP)).isTrue();
		assertRejected(holder, Command.RENEW, Command.ACQUIRE, Command.ABANDON);
		assertThat(forceRelease(0)).isFalse();
		assertRejected(caller(two, Kind.PERMIT), Command.ACQUIRE);
		assertThat(stored().remaining()).isGreaterThan(TTL.multipliedBy(2));
	}

	@Test
	void lockThatHasExpiredGoesToTheFirstWaiter() {
		caller(one, Kind.EXCLUSIVE).acquired();
		Caller first = caller(one, Kind.PERMIT).queued();
		redis.command("DEL", RECORD);
		assertRejected(caller(two, Kind.PERMIT), Command.ACQUIRE, Command.ENQUEUE);
		assertThat(stored().shares()).extracting("state").containsExactly(State.RESERVED);
		assertHolds(first.acquired());
	}

	@Test
	void readersBehindAnAbandonedCallerAreAdmitted() {
		caller(one, Kind.READ).acquired();
		Caller permit = caller(one, Kind.PERMIT).queued();
		caller(two, Kind.READ).queued();
		assertRejected(permit, Command.ABANDON);
		assertThat(stored().shares()).hasSize(2);
	}

	@Test
	void waitersThatHaveExpiredAreRemoved() {
		Caller reader = caller(one, Kind.READ).acquired();
		for (Command command : List.of(Command.EXTEND, Command.RELEASE)) {
			caller(two, Kind.READ).acquired();
			redis.command("ZADD", QUEUE, "1", "missing", "2", "*expired");
			redis.command("HSET", ENTRIES, "*expired", "1s" + AttemptId.random() + "1");
			assertThat(reader.succeeds(command)).isTrue();
			assertThat(redis.command("EXISTS", QUEUE, ENTRIES)).isEqualTo(":0");
		}
		assertThat(stored().shares()).extracting("state").containsOnly(State.HELD);
		redis.command("ZADD", QUEUE, "1", "newer");
		redis.command("HSET", ENTRIES, "newer", "2s" + AttemptId.random() + "1");
		assertRejected(reader, Command.ACQUIRE);
	}

	@Test
	void downgradeKeepsTheLastTokenAndAdmitsOnlyReaders() {
		Caller reader = caller(one, Kind.READ).withTtl(LONG_TTL);
		assertThat(downgrade(caller(one, Kind.EXCLUSIVE), reader)).isInstanceOf(DowngradeReply.NotOwner.class);
		Caller writer = caller(one, Kind.EXCLUSIVE).acquired();
		assertThat(downgrade(caller(one, Kind.EXCLUSIVE), reader)).isInstanceOf(DowngradeReply.NotOwner.class);
		caller(two, Kind.READ).queued();
		Caller next = caller(two, Kind.EXCLUSIVE).queued();
		for (Duration ttl : List.of(LONG_TTL, TTL)) {
			assertThat(downgrade(writer, reader.withTtl(ttl)))
				.isEqualTo(new DowngradeReply.Downgraded(writer.lastToken()));
			assertLivesLong(reader);
		}
		assertThat(stored().shares()).extracting("state").containsExactlyInAnyOrder(State.HELD, State.RESERVED);
		assertRejected(writer, Command.RENEW);
		assertRejected(next, Command.ENQUEUE);
	}

	@Test
	void repeatedDowngradeDoesNotShortenTheShareOfAnotherReader() {
		Caller writer = caller(one, Kind.EXCLUSIVE).acquired();
		Caller reader = caller(one, Kind.READ);
		downgrade(writer, reader);
		Caller other = caller(two, Kind.READ).withTtl(LONG_TTL).acquired();
		assertThat(downgrade(writer, reader)).isInstanceOf(DowngradeReply.Downgraded.class);
		assertLivesLong(other);
	}

	@Test
	void callerThatAFullServerCannotQueueLeavesTheLockWithItsHolder() {
		Caller holder = caller(one, Kind.EXCLUSIVE).acquired();
		caller(two, Kind.EXCLUSIVE).queued();
		redis.command("CONFIG", "SET", "maxmemory", "1");
		assertRejected(caller(two, Kind.PERMIT), Command.ENQUEUE);
		assertHolds(holder);
	}

	@Test
	void forcedReleaseEndsOnlyTheShareWithItsToken() {
		Caller first = caller(one, Kind.ONE_OF_TWO).acquired();
		Caller second = caller(two, Kind.ONE_OF_TWO).acquired();
		Caller waiter = caller(two, Kind.ONE_OF_TWO).queued();
		assertThat(forceRelease(second.firstToken() + 1)).isFalse();
		assertThat(forceRelease(first.firstToken())).isTrue();
		assertThat(stored().shares()).hasSize(2);
		assertRejected(first, Command.EXTEND, Command.RENEW);
		assertHolds(second);
		assertThat(forceRelease(waiter.acquired().firstToken())).isTrue();
		assertThat(forceRelease(second.firstToken())).isTrue();
		assertThat(redis.command("KEYS", "*")).isEqualTo(MARK);
	}

	@Test
	void fullServerKeepsSharesAndLetsAWaiterClaimItsReservation() {
		Caller writer = caller(one, Kind.EXCLUSIVE).acquired();
		Caller waiter = caller(two, Kind.READ).queued();
		Caller reader = caller(one, Kind.READ);
		redis.command("CONFIG", "SET", "maxmemory", "1");
		assertThat(downgrade(writer, reader)).isEqualTo(downgrade(writer, reader));
		assertThat(waiter.acquired().succeeds(Command.EXTEND)).isTrue();
		assertHolds(reader);
	}

	@Test
	void unusableMarkGrantsNoShare() {
		for (Kind kind : List.of(Kind.READ, Kind.PERMIT)) {
			for (String mark : List.of("x", "-1", "1".repeat(17))) {
				redis.command("SET", MARK, mark);
				assertFails(() -> caller(one, kind).acquired(), MARK);
			}
		}
		redis.command("DEL", MARK);
		redis.command("RPUSH", MARK, "value");
		assertFails(() -> caller(one, Kind.READ).acquired(), "WRONGTYPE");
	}

	@Test
	void unusableRecordOrQueueIsAnError() {
		Caller reader = caller(one, Kind.READ);
		redis.command("SET", RECORD, "2s" + reader.attempt() + "1".repeat(32) + "instance");
		for (Command command : List.of(Command.ENQUEUE, Command.RENEW, Command.EXTEND, Command.RELEASE)) {
			assertFails(() -> reader.succeeds(command), "newer version");
		}
		assertThat(redis.command("EXISTS", QUEUE)).isEqualTo(":0");
		assertFails(() -> downgrade(caller(one, Kind.EXCLUSIVE), reader), "newer version");
		for (String key : List.of(QUEUE, ENTRIES)) {
			redis.command("FLUSHALL");
			Caller holder = caller(one, Kind.READ).acquired();
			caller(two, Kind.READ).acquired();
			caller(two, Kind.EXCLUSIVE).queued();
			redis.command("DEL", key);
			redis.command("RPUSH", key, "value");
			assertFails(() -> reader.succeeds(Command.ENQUEUE), "WRONGTYPE");
			assertFails(() -> holder.succeeds(Command.RELEASE), "WRONGTYPE");
		}
		redis.command("FLUSHALL");
		caller(one, Kind.EXCLUSIVE).acquired();
		redis.command("RPUSH", ENTRIES, "value");
		assertFails(() -> reader.succeeds(Command.ENQUEUE), "WRONGTYPE");
	}

	@Test
	@Order(Integer.MAX_VALUE)
	void commandThatRedisExecutesAfterItsDeadlineGrantsNoShare() {
		Caller late = caller(one, Kind.READ).acquired().released();
		redis.command("CLIENT", "PAUSE", "60000", "WRITE");
		SharedAcquireCommand command = new SharedAcquireCommand(KEY, late.attempt(), Share.READERS, TTL, false,
				Duration.ofMillis(100));
		assertFails(() -> StoreFixture.get(one.store().acquireShared(command)), "");
		redis.command("CLIENT", "UNPAUSE");
		// This command follows the late one on its connection.
		assertRejected(late, Command.RENEW);
	}

	private void expire(Caller holder) {
		redis.command("ZADD", ENDS, "1", holder.attempt().toString());
	}

	private static Caller caller(StoreFixture instance, Kind kind) {
		return new Caller(instance.store(), KEY, kind, TTL);
	}

	private static ReleaseReply release(Caller holder) {
		return StoreFixture.get(holder.store()
			.releaseShared(new ReleaseCommand(KEY, holder.attempt(), Duration.ZERO, StoreFixture.TIMEOUT)));
	}

	private static DowngradeReply downgrade(Caller writer, Caller reader) {
		return StoreFixture.get(reader.store()
			.downgrade(
					new DowngradeCommand(KEY, writer.attempt(), reader.attempt(), reader.ttl(), StoreFixture.TIMEOUT)));
	}

	private static boolean forceRelease(long token) {
		return StoreFixture.get(one.store().forceRelease(KEY, token, StoreFixture.TIMEOUT));
	}

	private static void assertHolds(Caller holder) {
		assertThat(stored().remaining()).isGreaterThan(TTL.dividedBy(2));
		assertThat(holder.succeeds(Command.RENEW)).as("renewal of %s", holder).isTrue();
	}

	private static void assertLivesLong(Caller reader) {
		long least = LONG_TTL.minus(TTL).toMillis();
		assertThat(List.of(RECORD, ENDS, OWNERS))
			.allMatch((key) -> Long.parseLong(redis.command("PTTL", key).substring(1)) > least);
		assertThat(Double.parseDouble(redis.command("ZSCORE", ENDS, reader.attempt().toString())))
			.isGreaterThan(System.currentTimeMillis() + least);
	}

	private static void assertRejected(Caller caller, Command... commands) {
		for (Command command : commands) {
			assertThat(caller.succeeds(command)).as("%s of %s", command, caller).isFalse();
		}
	}

	private static void assertFails(ThrowingCallable command, String message) {
		assertThatExceptionOfType(StoreException.class).isThrownBy(command).withMessageContaining(message);
	}

	private static StoredLock stored() {
		return StoreFixture.get(one.store().inspect(KEY, StoreFixture.TIMEOUT)).orElseThrow();
	}

}
