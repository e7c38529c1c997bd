package io.distributedlock.store.redis.redlock;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.store.redis.dispatch.Operation;
import io.distributedlock.store.redis.operation.HolderRecord;
import io.distributedlock.store.redis.operation.RaiseOperation;
import io.distributedlock.store.redis.operation.RestoreOperation;
import io.distributedlock.store.redis.operation.StoreContext;
import io.distributedlock.store.redis.operation.VerifyOperation;
import io.distributedlock.store.redis.server.RedisServerProcess;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests the scripts that confirm Redlock's tokens and restore its records on one server.
 */
@Tag("gate")
class RedlockScriptTests {

	private static final LockKey KEY = LockKey.of("stock");

	private static final String RECORD = "lock:l:stock";

	private static final String MARK = "lock:mark";

	private static final Duration TTL = Duration.ofMinutes(10);

	@AutoClose
	private static RedisServerProcess redis;

	@AutoClose
	private static RedlockNode node;

	private final AttemptId attempt = AttemptId.random();

	private final AttemptId restored = AttemptId.random();

	@BeforeAll
	static void start() {
		redis = RedisServerProcess.start();
		node = RedlockNodesTests.node(redis.port());
		node.connect((info) -> {
		});
	}

	@AfterEach
	void reset() {
		redis.command("FLUSHALL");
	}

	@Test
	void confirmationStoresTheTokensAndRestartsTheTtl() {
		hold(this.attempt);
		assertThat(raise(20, 29)).isTrue();
		assertThat(redis.command("GET", RECORD)).isEqualTo("1h" + this.attempt + content(20, 29));
		assertFullTtl();
		assertThat(raise(RaiseOperation.SAME_FIRST, 39)).isTrue();
		assertThat(redis.command("GET", RECORD)).isEqualTo("1h" + this.attempt + content(20, 39));
	}

	@Test
	void restorationReplacesThePlaceholder() {
		hold(this.attempt);
		assertThat(verify()).contains(new HolderRecord(this.attempt, content(1, 1)));
		assertThat(restore(29)).isTrue();
		assertThat(redis.command("GET", RECORD)).isEqualTo("1h" + this.restored + content(20, 29));
		assertFullTtl();
	}

	@Test
	void markRisesToTheLastTokenAndNeverFalls() {
		for (Function<Long, Boolean> write : List.<Function<Long, Boolean>>of((last) -> raise(20, last),
				this::restore)) {
			redis.command("DEL", MARK);
			for (long[] step : new long[][] { { 29, 29 }, { 39, 39 }, { 25, 39 } }) {
				hold(this.attempt);
				assertThat(write.apply(step[0])).isTrue();
				assertThat(Long.parseLong(redis.command("GET", MARK))).isEqualTo(step[1]);
			}
		}
	}

	@Test
	void freeLockAndAnotherHoldersLockAreNeitherConfirmedNorChanged() {
		for (int i = 0; i < 2; i++) {
			String record = redis.command("GET", RECORD);
			assertThat(raise(20, 29)).isFalse();
			assertThat(restore(29)).isFalse();
			assertThat(verify()).isEmpty();
			assertThat(redis.command("GET", RECORD)).isEqualTo(record);
			hold(AttemptId.random());
		}
	}

	@Test
	void unusableMarkOrRecordIsAnError() {
		hold(this.attempt);
		for (String mark : List.of("-1", "00000000000000001")) {
			redis.command("SET", MARK, mark);
			assertWritesFail(MARK);
		}
		redis.command("DEL", MARK);
		redis.command("RPUSH", MARK, "value");
		assertWritesFail("WRONGTYPE");
		redis.command("SET", RECORD, "2h" + this.attempt + content(1, 1));
		assertWritesFail("newer version");
	}

	private void assertWritesFail(String message) {
		for (ThrowingCallable write : List.<ThrowingCallable>of(() -> raise(20, 29), () -> restore(29))) {
			assertThatExceptionOfType(StoreException.class).isThrownBy(write).withMessageContaining(message);
		}
	}

	private boolean raise(long first, long last) {
		return StoreFixture.get(node.raise(KEY, this.attempt, first, last, TTL, deadline()));
	}

	private boolean restore(long last) {
		HolderRecord record = new HolderRecord(this.restored, content(20, last));
		return send((server) -> new RestoreOperation(server, KEY, this.attempt, record, TTL, deadline()));
	}

	private Optional<HolderRecord> verify() {
		return send((server) -> new VerifyOperation(server, KEY, this.attempt, deadline()));
	}

	private static <R> R send(Function<StoreContext, Operation<R>> operation) {
		return StoreFixture
			.get(node.sendTogether(List.of(KEY), deadline(), (server, key) -> operation.apply(server)).get(0));
	}

	private static long deadline() {
		return System.nanoTime() + StoreFixture.TIMEOUT.toNanos();
	}

	private static void hold(AttemptId holder) {
		redis.command("SET", RECORD, "1h" + holder + content(1, 1), "PX", "60000");
	}

	private static String content(long first, long last) {
		return "%016d%016dinstance".formatted(first, last);
	}

	private static void assertFullTtl() {
		assertThat(Long.parseLong(redis.command("PTTL", RECORD).substring(1))).isBetween(TTL.toMillis() / 2,
				TTL.toMillis());
	}

}
