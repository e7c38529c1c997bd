package io.distributedlock.store.redis.operation;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.Share;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.protocol.ScriptClock;
import io.distributedlock.store.redis.server.RedisServerProcess;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests the copies of lock records on a server that evicts keys (rule R19).
 */
class EvictionScriptTests {

	private static final LockKey KEY = LockKey.of("stock");

	private static final String RECORD = "lock:l:stock";

	private static final String QUEUE = "lock:q:stock";

	private static final String CLEARED = "lock:c:stock";

	private static final String COPIES = "lock:copies";

	private static final String EXPIRIES = "lock:expiries";

	@AutoClose
	private static RedisServerProcess redis;

	@AutoClose
	private static StoreFixture store;

	private final AttemptId holder = AttemptId.random();

	private final AttemptId other = AttemptId.random();

	@BeforeAll
	static void start() {
		redis = RedisServerProcess.start("--maxmemory", "1gb", "--maxmemory-policy", "volatile-lru");
		store = StoreFixture.lettuce(redis.port());
	}

	@BeforeEach
	void reset() {
		redis.command("CONFIG", "SET", "maxmemory", "1gb");
		redis.command("FLUSHALL");
	}

	/** The store would otherwise check these locks during the next test. */
	@AfterEach
	void releaseLocks() {
		store.release(KEY, this.holder);
		store.release(KEY, this.other);
	}

	@Test
	void evictedLockIsPutBackWithItsTtl() {
		store.acquire(KEY, this.holder);
		String record = redis.command("GET", RECORD);
		evictAll();
		assertThat(store.acquire(KEY, this.other)).isInstanceOfSatisfying(Refused.class,
				(refused) -> assertThat(refused.freeIn()).isBetween(StoreFixture.TTL.dividedBy(2),
						StoreFixture.TTL.plusSeconds(1)));
		assertThat(redis.command("GET", RECORD)).isEqualTo(record);
		evictAll();
		assertThat(store.release(KEY, this.holder)).isInstanceOf(ReleaseReply.Released.class);
		assertNothingLeft();
	}

	@Test
	void evictedLockIsRenewedOnAFullServerAndTheCopyFollows() {
		store.acquire(KEY, this.holder);
		redis.command("CONFIG", "SET", "maxmemory", "1");
		assertThat(store.renew(KEY, this.holder, StoreFixture.TTL.multipliedBy(10))).isEqualTo(RenewReply.RENEWED);
		evictAll();
		assertThat(((Refused) store.acquire(KEY, this.other)).freeIn()).isGreaterThan(StoreFixture.TTL.multipliedBy(5));
		assertThat(redis.command("ZSCORE", EXPIRIES, RECORD)).isEqualTo(copy().substring(0, 13));
	}

	@Test
	void copyFollowsASmallProlongation() {
		store.acquire(KEY, this.holder);
		long before = Long.parseLong(copy().substring(0, 13));
		store.renew(KEY, this.holder, StoreFixture.TTL.plusMillis(100));
		assertThat(Long.parseLong(copy().substring(0, 13))).isGreaterThan(before + 90);
	}

	@Test
	void copyFollowsNewTokens() {
		store.acquire(KEY, this.holder, StoreFixture.TTL.multipliedBy(2), StoreFixture.TIMEOUT, false);
		store.extend(KEY, this.holder, 5);
		assertThat(copy().substring(13)).isEqualTo(redis.command("GET", RECORD));
	}

	@Test
	void evictedKeptKeyIsPutBack() {
		store.acquire(KEY, this.holder);
		store.release(KEY, this.holder, StoreFixture.TTL);
		evictAll();
		assertThat(((Refused) store.acquire(KEY, this.other)).kept()).isTrue();
	}

	@Test
	void evictedPermitIsPutBack() {
		assertThat(acquirePermit(this.holder)).isInstanceOf(Granted.class);
		evictAll();
		assertThat(acquirePermit(this.other)).isInstanceOf(Refused.class);
		evictAll();
		assertThat(StoreFixture.get(
				store.store().releaseShared(new ReleaseCommand(KEY, this.holder, Duration.ZERO, StoreFixture.TIMEOUT))))
			.isInstanceOf(ReleaseReply.Released.class);
		assertNothingLeft();
	}

	@Test
	void renewedPermitProlongsItsRecordAndItsSharesStillHaveNoTtl() {
		acquirePermit(this.holder);
		redis.command("PEXPIRE", RECORD, "10000");
		acquirePermit(this.holder);
		assertThat(Long.parseLong(redis.command("PTTL", RECORD).substring(1))).isGreaterThan(30_000);
		evictAll();
		assertThat(redis.command("EXISTS", "lock:h:stock", "lock:o:stock")).isEqualTo(":2");
	}

	@Test
	void visitDiscardsTheLastCopy() {
		redis.command("ZADD", EXPIRIES, "1", RECORD);
		String script = Ascii.text(LockScript.RECOVER.text(ScriptClock.TIME, false, true).source());
		// This visit begins the pause of a first start, which must not affect the store.
		assertThat(redis.command("EVAL", script, "4", "new:mark", "new:server", COPIES, EXPIRIES, "8", "one", "", "s",
				"lock: one"))
			.endsWith("\nY");
		redis.command("DEL", "new:mark", "new:server");
		assertNothingLeft();
	}

	@Test
	void serverKeyThatResemblesARecordGetsNoCopy() {
		redis.command("SET", "lock:server", "1c" + "0".repeat(22) + ",0,0");
		String script = Ascii.text(LockScript.RENEW.text(ScriptClock.TIME, false, true).source());
		redis.command("EVAL", script, "4", RECORD, "lock:server", COPIES, EXPIRIES, this.other + "60000", "lock: one");
		assertThat(redis.command("HEXISTS", COPIES, "lock:server")).isEqualTo(":0");
	}

	@Test
	void sharesThatHaveATtlAreStillRenewed() {
		acquirePermit(this.holder);
		redis.command("PEXPIRE", "lock:h:stock", "10000");
		acquirePermit(this.holder);
		assertThat(Long.parseLong(redis.command("PTTL", "lock:h:stock").substring(1))).isGreaterThan(30_000);
	}

	@Test
	void sharesFromBeforeTheServerBeganToEvictLoseTheirTtl() {
		acquirePermit(this.holder);
		redis.command("DEL", COPIES, EXPIRIES);
		redis.command("PEXPIRE", "lock:h:stock", "60000");
		redis.command("PEXPIRE", "lock:o:stock", "60000");
		acquirePermit(this.other);
		evictAll();
		assertThat(redis.command("EXISTS", "lock:h:stock", "lock:o:stock")).isEqualTo(":2");
	}

	@Test
	void existingRecordIsNotReplacedByItsCopy() {
		store.acquire(KEY, this.holder);
		String foreign = recordOfAnotherInstance();
		redis.command("SET", RECORD, foreign, "PX", "60000");
		assertThat(store.renew(KEY, this.holder)).isEqualTo(RenewReply.NOT_OWNER);
		assertThat(redis.command("GET", RECORD)).isEqualTo(foreign);
		assertThat(copy()).as("the copy of a lock that is no longer held").isEmpty();
	}

	@Test
	void lockOfAnotherInstanceHasACopyOnlyIfThatInstanceCreatedOne() {
		String foreign = recordOfAnotherInstance();
		redis.command("SET", RECORD, foreign, "PX", "60000");
		store.acquire(KEY, this.holder);
		assertThat(copy()).isEmpty();
		redis.command("HSET", COPIES, RECORD, "0000000000001" + foreign);
		store.acquire(KEY, this.holder);
		evictAll();
		assertThat(store.acquire(KEY, this.holder)).isInstanceOf(Refused.class);
	}

	@Test
	void readLockThatWasReleasedWithoutRemovingItsCopyDoesNotReturn() {
		acquirePermit(this.holder);
		redis.command("DEL", RECORD, "lock:h:stock", "lock:o:stock");
		assertThat(store.acquire(KEY, this.other)).isInstanceOf(Granted.class);
	}

	@Test
	void expiredPermitIsNotPutBackAndLeavesNothing() {
		acquirePermit(this.holder);
		expire();
		assertThat(store.acquire(KEY, this.other)).isInstanceOf(Granted.class);
		store.release(KEY, this.other);
		assertNothingLeft();
	}

	@Test
	void acquisitionDiscardsWhatCrashedHoldersLeftButNotLiveCopies() {
		acquirePermit(this.holder);
		LockKey live = LockKey.of("live");
		store.acquire(live, this.holder);
		expire();
		LockKey next = LockKey.of("next");
		store.acquire(next, this.other);
		assertThat(redis.command("HKEYS", COPIES).lines()).containsExactlyInAnyOrder("lock:l:live", "lock:l:next");
		store.release(next, this.other);
		store.release(live, this.holder);
		assertNothingLeft();
	}

	@Test
	void oneScriptDiscardsALimitedNumberOfCopies() {
		redis.command("EVAL", "for i = 1, 2560 do redis.call('ZADD', KEYS[1], 1, 'lock:l:' .. i) end", "1", EXPIRIES);
		store.acquire(KEY, this.holder);
		assertThat(Integer.parseInt(redis.command("ZCARD", EXPIRIES).substring(1))).isBetween(1000, 2560 - 255);
		IntStream.range(0, 10).forEach((i) -> store.acquire(LockKey.of("next", i), AttemptId.random()));
		assertThat(redis.command("ZCARD", EXPIRIES)).isEqualTo(":11");
	}

	@Test
	void scriptThatDoesNotDeclareTheCopiesCreatesNoKey() {
		redis.command("SET", RECORD, recordOfAnotherInstance(), "PX", "10000");
		renewWithoutDeclaring();
		assertThat(redis.command("EXISTS", COPIES, EXPIRIES)).isEqualTo(":0");
		redis.command("HSET", COPIES, RECORD, "0000000000001" + recordOfAnotherInstance());
		renewWithoutDeclaring();
		assertThat(copy()).doesNotStartWith("0");
		assertThat(redis.command("EXISTS", EXPIRIES)).isEqualTo(":0");
	}

	@Test
	void evictedDetachedLockIsPutBackAlthoughACallerHasQueued() {
		acquireDetached();
		store.enqueue(KEY, this.other);
		evictAll();
		assertThat(store.acquire(KEY, AttemptId.random())).isInstanceOf(Refused.class);
		assertThat(store.renew(KEY, this.holder)).isEqualTo(RenewReply.RENEWED);
		evictAll();
		assertThat(store.release(KEY, this.holder)).isInstanceOf(ReleaseReply.Released.class);
		assertNothingLeft();
	}

	@Test
	void detachedLockOfThePreviousReleaseIsPutBackAndMigrated() {
		acquireDetached();
		evictAll();
		assertThat(store.acquire(KEY, this.other)).isInstanceOf(Refused.class);
		assertThat(redis.command("GET", RECORD)).isEqualTo(copy().substring(13)).doesNotContain("!detached");
		assertThat(redis.command("EXISTS", QUEUE)).isEqualTo(":0");
	}

	@Test
	void detachedLockShowsNoWaitingInstance() {
		acquireDetached();
		assertThat(StoreFixture.get(store.store().inspect(KEY, StoreFixture.TIMEOUT)).orElseThrow().queue()).isEmpty();
	}

	@Test
	void expiredDetachedLockLeavesNothing() {
		acquireDetached();
		expire();
		store.acquire(LockKey.of("next"), this.other);
		store.release(LockKey.of("next"), this.other);
		assertNothingLeft();
	}

	@Test
	void nextHolderRemovesTheQueueOfAnExpiredDetachedLock() {
		acquireDetached();
		expire();
		assertThat(store.acquire(KEY, this.other)).isInstanceOf(Granted.class);
		assertThat(redis.command("EXISTS", QUEUE)).isEqualTo(":0");
	}

	@Test
	void keysWithoutATtlDoNotOutliveARecordWhoseCopyHasExpiredFirst() {
		acquireDetached();
		discardOnlyTheCopy();
		assertThat(redis.command("EXISTS", QUEUE)).isEqualTo(":0");
		redis.command("DEL", RECORD);
		acquirePermit(this.other);
		discardOnlyTheCopy();
		long record = Long.parseLong(redis.command("PTTL", RECORD).substring(1));
		assertThat(List.of("lock:h:stock", "lock:o:stock"))
			.allSatisfy((key) -> assertThat(Long.parseLong(redis.command("PTTL", key).substring(1)))
				.isBetween(record - 5000, record + 1001));
	}

	private static void discardOnlyTheCopy() {
		redis.command("ZADD", EXPIRIES, "1", RECORD);
		store.acquire(LockKey.of("next", AttemptId.random().toString()), AttemptId.random());
	}

	@Test
	void queueOfAnExpiredDetachedLockHasATtlAgain() {
		store.acquire(KEY, this.holder);
		store.enqueue(KEY, this.other);
		detachAsThePreviousRelease();
		expire();
		store.acquire(LockKey.of("next"), AttemptId.random());
		assertThat(redis.command("ZCARD", QUEUE)).isEqualTo(":1");
		assertThat(Long.parseLong(redis.command("PTTL", QUEUE).substring(1))).isPositive();
	}

	@Test
	void copyOfAKeptKeyHasTheTimeOfTheLatestClearForThePreviousRelease() {
		redis.command("SET", CLEARED, "1");
		store.acquire(KEY, this.holder);
		assertThat(copy()).doesNotContain("\n");
		store.release(KEY, this.holder, StoreFixture.TTL);
		String record = redis.command("GET", RECORD);
		assertThat(copy()).endsWith(record + "\n1");
		evictAll();
		assertThat(store.acquire(KEY, this.other)).isInstanceOf(Refused.class);
		assertThat(redis.command("GET", RECORD)).isEqualTo(record);
	}

	private void acquireDetached() {
		store.acquire(KEY, this.holder);
		detachAsThePreviousRelease();
	}

	/** Writes what c8f33586 stores for a detached lock. */
	private void detachAsThePreviousRelease() {
		store.store().detach(this.holder);
		redis.command("EVAL",
				"""
						local record = '1w' .. redis.call('GET', KEYS[1]):sub(3)
						redis.call('SET', KEYS[1], record, 'KEEPTTL')
						redis.call('HSET', KEYS[2], KEYS[1], redis.call('HGET', KEYS[2], KEYS[1]):sub(1, 13) .. record .. '\\n!detached')
						redis.call('PERSIST', KEYS[3])
						redis.call('ZADD', KEYS[3], 0, '!detached')
						""",
				"3", RECORD, COPIES, QUEUE);
	}

	private void renewWithoutDeclaring() {
		String script = Ascii.text(LockScript.RENEW.text(ScriptClock.TIME, false, true).source());
		assertThat(redis.command("EVAL", script, "1", RECORD, this.other + "60000", "lock: another")).isEqualTo("Y");
	}

	private String recordOfAnotherInstance() {
		return "1h" + this.other + "1".repeat(32) + "another";
	}

	private static AcquireReply acquirePermit(AttemptId attempt) {
		return StoreFixture.get(store.store()
			.acquireShared(new SharedAcquireCommand(KEY, attempt, new Share.Permits(1), StoreFixture.TTL, false,
					StoreFixture.TIMEOUT)));
	}

	private static String copy() {
		return redis.command("HGET", COPIES, RECORD);
	}

	/** Uses one script, because the store's check of a held record corrects its copy. */
	private static void expire() {
		redis.command("EVAL", """
				redis.call('HSET', KEYS[2], KEYS[1], '0000000000001' .. redis.call('HGET', KEYS[2], KEYS[1]):sub(14))
				redis.call('ZADD', KEYS[3], 1, KEYS[1])
				redis.call('DEL', KEYS[1])
				""", "3", RECORD, COPIES, EXPIRIES);
	}

	private static void evictAll() {
		redis.command("CONFIG", "SET", "maxmemory", "1");
		assertThat(redis.command("EXISTS", RECORD)).isEqualTo(":0");
		redis.command("CONFIG", "SET", "maxmemory", "1gb");
	}

	private static void assertNothingLeft() {
		assertThat(redis.command("KEYS", "*").lines()).isSubsetOf(List.of("lock:mark", "lock:server"));
	}

}
