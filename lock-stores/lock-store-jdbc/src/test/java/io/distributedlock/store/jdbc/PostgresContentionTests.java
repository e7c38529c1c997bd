package io.distributedlock.store.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;

import com.zaxxer.hikari.HikariDataSource;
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
import io.distributedlock.spi.Share;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.jdbc.server.PostgresServer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Commands for a lock that another instance holds (rules D35 and D37).
 */
@Tag("gate")
class PostgresContentionTests {

	private static PostgresServer server;

	private static HikariDataSource pool;

	private final LockKey key = LockKey.of("stock", AttemptId.random().toString());

	private final AttemptId held = AttemptId.random();

	private final StoreFixture holder = fixture();

	private final StoreFixture waiter = fixture();

	@BeforeAll
	static void start() {
		server = PostgresServer.start();
		Databases.initialize(server.dataSource());
		server.query("CREATE USER shop; GRANT ALL ON ALL TABLES IN SCHEMA public TO shop");
		pool = Databases.pool(server.url().replace("user=postgres", "user=shop"), 10);
	}

	@AfterAll
	static void stop() {
		pool.close();
		server.close();
	}

	@AfterEach
	void close() {
		this.holder.close();
		this.waiter.close();
	}

	@Test
	void rejectionsAndReChecksDoNotNeedTheRow() throws SQLException {
		this.holder.acquire(this.key, this.held);
		AttemptId exclusive = AttemptId.random();
		AttemptId reader = AttemptId.random();
		AttemptId fair = AttemptId.random();
		assertThat(request(exclusive, reader, fair)).allMatch(Refused.class::isInstance);
		List<String> before = expiries();
		try (Connection blocker = server.dataSource().getConnection();
				Statement statement = blocker.createStatement()) {
			blocker.setAutoCommit(false);
			statement.execute("SELECT * FROM distributed_lock FOR UPDATE");
			assertThat(this.waiter.acquire(this.key, AttemptId.random())).isInstanceOf(Refused.class);
			assertThat(request(exclusive, reader, fair))
				.allMatch((reply) -> reply instanceof Refused refused && refused.queued());
		}
		assertThat(expiries()).hasSize(3).doesNotContainAnyElementsOf(before);
		assertThat(this.holder.extend(this.key, this.held, 1)).isInstanceOf(ExtendReply.Yield.class);
	}

	@Test
	void everyCommandReportsHowMuchLongerAnEntryBehindTwoHundredOthersLives() {
		long extra = StoreFixture.TTL.multipliedBy(9).dividedBy(4).toNanos();
		AttemptId waiting = AttemptId.random();
		this.holder.acquire(this.key, this.held);
		this.waiter.enqueue(this.key, waiting);
		assertThat(this.waiter.store.extraEntryNanos(waiting)).isZero();
		server.query("INSERT INTO distributed_lock_waiter (lock_key, instance, attempt, since, expires_at)"
				+ " SELECT lock_key, 'other-' || n, attempt, n, expires_at FROM distributed_lock_waiter,"
				+ " generate_series(1, 200) n WHERE lock_key = '" + this.key.id() + "'");
		StoreFixture.get(this.waiter.store.acquireOrEnqueue(repeated(waiting)));
		assertThat(this.waiter.store.extraEntryNanos(waiting)).isEqualTo(extra);
		Successor next = new Successor(AttemptId.random(), StoreFixture.TTL, 1);
		StoreFixture.get(this.holder.store
			.releaseAndEnqueue(new ReleaseCommand(this.key, this.held, Duration.ZERO, StoreFixture.TIMEOUT), next));
		assertThat(this.holder.store.extraEntryNanos(next.attempt())).isEqualTo(extra);
	}

	@Test
	void releaseThatKeepsTheKeyNotifiesTheFirstWaiter() {
		AttemptId waiting = AttemptId.random();
		this.holder.acquire(this.key, this.held);
		try (StoreFixture listening = new StoreFixture(
				StoreFixture.builder(pool).queueEntryTtl(StoreFixture.TTL).build())) {
			listening.enqueue(this.key, waiting);
			ReleaseCommand keep = new ReleaseCommand(this.key, this.held, StoreFixture.TTL, StoreFixture.TIMEOUT);
			assertThat(StoreFixture.get(this.holder.store.release(keep))).isEqualTo(new ReleaseReply.Released(false));
			await().until(() -> listening.reserved.contains(waiting));
			assertThat(StoreFixture.get(listening.store.acquireOrEnqueue(repeated(waiting))))
				.matches((reply) -> reply instanceof Refused refused && refused.kept());
		}
	}

	@Test
	void failedNotificationMakesOneReleaseUncertainAndNoneWrong() {
		assertThat(handOver(this.key)).isEqualTo(new ReleaseReply.Released(true));
		server.query("REVOKE EXECUTE ON FUNCTION pg_notify FROM PUBLIC");
		try {
			LockKey second = LockKey.of("second", this.held.toString());
			assertThatExceptionOfType(StoreException.class).isThrownBy(() -> handOver(second))
				.matches(StoreException::mayHaveExecuted);
			assertThat(handOver(LockKey.of("third", this.held.toString()))).isEqualTo(new ReleaseReply.Released(true));
		}
		finally {
			server.query("GRANT EXECUTE ON FUNCTION pg_notify TO PUBLIC");
		}
	}

	/**
	 * Releases a lock to a waiter whose store has sent no notification yet.
	 */
	private ReleaseReply handOver(LockKey lock) {
		try (StoreFixture next = fixture()) {
			assertThat(this.holder.acquire(lock, this.held)).isInstanceOf(Granted.class);
			assertThat(next.enqueue(lock, AttemptId.random())).isInstanceOf(Refused.class);
			return this.holder.release(lock, this.held);
		}
	}

	private List<AcquireReply> request(AttemptId exclusive, AttemptId reader, AttemptId fair) {
		JdbcLockStore store = this.waiter.store;
		return List.of(StoreFixture.get(store.acquireOrEnqueue(repeated(exclusive))),
				StoreFixture.get(store.acquireShared(new SharedAcquireCommand(this.key, reader, Share.READERS,
						StoreFixture.TTL, true, StoreFixture.TIMEOUT))),
				StoreFixture.get(store.acquireInOrder(List.of(repeated(fair)))).get(0));
	}

	private AcquireCommand repeated(AttemptId attempt) {
		return new AcquireCommand(this.key, attempt, StoreFixture.TTL, 1, true, StoreFixture.TIMEOUT);
	}

	private List<String> expiries() {
		String where = " WHERE lock_key = '" + this.key.id() + "'";
		return server.query("SELECT expires_at FROM distributed_lock_waiter" + where
				+ " UNION ALL SELECT expires_at FROM distributed_lock_claim" + where);
	}

	private static StoreFixture fixture() {
		return new StoreFixture(StoreFixture.builder(pool).listen(false).queueEntryTtl(StoreFixture.TTL).build());
	}

}
