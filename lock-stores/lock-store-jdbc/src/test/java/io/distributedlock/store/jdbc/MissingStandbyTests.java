package io.distributedlock.store.jdbc;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireCommand;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseReply;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.Share;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.spi.StoreException;
import io.distributedlock.store.jdbc.server.PostgresServer;
import io.distributedlock.testsupport.TcpProxy;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Tests for a PostgreSQL server whose synchronous standby is unavailable (rules D27 and
 * D28).
 */
@Tag("all")
class MissingStandbyTests {

	private static final Duration LONG = Duration.ofMinutes(1);

	private static final Duration TTL = Duration.ofMinutes(5);

	private static final String WAITING = " FROM pg_stat_activity WHERE wait_event = 'SyncRep'";

	private static final LockKey HELD = LockKey.of("held");

	private final AttemptId holder = AttemptId.random();

	private final PostgresServer server = PostgresServer.start();

	private final TcpProxy proxy = new TcpProxy(this.server.port());

	private final HikariDataSource pool = new HikariDataSource();

	private StoreFixture fixture;

	@BeforeEach
	void loseStandby() {
		initialize(this.server);
		this.pool.setJdbcUrl("jdbc:postgresql://" + this.proxy.address() + "/postgres?user=app");
		this.pool.setMaximumPoolSize(2);
		// These settings hide the user's other sessions, and the server's warnings.
		this.pool.setConnectionInitSql("SET ROLE locks; SET client_min_messages = error");
		this.fixture = new StoreFixture(StoreFixture.builder(this.pool).parallelism(1).listen(false).build());
		this.fixture.acquire(HELD, this.holder, TTL, LONG, false);
		requireStandby("missing");
		// The checkpointer applies the setting, before it starts the next checkpoint.
		this.server.query("CHECKPOINT");
	}

	@AfterEach
	void close() {
		try (this.server; this.proxy; this.pool) {
			this.fixture.close();
		}
	}

	@Test
	void abandonedCommitsDoNotAccumulateAndLockingResumes() {
		awaitRejection();
		List<String> waiting = this.server.query("SELECT pid" + WAITING);
		for (int i = 0; i < 10; i++) {
			assertRejected(StoreFixture.TIMEOUT);
		}
		assertThat(this.server.query("SELECT pid" + WAITING)).hasSameElementsAs(waiting).hasSizeBetween(1, 3);
		assertThat(StoreFixture.get(this.fixture.store.inspect(HELD, LONG))).isPresent();
		assertThat(this.fixture.release(HELD, this.holder)).isInstanceOf(ReleaseReply.Released.class);
		requireStandby("");
		awaitAcquisition();
	}

	@Test
	void lockingResumesOnANewPrimaryWhileTheFormerOneStillWaits() {
		awaitRejection();
		try (PostgresServer promoted = PostgresServer.start()) {
			initialize(promoted);
			this.proxy.redirectTo(promoted.port());
			awaitAcquisition();
		}
	}

	@Test
	void waitingCommitOfAnotherSessionStopsOnlyLocksThatNeedTheStandby() {
		awaitRejection();
		// The store raises "off" to "on".
		for (String level : List.of("off", "remote_write", "remote_apply")) {
			reconnectWithSynchronousCommit(level);
			assertRejected(LONG);
		}
		reconnectWithSynchronousCommit("local");
		assertThat(acquireNewKey(LONG)).isInstanceOf(AcquireReply.Granted.class);
		assertThat(this.server.query("SELECT pid" + WAITING)).isNotEmpty();
	}

	@Test
	void cancelledWaitIsNeitherAnAcquisitionNorARenewal() {
		JdbcLockStore store = this.fixture.store;
		AttemptId attempt = AttemptId.random();
		// The second round finds the rows that the first round has committed locally.
		for (boolean repeated : List.of(false, true)) {
			assertFailsIfCancelled(
					store.acquire(new AcquireCommand(LockKey.of("order"), attempt, TTL, 1, repeated, LONG)));
			assertFailsIfCancelled(store.acquireShared(
					new SharedAcquireCommand(LockKey.of("catalog"), attempt, Share.READERS, TTL, repeated, LONG)));
			CompletionStage<List<RenewReply>> renewal = store
				.renew(List.of(new RenewCommand(HELD, this.holder, TTL, LONG)));
			cancelWait();
			assertThat(StoreFixture.get(renewal)).singleElement().isInstanceOf(RenewReply.Failed.class);
		}
	}

	private void reconnectWithSynchronousCommit(String level) {
		Databases.execute(this.server.dataSource(),
				"SET synchronous_commit = local; ALTER USER app SET synchronous_commit = " + level);
		// The pool may still be opening a connection with the previous setting.
		await().atMost(LONG).until(() -> this.pool.getHikariPoolMXBean().getIdleConnections() == 2);
		this.pool.getHikariPoolMXBean().softEvictConnections();
	}

	private void cancelWait() {
		await().atMost(LONG).until(() -> !this.server.query("SELECT pg_cancel_backend(pid)" + WAITING).isEmpty());
	}

	private void assertFailsIfCancelled(CompletionStage<?> reply) {
		cancelWait();
		assertThatExceptionOfType(StoreException.class).isThrownBy(() -> StoreFixture.get(reply))
			.withMessageContaining("synchronous replica is unavailable")
			.matches((ex) -> ex.mayHaveExecuted() && ex.isRetryable());
	}

	private void awaitRejection() {
		await().atMost(LONG).untilAsserted(() -> assertRejected(Duration.ofSeconds(1)));
	}

	private void assertRejected(Duration timeout) {
		assertThatExceptionOfType(StoreException.class).isThrownBy(() -> acquireNewKey(timeout))
			.withMessageContaining("synchronous replica is unavailable")
			.matches((ex) -> !ex.mayHaveExecuted() && ex.isRetryable());
	}

	private void awaitAcquisition() {
		await().atMost(LONG)
			.ignoreException(StoreException.class)
			.until(() -> acquireNewKey(Duration.ofSeconds(1)) instanceof AcquireReply.Granted);
	}

	private AcquireReply acquireNewKey(Duration timeout) {
		AttemptId attempt = AttemptId.random();
		return this.fixture.acquire(LockKey.of("order", attempt.toString()), attempt, TTL, timeout, false);
	}

	private void requireStandby(String name) {
		this.server.query("ALTER SYSTEM SET synchronous_standby_names = '" + name + "'");
		this.server.query("SELECT pg_reload_conf()");
		await().atMost(LONG).until(() -> this.server.query("SHOW synchronous_standby_names").contains(name));
	}

	private static void initialize(PostgresServer server) {
		Databases.initialize(server.dataSource());
		Databases.execute(server.dataSource(), "CREATE ROLE locks", "CREATE USER app IN ROLE locks",
				"GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA public TO locks");
	}

}
