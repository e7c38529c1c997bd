package io.distributedlock.store.jdbc.mariadb;

import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;

import com.zaxxer.hikari.HikariDataSource;
import io.distributedlock.LockKey;
import io.distributedlock.spi.AcquireReply;
import io.distributedlock.spi.AcquireReply.Granted;
import io.distributedlock.spi.AcquireReply.Refused;
import io.distributedlock.spi.AttemptId;
import io.distributedlock.spi.ReleaseCommand;
import io.distributedlock.spi.RenewCommand;
import io.distributedlock.spi.RenewReply;
import io.distributedlock.spi.Share;
import io.distributedlock.spi.SharedAcquireCommand;
import io.distributedlock.store.jdbc.JdbcLockStore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * The effects of transactions that serve several locks (rule D8).
 */
@Tag("gate")
class BatchedWriteTests {

	private static final Duration TTL = Duration.ofMinutes(5);

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	private static final List<LockKey> KEYS = List.of(LockKey.of("a"), LockKey.of("b"));

	private final HikariDataSource pool = MariaDbServer.shared().pool("mariadb");

	private final Commands first = commands(this.pool);

	private final AttemptId holder = AttemptId.random();

	@AfterEach
	void close() {
		this.first.close();
		this.pool.close();
	}

	@Test
	void renewedPermitOutlastsItsFirstTtl() throws Exception {
		LockKey key = KEYS.get(0);
		assertThat(Commands.get(permit(key, this.holder))).isInstanceOf(Granted.class);
		assertThat(Commands.get(this.first.store
			.renewShared(List.of(new RenewCommand(key, this.holder, TTL.multipliedBy(3), TIMEOUT)))))
			.containsOnly(RenewReply.RENEWED);
		// This has the effect of waiting for twice the first ttl.
		query("UPDATE distributed_lock_claim SET expires_at = expires_at - " + TTL.multipliedBy(2).toMillis() * 1000);
		assertThat(Commands.get(permit(key, AttemptId.random()))).isInstanceOf(Granted.class);
		assertThat(Commands.get(permit(key, AttemptId.random()))).isInstanceOf(Refused.class);
	}

	@Test
	void renewalOfManyLongKeysStaysBelowThePacketLimit() {
		String name = "x".repeat(LockKey.MAX_ID_LENGTH - 20);
		List<LockKey> keys = IntStream.range(0, 500).mapToObj((i) -> LockKey.of("stock", name, i)).toList();
		// The driver rejects a statement that exceeds this size.
		try (HikariDataSource limited = MariaDbServer.shared().pool("mariadb", "&maxAllowedPacket=1048576");
				Commands commands = commands(limited)) {
			keys.stream()
				.map((key) -> commands.store.acquireShared(request(key, this.holder)))
				.toList()
				.forEach(Commands::get);
			assertThat(Commands.get(commands.store.renewShared(keys.stream()
				.map((key) -> new RenewCommand(key, this.holder, TTL.multipliedBy(2), TIMEOUT))
				.toList()))).containsOnly(RenewReply.RENEWED);
		}
	}

	@Test
	void permitsOfDeletedRowsDoNotReturn() throws Exception {
		LockKey blocker = LockKey.of("blocker");
		Commands.get(permit(blocker, this.holder));
		KEYS.forEach((key) -> Commands.get(permit(key, this.holder)));
		query("DELETE FROM distributed_lock WHERE lock_key IN ('a', 'b')");
		try (Connection outside = lockRow("blocker")) {
			permit(blocker, AttemptId.random());
			awaitRowLockWait();
			List<CompletionStage<AcquireReply>> replies = KEYS.stream()
				.map((key) -> permit(key, AttemptId.random()))
				.toList();
			outside.rollback();
			replies.forEach(Commands::get);
		}
		assertThat(Commands
			.get(this.first.store.renewShared(List.of(new RenewCommand(KEYS.get(0), this.holder, TTL, TIMEOUT)))))
			.doesNotContain(RenewReply.RENEWED);
	}

	@Test
	void handoverOfSeveralLocksRemovesTheirQueueEntries() throws Exception {
		try (Commands second = commands(this.pool)) {
			AttemptId waiter = AttemptId.random();
			KEYS.forEach((key) -> this.first.acquire(key, this.holder));
			KEYS.forEach((key) -> second.enqueue(key, waiter));
			this.first.store.releaseEach(
					KEYS.stream().map((key) -> new ReleaseCommand(key, this.holder, Duration.ZERO, TIMEOUT)).toList())
				.forEach(Commands::get);
			assertThat(query("SELECT COUNT(*) FROM distributed_lock_waiter WHERE expires_at > 0")).isEqualTo("0");
		}
	}

	private CompletionStage<AcquireReply> permit(LockKey key, AttemptId attempt) {
		return this.first.store.acquireShared(request(key, attempt));
	}

	private static SharedAcquireCommand request(LockKey key, AttemptId attempt) {
		return new SharedAcquireCommand(key, attempt, new Share.Permits(2), TTL, false, TIMEOUT);
	}

	private Connection lockRow(String key) throws Exception {
		Connection connection = this.pool.getConnection();
		connection.setAutoCommit(false);
		Pool.run(connection, "SELECT 1 FROM distributed_lock WHERE lock_key = '" + key + "' FOR UPDATE");
		return connection;
	}

	private void awaitRowLockWait() {
		await().until(() -> !query("SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE DB = DATABASE()"
				+ " AND ID <> CONNECTION_ID() AND INFO LIKE '%FOR UPDATE%'")
			.equals("0"));
	}

	private String query(String sql) throws Exception {
		try (Connection connection = this.pool.getConnection()) {
			return Pool.run(connection, sql);
		}
	}

	private static Commands commands(HikariDataSource pool) {
		return new Commands(JdbcLockStore.builder(pool).parallelism(1).queueEntryTtl(TTL).reservation(TTL).build());
	}

}
