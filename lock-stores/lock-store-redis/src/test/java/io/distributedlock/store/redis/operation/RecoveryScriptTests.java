package io.distributedlock.store.redis.operation;

import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

import io.distributedlock.spi.AttemptId;
import io.distributedlock.store.redis.protocol.Ascii;
import io.distributedlock.store.redis.protocol.LockScript;
import io.distributedlock.store.redis.protocol.ScriptClock;
import io.distributedlock.store.redis.server.RedisGroup;
import io.distributedlock.store.redis.server.RedisServerProcess;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Runs the scripts of the recovery directly (rule R18). The server key imitates a former
 * primary, so that no test has to restart the server or wait for a pause.
 */
class RecoveryScriptTests {

	private static final String MARK = "lock:mark";

	private static final String SERVER = "lock:server";

	private static final String RECORD = "lock:l:stock";

	private static final String SHARES = "lock:h:stock";

	private static final String OWNERS = "lock:o:stock";

	private static final String FORMER = "f".repeat(24);

	private static final long PAUSE = 1_500_000;

	private static final long RESTART_PAUSE = 5_000_000;

	private static final long FUTURE = 8_000_000_000_000_000L;

	private static final long TOKEN = 1_000_000_000_000_000L;

	private static final int TTL = 60_000;

	private static final String OLD = "uptime_in_seconds:30";

	private static final String YOUNG = "uptime_in_seconds:29";

	private static final String PROMOTED = OLD + "\\nmaster_replid2:" + "a".repeat(40);

	private static final String WITH_INFO = """
			local original = redis
			local redis = { call = original.call, error_reply = original.error_reply }
			function redis.pcall(command, ...)
			  local reply = original.pcall(command, ...)
			  return command == 'INFO' and type(reply) == 'string' and '\\n%s\\n' .. reply or reply
			end
			""";

	@AutoClose
	private static RedisServerProcess redis;

	private static String id;

	/** The lines that scripts find before those of {@code INFO}. */
	private static String info;

	private final String holder = AttemptId.random().toString();

	private final String other = AttemptId.random().toString();

	@BeforeAll
	static void start() {
		redis = RedisServerProcess.start();
		info = OLD;
		id = visit("s").id();
	}

	@BeforeEach
	void reset() {
		info = OLD;
		redis.command("CONFIG", "SET", "maxmemory", "0", "maxmemory-policy", "noeviction");
		redis.command("ACL", "SETUSER", "default", "+info");
		redis.command("FLUSHALL");
	}

	@ParameterizedTest
	@ValueSource(strings = { "r", "s" })
	void serverWithTheDataOfAnotherPrimaryPausesOnce(String client) {
		redis.command("SET", SERVER, FORMER + ",0,0");
		Report first = visit(client);
		assertThat(first.pause()).isEqualTo(PAUSE);
		assertThat(redis.command("GET", MARK)).isEqualTo(String.valueOf(first.pauseEnd()));
		assertThat(visit(client).pauseEnd()).isEqualTo(first.pauseEnd());
	}

	@Test
	void emptyServerPausesForARunningClientThatKnowsAnotherPrimary() {
		assertThat(visit("r" + FORMER + "=0,").pause()).isEqualTo(PAUSE);
	}

	@Test
	void flushStartsNoPauseAndDoesNotEndOne() {
		assertThat(visit("r" + id + "=0,").pauseEnd()).isZero();
		assertThat(redis.command("EXISTS", MARK)).isEqualTo(":0");
		redis.command("FLUSHALL");
		long end = now() + PAUSE;
		assertThat(visit("r" + id + "=" + end + ",").pauseEnd()).isEqualTo(end);
	}

	@Test
	void onlyARunningClientThatDoesNotKnowTheServerLengthensTheFirstPause() {
		long end = now() + PAUSE - 2;
		redis.command("SET", SERVER, id + "," + end + "," + (end + 2));
		assertThat(visit("s").pauseEnd()).isEqualTo(end);
		assertThat(visit("r" + id + "=0,").pauseEnd()).isEqualTo(end);
		assertThat(visit("r" + id + "=" + (end + 1) + ",").pauseEnd()).isEqualTo(end + 1);
		assertThat(visit("r").pauseEnd()).isEqualTo(end + 2);
	}

	@Test
	void restartedServerPausesLongerThanAPromotedOne() {
		info = YOUNG;
		Report report = visit("r");
		assertThat(report.pause()).isEqualTo(RESTART_PAUSE);
		redis.command("FLUSHALL");
		assertThat(visit("r" + id + "=" + report.pauseEnd() + ",").pauseEnd()).as("in another bucket")
			.isEqualTo(report.pauseEnd());
		info = PROMOTED;
		assertThat(visit("r").pause()).isEqualTo(PAUSE);
	}

	@Test
	void firstStartOnAYoungServerLeavesTimeForRunningClients() {
		info = YOUNG;
		Report report = visit("s");
		assertThat(report.pause()).isEqualTo(PAUSE);
		assertThat(redis.command("GET", SERVER)).endsWith("," + (report.time() + RESTART_PAUSE));
	}

	@Test
	void firstStartOnAnOldServerPausesOnlyIfItWasPromoted() {
		assertThat(visit("s").pauseEnd()).isZero();
		redis.command("FLUSHALL");
		info = PROMOTED;
		assertThat(visit("s").pause()).isEqualTo(PAUSE);
	}

	@Test
	void trustInAClusterNodeDoesNotApplyToAnotherNode() {
		try (RedisServerProcess node = RedisServerProcess.start("--cluster-enabled", "yes")) {
			node.command("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
			Awaitility.await().until(() -> node.command("CLUSTER", "INFO").contains("cluster_state:ok"));
			String nodeId = node.command("CLUSTER", "MYID");
			List<String> keys = List.of("{b}:mark", "{b}:server");
			assertThat(Report.of(eval(node, LockScript.RECOVER, false, keys, "7", "one", "", "s")).view())
				.endsWith(",0,," + nodeId);
			node.command("SET", "{b}:mark", String.valueOf(TOKEN));
			assertThat(acquireOnNode(node, FUTURE + FORMER + "0".repeat(40))).startsWith("#");
			assertThat(acquireOnNode(node, FUTURE + FORMER + nodeId)).endsWith("\nG");
			node.command("ACL", "SETUSER", "default", "-cluster");
			assertThat(Report.of(eval(node, LockScript.RECOVER, false, keys, "7", "one", "", "s")).view())
				.endsWith(",0,");
		}
	}

	@Test
	void onlyAClusterNodeListsItsSlots() {
		List<String> keys = List.of("{b}:mark", "{b}:server");
		redis.command("CONFIG", "RESETSTAT");
		assertThat(eval(redis, LockScript.RECOVER, false, keys, "7", "one", "S", "s")).endsWith("\nY");
		assertThat(redis.command("INFO", "errorstats")).doesNotContain("errorstat_ERR");
		try (RedisServerProcess node = RedisServerProcess.start("--cluster-enabled", "yes",
				"--cluster-require-full-coverage", "no")) {
			node.command("CLUSTER", "ADDSLOTSRANGE", "0", "9000", "9002", "9002");
			Awaitility.await().until(() -> node.command("CLUSTER", "INFO").contains("cluster_state:ok"));
			assertThat(eval(node, LockScript.RECOVER, false, keys, "7", "one", "S", "s")).endsWith("\nY0-9000 9002");
			node.command("ACL", "SETUSER", "default", "-cluster|nodes");
			assertThat(eval(node, LockScript.RECOVER, false, keys, "7", "one", "S", "s")).endsWith("\nY");
		}
	}

	private String acquireOnNode(RedisServerProcess node, String view) {
		return eval(node, LockScript.LEASE, true, List.of("{b}:mark", "{b}:l:stock", "{b}:server"), "one",
				"1000,1000,7,lock:i:", "00010001" + FUTURE + "n" + TTL, "1h" + this.holder, view);
	}

	@Test
	void pauseThatHasEndedIsNotLengthened() {
		redis.command("SET", SERVER, id + ",1," + (now() + PAUSE));
		assertThat(visit("r").pauseEnd()).isEqualTo(1);
	}

	@Test
	void clockThatWasSetBackDoesNotLengthenThePause() {
		redis.command("SET", SERVER, id + "," + FUTURE + "," + FUTURE);
		Report report = visit("r");
		assertThat(report.pause()).isEqualTo(RESTART_PAUSE);
		assertThat(visit("r").pauseEnd()).isEqualTo(report.pauseEnd());
	}

	@Test
	void endThatAClientLearnedBeforeTheClockWasSetBackDoesNotProlongThePause() {
		String known = "r" + id + "=" + (now() + 40_000_000) + ",";
		redis.command("SET", SERVER, id + "," + FUTURE + "," + FUTURE);
		long end = visit(known).pauseEnd();
		assertThat(visit(known).pauseEnd()).isEqualTo(end);
		redis.command("FLUSHALL");
		assertThat(visit(known).pauseEnd()).as("in a bucket that was not used before").isZero();
	}

	@ParameterizedTest
	@ValueSource(strings = { "8000000000000000", "foreign" })
	void pauseDoesNotLowerOrReplaceTheMark(String mark) {
		redis.command("SET", MARK, mark);
		assertThat(visit("r").pause()).isEqualTo(PAUSE);
		assertThat(redis.command("GET", MARK)).isEqualTo(mark);
	}

	@Test
	void promotionChangesTheIdAndAReplicaIsRejected() {
		try (RedisServerProcess server = RedisServerProcess.start()) {
			List<String> keys = List.of(MARK, SERVER);
			Report before = Report.of(eval(server, LockScript.RECOVER, false, keys, "8", "one", "", "s"));
			server.command("REPLICAOF", "127.0.0.1", "0");
			assertThat(eval(server, LockScript.RECOVER, false, keys, "8", "one", "", "s")).startsWith("-READONLY");
			server.command("REPLICAOF", "NO", "ONE");
			Report after = Report.of(eval(server, LockScript.RECOVER, false, keys, "8", "one", "", "s"));
			assertThat(after.id()).isNotEqualTo(before.id());
			assertThat(after.pause()).isEqualTo(PAUSE);
		}
	}

	@Test
	void replicaDoesNotConfirmARecordThatItHas() {
		try (RedisServerProcess server = RedisServerProcess.start()) {
			server.command("SET", RECORD, "1h" + this.holder + TOKEN + TOKEN + "one", "PX", String.valueOf(TTL));
			server.command("REPLICAOF", "127.0.0.1", "0");
			assertThat(eval(server, LockScript.CHECK, false, List.of(RECORD), "8", 'w' + this.holder)).startsWith("E")
				.contains("READONLY");
		}
	}

	@Test
	void evictionPolicyIsReportedOnlyIfTheServerCanEvict() {
		redis.command("CONFIG", "SET", "maxmemory", "1gb");
		assertThat(visit("s").view()).isEqualTo(id + ",0,");
		redis.command("CONFIG", "SET", "maxmemory-policy", "volatile-lru");
		assertThat(visit("s").view()).isEqualTo(id + ",0,volatile-lru");
		redis.command("CONFIG", "SET", "maxmemory", "0");
		assertThat(visit("s").view()).isEqualTo(id + ",0,");
	}

	@Test
	void replicaIsCountedButAReaderOfTheReplicationStreamIsNot() throws IOException {
		try (RedisGroup group = RedisGroup.start(1);
				Socket reader = new Socket("127.0.0.1", group.servers().get(0).port())) {
			RedisServerProcess primary = group.servers().get(0);
			reader.getOutputStream().write(Ascii.bytes("SYNC\r\n"));
			Awaitility.await().until(() -> primary.command("INFO", "replication").contains("port=0,state=online"));
			String reply = eval(primary, LockScript.RECOVER, false, List.of(MARK, SERVER), "8", "one", "", "s");
			assertThat(Report.of(reply).view()).endsWith(",1,");
		}
	}

	@Test
	void serverNeedsOnlyARunIdToBeIdentified() {
		assertThat(visitWithOnly("master_replid2:" + FORMER)).isEqualTo("?INFO reports no run_id");
		assertThat(visitWithOnly("run_id:1")).isEqualTo("?INFO reports no run_id");
		assertThat(Report.of(visitWithOnly("run_id:" + FORMER)).id()).isEqualTo("f".repeat(12) + "0".repeat(12));
	}

	private static String visitWithOnly(String field) {
		String shortInfo = "local redis = { call = redis.call, pcall = function() return '\\n" + field + "' end }\n";
		String script = Ascii.text(LockScript.RECOVER.text(ScriptClock.TIME, false, false).source());
		return redis.command("EVAL", shortInfo + script, "2", MARK, SERVER, "8", "one", "", "s");
	}

	@Test
	void promotedPrimaryKeepsItsIdWhenItFreesItsBacklog() {
		info = PROMOTED;
		String promoted = visit("s").id();
		redis.command("SET", SERVER, promoted + ",0,0");
		info = OLD;
		Report report = visit("s");
		assertThat(report.id()).isEqualTo(promoted).isNotEqualTo(id);
		assertThat(report.pauseEnd()).isZero();
		redis.command("FLUSHALL");
		Report otherBucket = visit("r" + FORMER + "=0," + promoted + "=0,");
		assertThat(otherBucket.id()).isEqualTo(promoted);
		assertThat(otherBucket.pauseEnd()).isZero();
	}

	@Test
	void restoredSharesExpire() {
		pause();
		recover('*', FORMER, FUTURE);
		for (String key : List.of(SHARES, OWNERS)) {
			assertThat(Long.parseLong(redis.command("PTTL", key).substring(1))).isGreaterThan(TTL / 2);
		}
	}

	@Test
	void serverWithoutInfoIsReported() {
		redis.command("ACL", "SETUSER", "default", "-info");
		assertThat(acquire("0 r")).startsWith("?");
		assertThat(recover('w', FORMER, FUTURE)).startsWith("?").doesNotContain("\n");
		assertThat(redis.command("DBSIZE")).isEqualTo(":0");
	}

	@Test
	void acquisitionNeedsTheCurrentViewOfAServerThatIsNotPaused() {
		String known = " r" + id + "=0,";
		assertThat(acquire("0" + id + ",0," + known)).as("the server key was written").startsWith("!");
		assertThat(acquire("0" + id + ",1," + known)).as("another number of replicas").startsWith("!");
		assertThat(redis.command("EXISTS", RECORD)).isEqualTo(":0");
		assertThat(acquire("0" + id + ",0," + known)).endsWith("\nG");
		pause();
		assertThat(acquire("0" + id + ",0," + known)).startsWith("!");
		assertThat(redis.command("EXISTS", RECORD)).isEqualTo(":0");
	}

	@Test
	void trustEndsAtItsTimeAndDoesNotBypassAPause() {
		assertThat(acquire(FUTURE + id)).as("an empty server").startsWith("#");
		redis.command("SET", SERVER, FORMER + ",0,0");
		assertThat(acquire(FUTURE + id)).as("another primary").startsWith("#");
		redis.command("SET", SERVER, id + ",0,0");
		redis.command("SET", MARK, String.valueOf(TOKEN));
		assertThat(acquire(TOKEN + id)).as("expired trust").startsWith("#");
		redis.command("DEL", MARK);
		assertThat(acquire(FUTURE + id)).endsWith("\nG");
		pause();
		assertThat(acquire(FUTURE + id)).as("a pause").startsWith("#");
	}

	@Test
	void trustedAcquisitionReadsNothingButTheMark() {
		redis.command("SET", MARK, String.valueOf(TOKEN));
		redis.command("CONFIG", "RESETSTAT");
		assertThat(acquire(FUTURE + id)).endsWith("\nG");
		assertThat(redis.command("INFO", "commandstats")).contains("cmdstat_get:calls=1,")
			.doesNotContain("cmdstat_info");
	}

	@ParameterizedTest
	@ValueSource(chars = { 'w', '*', '+' })
	void missingRecordIsRestoredOnlyDuringThePauseOfAnotherPrimary(char kind) {
		redis.command("SET", SERVER, id + ",0,0");
		assertThat(recover(kind, FORMER, FUTURE)).as("after the pause").endsWith("\nM");
		pause();
		assertThat(recover(kind, id, FUTURE)).as("the same primary").endsWith("\nM");
		assertThat(recover(kind, FORMER, TOKEN)).as("after the deadline").endsWith("\nL");
		assertThat(check(kind, this.holder)).isEqualTo("M");
		redis.command("CONFIG", "SET", "maxmemory", "1");
		assertThat(recover(kind, FORMER, FUTURE)).endsWith("\nY");
		assertThat(check(kind, this.holder)).isEqualTo("Y");
		assertThat(check(kind, this.other)).isEqualTo("M");
		assertThat(recover(kind, id, FUTURE)).endsWith("\nY");
		assertThat(ttl()).isBetween(TTL / 2L, TTL + 1L);
	}

	@ParameterizedTest
	@ValueSource(strings = { "cw", "p+" })
	void keptRecordReplacesItsFormerHolderButNoLaterOne(String kinds) {
		char kept = kinds.charAt(0);
		char held = kinds.charAt(1);
		pause();
		store('w', this.other, TOKEN + 1, TTL);
		assertThat(recover(kept, FORMER, FUTURE)).endsWith("\nM");
		store(held, this.holder, TOKEN, TTL);
		assertThat(check(kept, this.holder)).isEqualTo("M");
		assertThat(recover(kept, FORMER, FUTURE)).endsWith("\nY");
		assertThat(check(kept, this.holder)).isEqualTo("Y");
		assertThat(check(held, this.holder)).isEqualTo("M");
	}

	@ParameterizedTest
	@ValueSource(chars = { 'd', 'c', 'p' })
	void recordWithoutAHolderIsRestoredOnlyIfTheServerHasMissedIt(char kind) {
		pauseWithMark(TOKEN);
		visit("r");
		assertThat(recover(kind, FORMER, FUTURE)).as("released").endsWith("\nM");
		assertThat(recover('w', FORMER, FUTURE)).as("a held lock").endsWith("\nY");
		pauseWithMark(TOKEN - 1);
		assertThat(recover(kind, FORMER, FUTURE)).as("missed").endsWith("\nY");
		assertThat(check((kind == 'd') ? 'w' : kind, this.holder)).isEqualTo("Y");
	}

	@ParameterizedTest
	@ValueSource(strings = { "cw", "p+" })
	void keptRecordIsRestoredIfTheServerHasMissedOnlyItsRelease(String kinds) {
		pauseWithMark(TOKEN);
		store(kinds.charAt(1), this.holder, TOKEN, TTL);
		assertThat(recover(kinds.charAt(0), FORMER, FUTURE)).endsWith("\nY");
	}

	@Test
	void keptKeyIsRestoredWithTheLatestTokenOfItsWriters() {
		pause();
		recover('c', FORMER, FUTURE);
		assertThat(redis.command("GET", RECORD)).isEqualTo(keptKey(digits(TOKEN)));
		assertThat(ttl()).isBetween(TTL / 2L, TTL + 1L);
		redis.command("SET", RECORD, keptKey(digits(TOKEN - 1)), "PX", "9000");
		recover('c', FORMER, FUTURE);
		assertThat(redis.command("GET", RECORD)).isEqualTo(keptKey(digits(TOKEN)));
		for (String later : List.of(keptKey(digits(TOKEN + 1)), keptKey(".".repeat(16)))) {
			redis.command("SET", RECORD, later, "PX", "9000");
			assertThat(recover('c', FORMER, FUTURE)).endsWith("\nY");
			assertThat(redis.command("GET", RECORD)).isEqualTo(later);
		}
	}

	@ParameterizedTest
	@ValueSource(chars = { 'w', 'd', '*', '+' })
	void holderReplacesARestoredKeptKeyOnlyIfThatIsOlder(char kind) {
		pause();
		redis.command("SET", RECORD, keptKey(digits(TOKEN + 1)), "PX", "9000");
		assertThat(recover(kind, FORMER, FUTURE)).endsWith("\nM");
		redis.command("SET", RECORD, keptKey(digits(TOKEN - 1)), "PX", "9000");
		assertThat(recover(kind, FORMER, FUTURE)).endsWith("\nY");
		assertThat(check((kind == 'd') ? 'w' : kind, this.holder)).isEqualTo("Y");
	}

	private static String keptKey(String token) {
		return "1c......" + token + "0".repeat(32);
	}

	@Test
	void restoredShareHasItsTokenAndItsInstance() {
		pause();
		recover('+', FORMER, FUTURE);
		assertThat(redis.command("HGET", OWNERS, this.holder)).isEqualTo("h" + TOKEN + "one");
	}

	@Test
	void keptPermitIsRestoredAsAReleaseWritesIt() {
		pause();
		store('+', this.holder, TOKEN, TTL / 6);
		recover('p', FORMER, FUTURE);
		assertThat(redis.command("ZRANGE", SHARES, "0", "-1")).isEqualTo("c" + this.holder);
		assertThat(redis.command("HGETALL", OWNERS).lines()).containsExactly("c" + this.holder, "c" + digits(0));
		assertThat(ttl()).isBetween(TTL / 2L, TTL + 1L);
	}

	@Test
	void restoredRecordHasItsTokensAndRaisesTheMark() {
		pause();
		String mark = redis.command("GET", MARK);
		recover('w', FORMER, FUTURE);
		assertThat(redis.command("GET", RECORD)).isEqualTo("1w" + this.holder + TOKEN + (TOKEN + 9) + "one");
		assertThat(redis.command("GET", MARK)).isEqualTo(mark);
		redis.command("SET", MARK, String.valueOf(TOKEN));
		recover('w', FORMER, FUTURE);
		assertThat(redis.command("GET", MARK)).isEqualTo(String.valueOf(TOKEN + 9));
		redis.command("SET", MARK, "foreign");
		assertThat(recover('w', FORMER, FUTURE)).endsWith("\nY");
	}

	@ParameterizedTest
	@ValueSource(chars = { 'w', '*', '+' })
	void lostRenewalIsRepairedEvenAfterThePauseAndNoTtlIsShortened(char kind) {
		redis.command("SET", SERVER, id + ",0,0");
		store(kind, this.holder, TOKEN, TTL / 6);
		assertThat(recover(kind, FORMER, FUTURE)).endsWith("\nY");
		assertThat(ttl()).isGreaterThan(TTL / 2);
		store(kind, this.holder, TOKEN, 10 * TTL);
		recover(kind, FORMER, FUTURE);
		assertThat(ttl()).isGreaterThan(5 * TTL);
	}

	@ParameterizedTest
	@ValueSource(strings = { "ww", "w*", "w+", "*w", "+w", "*+", "+*" })
	void earlierHolderIsReplacedAndALaterOneIsNot(String kinds) {
		char restored = kinds.charAt(0);
		char stored = kinds.charAt(1);
		pause();
		store(stored, this.other, TOKEN + 1, TTL);
		assertThat(recover(restored, FORMER, FUTURE)).endsWith("\nM");
		assertThat(check(stored, this.other)).isEqualTo("Y");
		store(stored, this.other, TOKEN - 1, TTL);
		assertThat(recover(restored, FORMER, FUTURE)).endsWith("\nY");
		assertThat(check(restored, this.holder)).isEqualTo("Y");
		assertThat(check(stored, this.other)).isEqualTo("M");
	}

	@Test
	void readerWithTheTokenOfAWriterCameAfterIt() {
		pause();
		store('*', this.other, TOKEN, TTL);
		redis.command("HSET", OWNERS, "earlier", "h" + digits(TOKEN - 1) + "two");
		assertThat(recover('w', FORMER, FUTURE)).endsWith("\nM");
		store('w', this.other, TOKEN, TTL);
		assertThat(recover('*', FORMER, FUTURE)).endsWith("\nY");
	}

	@ParameterizedTest
	@ValueSource(chars = { '*', '+' })
	void restoredShareJoinsLaterSharesOfItsKind(char kind) {
		pause();
		store(kind, this.other, TOKEN + 1, TTL);
		assertThat(recover(kind, FORMER, FUTURE)).endsWith("\nY");
		assertThat(check(kind, this.other)).isEqualTo("Y");
	}

	@Test
	void onlyACallThatRestoresManyRecordsProlongsAPauseThatIsAboutToEnd() {
		pause();
		String longPause = redis.command("GET", SERVER);
		recoverMany(64);
		assertThat(Long.parseLong(redis.command("GET", SERVER).split(",")[1]))
			.isGreaterThanOrEqualTo(Long.parseLong(longPause.split(",")[1]));
		assertThat(prolongationAfter(63)).isZero();
		assertThat(prolongationAfter(64)).isPositive();
		assertThat(redis.command("GET", SERVER)).contains("," + redis.command("GET", MARK) + ",");
	}

	@Test
	void markRisesToTheHighestTokenOfACall() {
		redis.command("SET", SERVER, id + "," + (now() + PAUSE) + ",0");
		recoverMany(3);
		assertThat(redis.command("GET", MARK)).isEqualTo(String.valueOf(TOKEN + 1));
	}

	@Test
	void keptKeyAndForeignValueAreNotReplaced() {
		pause();
		String kept = "1c" + ".".repeat(22) + "0".repeat(32);
		redis.command("SET", RECORD, kept);
		assertThat(recover('w', FORMER, FUTURE)).endsWith("\nM");
		assertThat(redis.command("GET", RECORD)).isEqualTo(kept);
		redis.command("SET", RECORD, "foreign");
		assertThat(recover('w', FORMER, FUTURE)).endsWith("\nC");
		assertThat(check('w', this.holder)).isEqualTo("C");
	}

	@Test
	void shareThatHasExpiredOrIsOnlyReservedOrHasNoRecordIsMissing() {
		store('*', this.holder, TOKEN, TTL);
		redis.command("ZADD", SHARES, "1", this.holder);
		assertThat(check('*', this.holder)).isEqualTo("M");
		store('*', this.holder, TOKEN, TTL);
		redis.command("HSET", OWNERS, this.holder, "r" + digits(0) + "one");
		assertThat(check('*', this.holder)).isEqualTo("M");
		store('*', this.holder, TOKEN, TTL);
		redis.command("SET", RECORD, "1h" + this.other + TOKEN + TOKEN + "two");
		assertThat(check('*', this.holder)).isEqualTo("M");
	}

	@Test
	void severalLocksAreCheckedWithOrWithoutTheKeysOfTheirShares() {
		store('w', this.holder, TOKEN, TTL);
		String asked = 'w' + this.holder;
		assertThat(eval(redis, LockScript.CHECK, false, List.of("lock:l:free", RECORD), "8", asked, asked))
			.isEqualTo("M\nY");
		assertThat(eval(redis, LockScript.CHECK, false,
				List.of("lock:l:free", "lock:h:free", "lock:o:free", RECORD, SHARES, OWNERS), "8", asked, asked))
			.isEqualTo("M\nY");
	}

	/** Repeats the call until it has run within a pause that has little time left. */
	private long prolongationAfter(int records) {
		return Awaitility.await().pollDelay(Duration.ZERO).until(() -> {
			redis.command("FLUSHALL");
			long end = now() + PAUSE / 4;
			redis.command("SET", SERVER, id + "," + end + "," + end);
			boolean inTime = recoverMany(records).endsWith("Y");
			return inTime ? Long.parseLong(redis.command("GET", SERVER).split(",")[1]) - end : -1;
		}, (prolongation) -> prolongation >= 0);
	}

	private String recoverMany(int records) {
		List<String> keys = new ArrayList<>(List.of(MARK));
		List<String> arguments = new ArrayList<>(List.of("8", "one"));
		for (int i = 0; i < records; i++) {
			keys.add(RECORD + i);
			arguments.add('w' + this.holder + TOKEN + (TOKEN + i % 2) + FORMER + FUTURE + TTL);
		}
		keys.add(SERVER);
		arguments.add("r");
		return eval(redis, LockScript.RECOVER, false, keys, arguments.toArray(String[]::new));
	}

	private static void pauseWithMark(long mark) {
		redis.command("FLUSHALL");
		redis.command("SET", MARK, String.valueOf(mark));
		visit("r");
	}

	private static void pause() {
		redis.command("FLUSHALL");
		visit("r");
	}

	private static void store(char kind, String attempt, long token, int ttl) {
		redis.command("DEL", SHARES, OWNERS);
		String head = (kind == 'w') ? "1h" + attempt + digits(token) + digits(token)
				: "1s" + kind + ".".repeat(21) + "0".repeat(32);
		redis.command("SET", RECORD, head + "two", "PX", String.valueOf(ttl));
		if (kind != 'w') {
			redis.command("ZADD", SHARES, String.valueOf(now() / 1000 + ttl), attempt);
			redis.command("HSET", OWNERS, attempt, "h" + digits(token) + "two");
		}
	}

	private String acquire(String view) {
		return eval(redis, LockScript.LEASE, true, List.of(MARK, RECORD, SERVER), "one", "1000,1000,8,lock:i:",
				"00010001" + FUTURE + "n" + TTL, "1h" + this.holder, view);
	}

	private String recover(char kind, String primary, long notAfter) {
		return eval(redis, LockScript.RECOVER, false, List.of(MARK, RECORD, SERVER), "8", "one",
				kind + this.holder + TOKEN + (TOKEN + 9) + primary + notAfter + TTL, "r");
	}

	private static String check(char kind, String attempt) {
		return eval(redis, LockScript.CHECK, false, List.of(RECORD), "8", kind + attempt);
	}

	private static Report visit(String known) {
		return Report.of(eval(redis, LockScript.RECOVER, false, List.of(MARK, SERVER), "8", "one", "", known));
	}

	private static String eval(RedisServerProcess server, LockScript script, boolean guarded, List<String> keys,
			String... arguments) {
		List<String> words = new ArrayList<>(List.of("EVAL",
				WITH_INFO.formatted(info) + Ascii.text(script.text(ScriptClock.TIME, guarded, false).source()),
				String.valueOf(keys.size())));
		words.addAll(keys);
		words.addAll(List.of(arguments));
		return server.command(words.toArray(String[]::new));
	}

	private static long now() {
		String[] time = redis.command("TIME").split("\n");
		return TimeUnit.SECONDS.toMicros(Long.parseLong(time[0])) + Long.parseLong(time[1]);
	}

	private static long ttl() {
		return Long.parseLong(redis.command("PTTL", RECORD).substring(1));
	}

	private static String digits(long token) {
		return "%016d".formatted(token);
	}

	private record Report(long time, long pauseEnd, String view) {

		static Report of(String reply) {
			assertThat(reply).startsWith("!").endsWith("\nY");
			String[] fields = reply.substring(1, reply.indexOf('\n')).split(",", 3);
			return new Report(Long.parseLong(fields[0]), Long.parseLong(fields[1]), fields[2]);
		}

		long pause() {
			return this.pauseEnd - this.time;
		}

		String id() {
			return this.view.substring(0, this.view.indexOf(','));
		}

	}

}
