package io.distributedlock.store.redis.operation;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;

import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockInspector.StoredLock.State;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ExtendReply;
import io.distributedlock.spi.QueueingLockStore.Successor;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.ScriptMonitor;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.protocol.ScriptClock;
import io.distributedlock.store.redis.server.RedisServerProcess;
import io.distributedlock.testsupport.FreePorts;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Rules R3 to R7 and R14 for each form of a command. The scripts have separate code for
 * single commands, batches and repetitions, so one form does not test the others.
 */
@Tag("gate")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ExclusiveScriptTests {

	private static final Duration TTL = StoreFixture.TTL;

	private static final Duration TIMEOUT = StoreFixture.TIMEOUT;

	private static final Duration KEEP = TTL.multipliedBy(10);

	private static final LockKey KEY = LockKey.of("stock");

	private static final String RECORD = "lock:l:stock";

	private static final String QUEUE = "lock:q:stock";

	private static final String ENTRIES = "lock:e:stock";

	private static final String MARK = "lock:mark";

	/** A mutation test ends at the first failure, so the slower tests run last. */
	private static final int LAST = Integer.MAX_VALUE;

	@AutoClose
	private static RedisServerProcess redis;

	@AutoClose
	private static StoreFixture one;

	@AutoClose
	private static StoreFixture two;

	private final AttemptId holder = AttemptId.random();

	private final AttemptId other = AttemptId.random();

	private final AttemptId successor = AttemptId.random();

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

	@ParameterizedTest
	@EnumSource
	void freeLockIsStoredWithItsTtlAndTokens(Acquisition form) {
		Granted granted = (Granted) form.send(this.holder);
		assertThat(granted.tokens()).isEqualTo(form.tokens);
		assertRecord(granted.firstToken(), granted.tokens());
		assertThat(one.renew(KEY, this.holder)).isEqualTo(RenewReply.RENEWED);
	}

	@ParameterizedTest
	@EnumSource
	void heldLockIsRejectedWithoutAChange(Acquisition form) {
		two.acquire(KEY, this.holder);
		String record = redis.command("GET", RECORD);
		assertThat(form.send(this.other)).isInstanceOfSatisfying(Refused.class,
				(refused) -> assertThat(refused.holder()).isEqualTo(two.store().instanceId()));
		setMarkAhead();
		assertThat(form.send(this.other)).isInstanceOf(Refused.class);
		assertThat(redis.command("GET", RECORD)).isEqualTo(record);
		assertThat(stored().queue()).isEmpty();
	}

	@Test
	void acquisitionWhoseWriteFailsIsNotGranted() {
		for (boolean repeated : List.of(false, true)) {
			assertFails(() -> one.acquire(KEY, this.holder, Duration.ofMillis(Long.MAX_VALUE), TIMEOUT, repeated),
					"invalid expire time");
		}
	}

	@Test
	void commandsWithoutWaitersNeedOnlyTheFirstFragmentOfTheScript() {
		List<List<String>> scripts = ScriptMonitor.record(redis, "lock:i:", () -> {
			for (Acquisition form : List.of(Acquisition.SINGLE, Acquisition.BLOCK, Acquisition.BLOCK_IN_BATCH)) {
				form.send(this.holder);
				Acquisition.SINGLE.send(this.other);
				Release.BATCH.send(this.holder);
				redis.command("DEL", MARK);
			}
			one.acquire(KEY, this.holder);
			Release.KEEP.send(this.holder);
		});
		// The other fragments end with a ZREM, which detects a replica.
		assertThat(scripts).isNotEmpty().noneMatch((commands) -> commands.contains("ZREM"));
		redis.command("DEL", RECORD);
		one.acquire(KEY, this.holder);
		assertThat(ScriptMonitor.record(redis, "1h" + this.holder, () -> Release.SINGLE.send(this.holder)))
			.containsExactly(List.of("GET", "DEL"));
	}

	@Test
	void firstRequestOfAWaitingCallerJoinsTheQueue() {
		one.acquire(KEY, this.holder);
		assertThat(StoreFixture.get(two.store().acquireOrEnqueue(StoreFixture.command(KEY, this.other, 1, false))))
			.isInstanceOfSatisfying(Refused.class, (refused) -> assertThat(refused.queued()).isTrue());
	}

	@ParameterizedTest
	@EnumSource
	void duplicateAcquisitionReturnsTheSameTokenAndNeverShortensTheTtl(Acquisition form) {
		AcquireReply first = one.acquire(KEY, this.holder);
		expireSoon();
		assertThat(form.send(this.holder)).isEqualTo(first);
		assertFullTtl();
		two.enqueue(KEY, this.other);
		one.renew(KEY, this.holder, KEEP);
		assertThat(form.send(this.holder)).isEqualTo(first);
		assertThat(stored().remaining()).isGreaterThan(TTL);
	}

	@ParameterizedTest
	@EnumSource
	void onlyTheReservedAttemptClaimsALock(Acquisition form) {
		reserve();
		assertThat(form.send(this.other)).isInstanceOf(Refused.class);
		Granted granted = (Granted) form.send(this.holder);
		assertRecord(granted.firstToken(), granted.tokens());
	}

	@ParameterizedTest
	@EnumSource
	void tokenExceedsAMarkThatIsAheadOfTheClock(Acquisition form) {
		long mark = setMarkAhead();
		assertThat(form.send(this.holder)).isEqualTo(new Granted(mark + 1, 1));
		assertThat(mark()).isEqualTo(mark + 1);
	}

	@Test
	@Order(LAST)
	void onlyTheReleaseOfADetachedLockNotifiesItsWriter() {
		one.acquire(KEY, this.other);
		// With a waiter, an ordinary release takes the same path through the script.
		StoreFixture.get(two.store().acquireOrEnqueue(StoreFixture.command(KEY, this.holder, 1, false)));
		one.release(KEY, this.other);
		assertThat(one.acquire(KEY, this.holder)).isInstanceOf(Granted.class);
		assertThat(StoreFixture
			.get(two.store().releaseDetached(new ReleaseCommand(KEY, this.holder, Duration.ZERO, TIMEOUT))))
			.isEqualTo(new ReleaseReply.Released(false));
		await().pollInterval(Duration.ofMillis(5)).atMost(TIMEOUT).until(() -> one.revoked().contains(this.holder));
		assertThat(one.revoked()).doesNotContain(this.other);
	}

	@Test
	void furtherTokensExceedAMarkThatIsAheadOfTheClock() {
		one.acquire(KEY, this.holder);
		long mark = setMarkAhead();
		assertThat(one.extend(KEY, this.holder, 8)).isEqualTo(new ExtendReply.Extended(mark + 1, 1));
		assertThat(exchange()).isEqualTo(new ReleaseReply.Succeeded(mark + 2, 1));
		assertRecord(mark + 2, 1);
	}

	@Test
	void markCoversTheLargestBlockOfABatch() {
		for (boolean repeated : List.of(false, true)) {
			List<AcquireCommand> batch = List.of(StoreFixture.command(unusedKey(), this.other, 1, repeated),
					StoreFixture.command(KEY, this.holder, 9999, repeated));
			Granted granted = (Granted) StoreFixture.get(one.store().acquireEach(batch).get(1));
			assertRecord(granted.firstToken(), 9999);
			redis.command("FLUSHALL");
		}
	}

	@ParameterizedTest
	@EnumSource
	void unusableMarkGrantsNoLock(Acquisition form) {
		for (String mark : List.of("000000000000000x", "00000000000000001", "9999999999999999")) {
			redis.command("SET", MARK, mark);
			assertFails(() -> form.send(this.holder), MARK);
		}
		replaceWithList(MARK);
		assertFails(() -> form.send(this.holder), "WRONGTYPE");
		assertThat(redis.command("EXISTS", RECORD)).isEqualTo(":0");
	}

	@Test
	void unusableMarkYieldsNoFurtherTokens() {
		reserve();
		redis.command("SET", MARK, "x");
		assertFails(() -> one.acquireAgain(KEY, this.holder), MARK);
		assertThat(stored().remaining()).isLessThan(TTL.dividedBy(2));
		redis.command("DEL", MARK);
		one.acquireAgain(KEY, this.holder);
		redis.command("SET", MARK, "x");
		assertFails(() -> one.extend(KEY, this.holder, 8), MARK);
		assertFails(this::exchange, MARK);
	}

	@Test
	void unusableRecordFailsEachCommandAndIsNotChanged() {
		String token = "1".repeat(16);
		String invalid = "x".repeat(16);
		for (AttemptId attempt : List.of(this.holder, this.other)) {
			redis.command("SET", RECORD, "2h" + attempt + token + token + "instance");
			commandsOfTheHolder().forEach((command) -> assertFails(command, "newer version"));
		}
		for (String tokens : List.of(invalid + token, token + invalid)) {
			redis.command("SET", RECORD, "1h" + this.other + tokens + "instance");
			commandsOfTheHolder().forEach((command) -> assertFails(command, "not written by this library"));
		}
		replaceWithList(RECORD);
		assertFails(() -> Acquisition.SINGLE.send(this.holder), "WRONGTYPE");
		commandsOfTheHolder().forEach((command) -> assertFails(command, "WRONGTYPE"));
		assertThat(redis.command("PTTL", RECORD)).isEqualTo(":-1");
	}

	@Test
	void unusableQueueIsReportedAsAnError() {
		one.acquire(KEY, this.holder);
		for (String key : List.of(QUEUE, ENTRIES)) {
			redis.command("DEL", QUEUE, ENTRIES);
			two.enqueue(KEY, this.other);
			replaceWithList(key);
			assertFails(() -> one.extend(KEY, this.holder, 8), "WRONGTYPE");
			assertFails(this::exchange, "WRONGTYPE");
			assertFails(() -> two.enqueue(KEY, this.other), "WRONGTYPE");
		}
		assertThat(one.renew(KEY, this.holder)).isEqualTo(RenewReply.RENEWED);
	}

	@ParameterizedTest
	@EnumSource
	void releaseOfTheHolderFreesOrKeepsTheLock(Release form) {
		one.acquire(KEY, this.holder);
		assertThat(form.send(this.holder)).isEqualTo(new ReleaseReply.Released(false));
		if (form.keep.isZero()) {
			assertThat(redis.command("EXISTS", RECORD)).isEqualTo(":0");
		}
		else {
			assertThat(stored().state()).isEqualTo(State.COOLING);
			assertThat(stored().remaining()).isBetween(TTL, KEEP);
		}
	}

	@ParameterizedTest
	@EnumSource
	void releaseChangesOnlyALockThatItsAttemptHolds(Release form) {
		assertThat(form.send(this.holder)).isInstanceOf(ReleaseReply.NotOwner.class);
		reserve();
		assertThat(form.send(this.holder)).isInstanceOf(ReleaseReply.NotOwner.class);
		assertThat(stored().state()).isEqualTo(State.RESERVED);
		redis.command("DEL", RECORD);
		two.acquire(KEY, this.other);
		assertThat(form.send(this.holder)).isInstanceOf(ReleaseReply.NotOwner.class);
		assertThat(two.renew(KEY, this.other)).isEqualTo(RenewReply.RENEWED);
	}

	/**
	 * Calls the script directly, because only a Cluster makes the store declare queues.
	 */
	@Test
	void batchOfReleasesFindsItsRecordsAmongDeclaredQueueKeys() {
		one.acquire(KEY, this.holder);
		one.acquire(LockKey.of("order"), this.other);
		redis.command("CONFIG", "RESETSTAT");
		String script = new String(LockScript.LEASE.text(ScriptClock.TIME).source(), StandardCharsets.US_ASCII);
		assertThat(redis.command("EVAL", script, "7", MARK, RECORD, QUEUE, ENTRIES, "lock:l:order", "lock:q:order",
				"lock:e:order", "instance", "1000,1000,8,lock:i:", "0", "1h" + this.holder, "1h" + this.other))
			.isEqualTo("0\nF\nF");
		assertThat(redis.command("KEYS", "*")).isEqualTo(MARK);
		assertThat(redis.command("INFO", "commandstats")).contains("cmdstat_del:calls=1,");
	}

	@Test
	void onlyTheHolderProlongsOrExchangesALock() {
		assertNotOwner(this.holder);
		reserve();
		assertNotOwner(this.holder);
		one.acquireAgain(KEY, this.holder);
		expireSoon();
		one.enqueue(KEY, AttemptId.random());
		assertNotOwner(this.other);
		assertThat(stored().remaining()).isLessThan(TTL.dividedBy(2));
	}

	@Test
	void eachRenewalOfABatchHasItsOwnReplyAndTtl() {
		one.acquire(KEY, this.holder);
		expireSoon();
		assertThat(StoreFixture.get(one.store()
			.renew(List.of(new RenewCommand(unusedKey(), this.other, KEEP, TIMEOUT),
					new RenewCommand(KEY, this.holder, TTL, TIMEOUT)))))
			.containsExactly(RenewReply.NOT_OWNER, RenewReply.RENEWED);
		assertFullTtl();
	}

	@Test
	void renewalExtensionAndDuplicateExchangeNeverShortenTheTtl() {
		one.acquire(KEY, this.holder);
		ReleaseReply first = exchange();
		expireSoon();
		assertThat(exchange()).isEqualTo(first);
		assertFullTtl();
		one.renew(KEY, this.successor, KEEP);
		assertThat(exchange()).isEqualTo(first);
		one.renew(KEY, this.successor);
		one.extend(KEY, this.successor, 8);
		assertThat(stored().remaining()).isGreaterThan(TTL);
	}

	@Test
	void extensionRemovesExpiredWaitersAndYieldsToOthers() {
		one.acquire(KEY, this.holder);
		two.enqueue(KEY, this.other);
		assertThat(one.extend(KEY, this.holder, 8)).isInstanceOf(ExtendReply.Yield.class);
		redis.command("HSET", ENTRIES, two.store().instanceId(), "2 is a later format");
		assertThat(one.extend(KEY, this.holder, 8)).isInstanceOf(ExtendReply.Yield.class);
		redis.command("HSET", ENTRIES, two.store().instanceId(), "1s" + this.other + "1");
		redis.command("ZADD", QUEUE, "1", "instance-without-entry");
		ExtendReply.Extended block = (ExtendReply.Extended) one.extend(KEY, this.holder, 8);
		assertThat(stored().lastToken()).isEqualTo(block.firstToken() + 7).isEqualTo(mark());
		assertThat(redis.command("EXISTS", QUEUE, ENTRIES)).isEqualTo(":0");
	}

	@Test
	void exchangeQueuesTheSuccessorBehindAWaitingInstance() {
		one.acquire(KEY, this.holder);
		two.enqueue(KEY, this.other);
		assertThat(exchange()).isEqualTo(new ReleaseReply.Queued(true));
		assertThat(exchange()).as("a duplicate").isEqualTo(new ReleaseReply.Queued(true));
		assertThat(stored().state()).isEqualTo(State.RESERVED);
		assertThat(stored().instance()).isEqualTo(two.store().instanceId());
	}

	@Test
	void acquisitionOfAFreeLockRemovesOnlyItsOwnQueueEntry() {
		two.acquire(KEY, this.other);
		one.enqueue(KEY, this.holder);
		redis.command("DEL", RECORD);
		one.enqueue(KEY, this.successor);
		assertThat(one.release(KEY, this.successor)).isEqualTo(new ReleaseReply.Released(true));
		redis.command("DEL", RECORD);
		two.acquire(KEY, this.other);
		one.enqueue(KEY, this.holder);
		redis.command("DEL", RECORD);
		one.enqueue(KEY, this.holder);
		assertThat(redis.command("EXISTS", QUEUE, ENTRIES)).isEqualTo(":0");
	}

	@ParameterizedTest
	@EnumSource
	void fullServerGrantsOnlyAReservedLock(Acquisition form) {
		reserve();
		redis.command("CONFIG", "SET", "maxmemory", "1");
		assertThat(form.send(this.holder)).isInstanceOf(Granted.class);
		assertThat(exchange()).isInstanceOf(ReleaseReply.Succeeded.class);
		assertThat(one.extend(KEY, this.successor, 8)).isInstanceOf(ExtendReply.Extended.class);
		assertThat(one.releaseAndEnqueue(KEY, this.successor, this.other, 8))
			.isInstanceOf(ReleaseReply.Succeeded.class);
		redis.command("DEL", RECORD);
		assertFails(() -> form.send(this.holder), "maxmemory");
	}

	@Test
	void fullServerRejectsANewLockInTheBatchOfAClaim() {
		reserve();
		redis.command("CONFIG", "SET", "maxmemory", "1");
		List<CompletionStage<AcquireReply>> replies = one.store()
			.acquireEach(List.of(StoreFixture.command(KEY, this.holder, 1, true),
					StoreFixture.command(unusedKey(), this.other, 1, false)));
		assertThat(StoreFixture.get(replies.get(0))).isInstanceOf(Granted.class);
		assertFails(() -> StoreFixture.get(replies.get(1)), "maxmemory");
	}

	@Test
	void fullServerKeepsAReleasedKey() {
		one.acquire(KEY, this.holder);
		LockKey contended = unusedKey();
		one.acquire(contended, this.successor);
		two.enqueue(contended, this.other);
		redis.command("CONFIG", "SET", "maxmemory", "1");
		assertThat(one.release(KEY, this.holder, KEEP)).isInstanceOf(ReleaseReply.Released.class);
		assertThat(one.release(contended, this.successor, KEEP)).isInstanceOf(ReleaseReply.Released.class);
	}

	@Test
	@Order(LAST)
	void replicaDoesNotReportItsStaleRecords() {
		try (RedisServerProcess replica = RedisServerProcess.start();
				StoreFixture acquiring = StoreFixture.lettuce(replica.port());
				StoreFixture renewing = StoreFixture.lettuce(replica.port())) {
			acquiring.acquire(KEY, this.holder);
			replica.command("REPLICAOF", "127.0.0.1", String.valueOf(FreePorts.reserve()));
			assertFails(() -> acquiring.acquire(KEY, this.other), "is a replica");
			assertThat(renewing.renew(KEY, this.other)).isInstanceOf(RenewReply.Failed.class);
		}
	}

	@Test
	@Order(LAST)
	void commandThatRedisExecutesAfterItsDeadlineGrantsNoLock() {
		LockKey contended = unusedKey();
		LockKey uncontended = unusedKey();
		one.acquire(uncontended, this.holder);
		one.acquire(contended, this.holder);
		two.enqueue(contended, this.other);
		// A command with less than 100 ms left would not be sent in the short form.
		Duration timeout = Duration.ofMillis(250);
		redis.command("CLIENT", "PAUSE", "60000", "WRITE");
		List<CompletionStage<?>> replies = new ArrayList<>();
		for (Acquisition form : Acquisition.values()) {
			replies.add(form.submit(LockKey.of("late", form.name()), AttemptId.random(), timeout));
		}
		for (LockKey key : List.of(uncontended, contended)) {
			replies.add(one.store()
				.releaseAndEnqueue(new ReleaseCommand(key, this.holder, Duration.ZERO, timeout),
						new Successor(this.successor, TTL, 1)));
		}
		replies.forEach(
				(reply) -> assertThatExceptionOfType(StoreException.class).isThrownBy(() -> StoreFixture.get(reply)));
		redis.command("CLIENT", "UNPAUSE");
		// This command follows the late ones on their connection.
		assertThat(one.renew(uncontended, this.successor)).isEqualTo(RenewReply.NOT_OWNER);
		assertThat(redis.command("KEYS", "lock:l:late:*")).isEmpty();
		assertThat(redis.command("HEXISTS", "lock:e:" + contended.id(), one.store().instanceId())).isEqualTo(":0");
	}

	private List<ThrowingCallable> commandsOfTheHolder() {
		return List.of(() -> Acquisition.SINGLE.send(this.holder), () -> Acquisition.BATCH.send(this.holder),
				() -> Release.SINGLE.send(this.holder), () -> Release.KEEP.send(this.holder),
				() -> Release.BATCH.send(this.holder), () -> one.extend(KEY, this.holder, 8), this::exchange, () -> {
					if (one.renew(KEY, this.holder) instanceof RenewReply.Failed failed) {
						throw failed.cause();
					}
				});
	}

	private ReleaseReply exchange() {
		return one.releaseAndEnqueue(KEY, this.holder, this.successor, 8);
	}

	private void reserve() {
		AttemptId previous = AttemptId.random();
		two.acquire(KEY, previous);
		one.enqueue(KEY, this.holder);
		assertThat(two.release(KEY, previous)).isEqualTo(new ReleaseReply.Released(true));
	}

	private void assertNotOwner(AttemptId attempt) {
		assertThat(one.renew(KEY, attempt)).isEqualTo(RenewReply.NOT_OWNER);
		assertThat(one.extend(KEY, attempt, 8)).isInstanceOf(ExtendReply.NotOwner.class);
		assertThat(one.releaseAndEnqueue(KEY, attempt, this.successor, 8)).isInstanceOf(ReleaseReply.NotOwner.class);
	}

	private static void assertRecord(long firstToken, int tokens) {
		StoredLock lock = stored();
		assertThat(lock.state()).isEqualTo(State.HELD);
		assertThat(lock.firstToken()).isEqualTo(firstToken);
		assertThat(lock.lastToken()).isEqualTo(firstToken + tokens - 1).isLessThanOrEqualTo(mark());
		assertFullTtl();
	}

	private static void assertFullTtl() {
		assertThat(stored().remaining()).isBetween(TTL.dividedBy(2), TTL);
	}

	private static void assertFails(ThrowingCallable command, String message) {
		assertThatExceptionOfType(StoreException.class).isThrownBy(command).withMessageContaining(message);
	}

	private static StoredLock stored() {
		return StoreFixture.get(one.store().inspect(KEY, TIMEOUT)).orElseThrow();
	}

	private static long mark() {
		return Long.parseLong(redis.command("GET", MARK));
	}

	private static long setMarkAhead() {
		long mark = (System.currentTimeMillis() + Duration.ofHours(1).toMillis()) * 1000;
		redis.command("SET", MARK, String.valueOf(mark));
		return mark;
	}

	private static void expireSoon() {
		redis.command("PEXPIRE", RECORD, String.valueOf(TTL.dividedBy(3).toMillis()));
	}

	private static void replaceWithList(String key) {
		redis.command("DEL", key);
		redis.command("RPUSH", key, "value");
	}

	private static LockKey unusedKey() {
		return LockKey.of("unused", AttemptId.random().toString());
	}

	enum Acquisition {

		SINGLE(1, false, false), BLOCK(8, false, false), REPEATED(1, true, false), BATCH(1, false, true),
		BLOCK_IN_BATCH(8, false, true), REPEATED_BLOCK_IN_BATCH(8, true, true);

		private final int tokens;

		private final boolean repeated;

		private final boolean batched;

		Acquisition(int tokens, boolean repeated, boolean batched) {
			this.tokens = tokens;
			this.repeated = repeated;
			this.batched = batched;
		}

		AcquireReply send(AttemptId attempt) {
			return StoreFixture.get(submit(KEY, attempt, TIMEOUT));
		}

		CompletionStage<AcquireReply> submit(LockKey key, AttemptId attempt, Duration timeout) {
			List<AcquireCommand> commands = new ArrayList<>();
			commands.add(new AcquireCommand(key, attempt, TTL, this.tokens, this.repeated, timeout));
			if (this.batched) {
				commands.add(new AcquireCommand(unusedKey(), AttemptId.random(), TTL, 1, false, timeout));
			}
			return one.store().acquireEach(commands).get(0);
		}

	}

	enum Release {

		SINGLE(Duration.ZERO), KEEP(ExclusiveScriptTests.KEEP), BATCH(Duration.ZERO),
		KEEP_IN_BATCH(ExclusiveScriptTests.KEEP), BATCH_WITH_LOST_LOCK(Duration.ZERO);

		private final Duration keep;

		Release(Duration keep) {
			this.keep = keep;
		}

		ReleaseReply send(AttemptId attempt) {
			ReleaseCommand command = new ReleaseCommand(KEY, attempt, this.keep, TIMEOUT);
			if (this == SINGLE || this == KEEP) {
				return StoreFixture.get(one.store().release(command));
			}
			ReleaseCommand second = new ReleaseCommand(unusedKey(), AttemptId.random(), Duration.ZERO, TIMEOUT);
			boolean lost = this == BATCH_WITH_LOST_LOCK;
			if (!lost) {
				one.acquire(second.key(), second.attempt());
			}
			List<CompletionStage<ReleaseReply>> replies = one.store().releaseEach(List.of(command, second));
			assertThat(StoreFixture.get(replies.get(1)))
				.isInstanceOf(lost ? ReleaseReply.NotOwner.class : ReleaseReply.Released.class);
			assertThat(redis.command("EXISTS", "lock:l:" + second.key().id())).isEqualTo(":0");
			return StoreFixture.get(replies.get(0));
		}

	}

}
