package io.distributedlock.store.redis.redlock;

import java.time.Duration;
import java.util.Optional;

import io.distributedlock.LockInspector.StoredLock;
import io.distributedlock.LockInspector.StoredLock.State;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.redis.RedlockFixture;
import io.distributedlock.store.redis.RedlockLockStore;
import io.distributedlock.store.redis.StoreFixture;
import io.distributedlock.test.RealTimeBench;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * The result of an inspection when the five servers have different records.
 */
@Tag("all")
class RedlockInspectionTests {

	private static final Duration TTL = Duration.ofMinutes(10);

	private static final String NONE = "";

	private static final String KEPT = "1c" + ".".repeat(22) + "0".repeat(32);

	/** A server with this value returns no usable reply. */
	private static final String UNREADABLE = "not a lock record";

	private static RedlockFixture redlock;

	private static RedlockLockStore store;

	private final AttemptId attempt = AttemptId.random();

	private final LockKey key = LockKey.of("stock", this.attempt.toString());

	@BeforeAll
	static void start() {
		redlock = new RedlockFixture(5);
		store = redlock.connect();
	}

	@AfterAll
	static void stop() {
		redlock.close();
	}

	@Test
	void lockIsHeldWhileItsExtensionIsUnconfirmed() {
		write(held("a", 10, 20), held("a", 10, 21), held("a", 10, 22), NONE, NONE);
		assertThat(inspect().orElseThrow()).returns(10L, StoredLock::firstToken).returns(20L, StoredLock::lastToken);
	}

	@Test
	void lockIsKeptWhileItsReleaseHasReachedOnlySomeServers() {
		write(KEPT, KEPT, held("a", 10, 10), NONE, NONE);
		assertThat(inspect()).map(StoredLock::state).contains(State.COOLING);
	}

	@Test
	void inspectionFailsIfTheMissingRepliesDecideTheHolder() {
		write(held("a", 10, 10), held("b", 20, 20), held("b", 20, 20), UNREADABLE, UNREADABLE);
		assertThatExceptionOfType(StoreException.class).isThrownBy(this::inspect)
			.withMessageContaining("could not be inspected: 2 of the 5");
	}

	@Test
	void onlyPossibleHolderIsReportedDespiteMissingReplies() {
		write(NONE, held("a", 10, 10), NONE, UNREADABLE, UNREADABLE);
		assertThat(inspect()).map(StoredLock::firstToken).contains(10L);
	}

	@Test
	void serverThatMissedARenewalDoesNotShortenTheRemainingTime() {
		write(held("a", 10, 10), held("a", 10, 10), held("a", 10, 10), NONE, UNREADABLE);
		redlock.server(0).command("EXPIRE", "lock:l:" + this.key.id(), "60");
		assertThat(inspect().orElseThrow().remaining()).isGreaterThan(Duration.ofMinutes(1));
	}

	@Test
	void serverWithUnconfirmedTokensCountsForTheRemainingTime() {
		write(held("a", 10, 10), held("a", 10, 10), held("a", 10, 10), held("a", 5, 5), NONE);
		redlock.server(0).command("EXPIRE", "lock:l:" + this.key.id(), "60");
		assertThat(inspect().orElseThrow().remaining()).isGreaterThan(Duration.ofMinutes(1));
	}

	@Test
	void recordsOfAnotherInstanceDoNotProlongTheRemainingTime() {
		write(held("a", 10, 10), held("a", 10, 10), held("a", 10, 10), held("b", 5, 5), NONE);
		redlock.server(0).command("EXPIRE", "lock:l:" + this.key.id(), "60");
		assertThat(inspect().orElseThrow().remaining()).isLessThanOrEqualTo(Duration.ofMinutes(1));
	}

	@Test
	void unreleasedRecordCountsForTheKeptTime() {
		write(KEPT, KEPT, KEPT, held("a", 10, 10), NONE);
		redlock.server(0).command("EXPIRE", "lock:l:" + this.key.id(), "60");
		assertThat(inspect().orElseThrow().remaining()).isGreaterThan(Duration.ofMinutes(1));
	}

	@Test
	void majorityPrevailsOverOtherRecords() {
		write(KEPT, held("b", 5, 5), held("a", 10, 10), held("a", 10, 10), held("a", 10, 10));
		assertThat(inspect()).map(StoredLock::instance).contains("a");
	}

	@Test
	void splitVoteHasNoHolder() {
		write(held("a", 10, 10), held("a", 10, 10), held("b", 20, 20), held("b", 20, 20), NONE);
		assertThat(inspect()).isEmpty();
	}

	private String held(String instance, long firstToken, long lastToken) {
		return "1h%s%016d%016d%s".formatted(this.attempt, firstToken, lastToken, instance);
	}

	private void write(String... records) {
		for (int i = 0; i < records.length; i++) {
			if (!records[i].equals(NONE)) {
				redlock.server(i)
					.command("SET", "lock:l:" + this.key.id(), records[i], "PX", String.valueOf(TTL.toMillis()));
			}
		}
	}

	private Optional<StoredLock> inspect() {
		return StoreFixture.get(store.inspect(this.key, RealTimeBench.PERIOD));
	}

}
